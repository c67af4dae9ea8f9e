package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/base/redact"
)

func valueMaskerOf(values redact.Set) *valueMasker {
	return newValueMasker(redact.New(values), values, nil)
}

func TestMaskingKeepsDifferentValuesDifferent(t *testing.T) {
	m := valueMaskerOf(redact.Set{"KEY": "a/b/c"})
	plain, escaped := m.mask(`["a/b/c",1]`, true), m.mask(`["a%2Fb%2Fc",1]`, true)
	require.Equal(t, history.Value(`["$KEY",1]`), plain)
	require.Equal(t, history.Value(`["$KEY (variant 2)",1]`), escaped)
	require.Equal(t, plain, m.mask(`["a/b/c",1]`, true))
	require.Equal(t, history.Value(`{"$KEY":2,"a":1}`), m.mask(`{"a":1,"a/b/c":2}`, true))
}

func TestMaskingSparesWhatACorrectStoreReturns(t *testing.T) {
	m := valueMaskerOf(redact.Set{"PIN": "123456", "SHORT": "7", "KEY": "sesame"})
	require.Equal(t, history.Value(`"$PIN"`), m.mask("123456", true))
	require.Equal(t, history.Value("123456"), m.mask("123456", false), "a counter's sum")
	require.Equal(t, history.Value(`{"7":7}`), m.mask(`{"7":7}`, true))

	m.exempt("k1\n123456")
	require.Equal(t, history.Value(`[123456,"$KEY"]`), m.mask(`[123456,"sesame"]`, true))
}
