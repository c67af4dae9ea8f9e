package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestMistakesInLogsAreExplained(t *testing.T) {
	for text, want := range map[string]string{
		declaredtest.RunningDescription + "logs: {fail: [panic]}": "add read",
		"like: etcd\nlogs: {read: [cat]}":                         "read is for endpoints",
		"like: etcd\nlogs: {allow: ['a|']}":                       "matches every line",
		"like: etcd\nlogs: {fail: ['(']}":                         "not a regular expression",
		"like: etcd\nlogs: {antithesis: '{{.Key}}'}":              "cannot be filled in",
	} {
		_, err := Read([]byte(text), "live.yaml", "/", nil)
		require.ErrorContains(t, err, want)
	}
}
