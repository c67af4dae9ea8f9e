package abi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFunctionIsNamedByTheEndOfItsSymbol(t *testing.T) {
	const symbol = "example.com/kv/mvcc.(*store).Compact"
	for _, name := range []string{
		symbol, "Compact", "store.Compact", "(*store).Compact", "mvcc.store.Compact", "kv/mvcc.(*store).Compact",
	} {
		require.True(t, NamesFunction(name, symbol), name)
	}
	for _, name := range []string{"", "(*)", "pact", "compact", "store", "tore.Compact", "mvcc.Compact", "x" + symbol} {
		require.False(t, NamesFunction(name, symbol), name)
	}
}

func TestAClosureIsAFunctionOfItsOwn(t *testing.T) {
	require.False(t, NamesFunction("apply", "main.apply.func1"))
	require.True(t, NamesFunction("apply.func1", "main.apply.func1"))
}

func TestTypeArgumentsAreNoPartOfAName(t *testing.T) {
	const symbol = "main.(*queue[go.shape.[]uint8]).push"
	require.True(t, NamesFunction("queue.push", symbol))
	require.True(t, NamesFunction("main.(*queue[...]).push", symbol))
	require.False(t, NamesFunction("uint8.push", symbol))
}
