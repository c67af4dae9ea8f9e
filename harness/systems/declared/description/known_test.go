package description

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKnownSystemsHavePromiseAndRegister(t *testing.T) {
	require.NotEmpty(t, Known())
	for _, d := range Known() {
		require.NotEmpty(t, d.About.text, d.System)
		require.NotEmpty(t, d.Promise.Note.text, d.System)
		require.NotEmpty(t, d.Functions("register"), d.System)
		require.Empty(t, d.UnsoundFailRules(), d.System)
		for _, p := range d.Processes {
			require.NotEmpty(t, p.Value.Image.text, "users get the official image")
		}
	}
}

func TestNeedsNamesSystemInsteadOfShell(t *testing.T) {
	for _, d := range Known() {
		programs, _ := d.Needs(true)
		require.NotContains(t, programs, "sh", d.System)
		if d.System.text == "postgresql" {
			require.Equal(t, []string{"postgresql"}, programs)
		}
	}
}

func TestSchemaMatchesFields(t *testing.T) {
	var schema struct {
		Properties map[string]struct {
			Properties           map[string]any
			AdditionalProperties any
		}
		AnyOf []struct{ Required []string }
	}
	require.NoError(t, json.Unmarshal(Schema(), &schema))
	require.Equal(t, []string{"system", "promise"}, schema.AnyOf[0].Required)
	for name := range schema.Properties {
		_, err := Read([]byte(name+": {}\n"), "x.yaml", "/", nil)
		require.NotContains(t, err.Error(), "unknown field", name)
	}
	require.Contains(t, schema.Properties["leader"].Properties, "http", "fields that structs share")
	_, err := Read([]byte("nonesuch: 1\n"), "x.yaml", "/", nil)
	require.ErrorContains(t, err, "nonesuch")
}
