package redact

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMaskedJSONStaysValid(t *testing.T) {
	r := New(Set{"TOKEN": "3", "PIN": "918273", "PAIR": `zq7","b`})
	for value, want := range map[string]string{
		`{"message":3}`:             `{"message":3}`,
		`{"token": 3,"cost":"\"$"}`: `{"token": "$TOKEN","cost":"\"$"}`,
		`[-1918273.5,"a 918273"]`:   `["-1$PIN.5","a $PIN"]`,
		`{"a":"zq7","b":1}`:         `"{\"a\":\"$PAIR\":1}"`,
	} {
		require.Equal(t, want, string(r.JSON([]byte(value))))
	}
}
