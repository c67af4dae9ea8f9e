package nemesis

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheSchemaKnowsEveryFieldOfEveryKind(t *testing.T) {
	var schema struct {
		Items struct {
			AnyOf []struct {
				Properties map[string]map[string]any
			}
		}
	}
	require.NoError(t, json.Unmarshal(Kinds().Schema(nil), &schema))
	steps := schema.Items.AnyOf
	require.Len(t, steps, len(Kinds())+2)
	require.Contains(t, steps[0].Properties, "expect")
	for i, k := range Kinds() {
		step := steps[i+1].Properties
		require.Equal(t, k.Name(), step["fault"]["const"])
		for _, field := range []string{"at", "after", "for", "times", "every", "led", "guess", "begun", "expect"} {
			require.Contains(t, step, field)
		}
		for _, p := range k.Parameters {
			require.Contains(t, step[p.Name]["description"], p.Meaning, "%s: %s", k.Name(), p.Name)
		}
	}
}
