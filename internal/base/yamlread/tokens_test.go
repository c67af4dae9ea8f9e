package yamlread

import (
	"encoding/json"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"
)

func TestAColonWithoutASpaceIsText(t *testing.T) {
	for text, want := range map[string]string{
		`{x: {run: [curl, http://127.0.0.1:80/a, :80, a::b]}}`: `{"x":{"run":["curl","http://127.0.0.1:80/a",":80","a::b"]}}`,
		`{"a":[b:1, "c:2", 'd:3', e: 4], f:[g]}`:               `{"a":["b:1","c:2","d:3",{"e":4}],"f":["g"]}`,
		"a: {b: [c:1]}\nd: |\n  e:f\n":                         `{"a":{"b":["c:1"]},"d":"e:f\n"}`,
		`{a:1}`:                                                `{"a":1}`,
	} {
		file, err := Parse(text, Limits{})
		require.NoError(t, err, text)
		var value any
		require.NoError(t, yaml.NodeToValue(file.Docs[0].Body, &value), text)
		got, err := json.Marshal(value)
		require.NoError(t, err)
		require.JSONEq(t, want, string(got), text)
	}
}
