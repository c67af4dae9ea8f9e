package systemcheck

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestValidationTriesTheReplicas(t *testing.T) {
	for fields, want := range map[string]string{
		"index: changes, hash: values":                          "",
		"index: changes, hash: vaules":                          "the answer has no vaules",
		"index: changes, hash: me":                              "the replicas differ at one index",
		"index: changes, hash: version":                         "the hash at version is still 1",
		"index: version, hash: values":                          "the index at version is still 1",
		"index: changes, hash: me, answers: [" + declines + "]": "",
	} {
		section := `replicas: {http: "GET /hash?{{.Node}}", ` + fields + "}\ntimes:"
		wrong, told := runValidation(t, &fakeStore{}, "times:", section)
		if want == "" {
			require.Empty(t, wrong, told)
			require.Equal(t, strings.Contains(fields, declines), strings.Contains(told, "may compare nothing"), told)
			continue
		}
		require.Len(t, wrong, 1, told)
		require.Contains(t, wrong[0], want)
	}
}

const declines = `{where: {version: "2"}, is: ok}, {status: 200, is: info}`
