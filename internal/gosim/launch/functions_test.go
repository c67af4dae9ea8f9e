package launch

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnUnknownFunctionGetsNearNames(t *testing.T) {
	symbols := []string{
		"example.com/kv/api.(*server).Compact", "example.com/kv/mvcc.(*store).Compact", "example.com/kv/mvcc.compactAll",
	}
	require.NoError(t, checkFunction("store.Compact", symbols))

	for name, want := range map[string]string{
		"store.compakt": "the nearest are mvcc.(*store).Compact",
		"disk.Compact":  "the nearest are api.(*server).Compact, mvcc.(*store).Compact",
		"Defragment":    "as stack traces show it",
	} {
		require.ErrorContains(t, checkFunction(name, symbols), want)
	}
}

func TestANameOfSeveralFunctionsGetsAWarning(t *testing.T) {
	symbols := []string{
		"example.com/kv/api.(*server).Compact", "example.com/kv/api.server.Compact", "example.com/kv/mvcc.(*store[...]).Compact",
		"example.com/kv/mvcc.(*store[go.shape.int]).Compact",
	}
	require.Contains(t, ambiguityWarning("Compact", symbols), "2 functions, such as api.server.Compact and mvcc.store.Compact")

	// The compiler's wrappers and instances of one function are no others.
	require.Empty(t, ambiguityWarning("server.Compact", symbols))
	require.Empty(t, ambiguityWarning("store.Compact", symbols))
}
