package description

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/internal/dev/golden"
)

func TestMistakesWithRolesAreExplained(t *testing.T) {
	var message golden.Sentences
	for _, row := range []struct{ from, to string }{
		{"role: s3, ", ""},
		{"role: s3", "role: s4"},
		{"leader: {", "leader: {role: meta, "},
		{"leader: {", "leader: {http: GET /, "},
		{"roles:", "nodes: 3\nroles:"},
		{"count: 2", "count: 20"},
		{"like: etcd, ", ""},
		{"{port: 4001}", "{prot: 4001}"},
		{"quorum: true", "quorum: yes"},
		{"    ports: {api: 80}\n", ""},
		{"  s3:", "  S 3:"},
		{`"client" "meta"`, `"api" "meta"`},
		{`.NodesOf "meta"`, `.NodesOf "etcd"`},
		{"GET /health", "GET /health, port: peer"},
		{"form: []", "form: [{http: GET /, on: leader}]"},
		{"http: GET /health", "program: ready"},
		{`http: "PUT /{{.Key}}?copies={{.Size}}"`, "command: [put]"},
	} {
		text := strings.Replace(declaredtest.TieredDescription, row.from, row.to, 1)
		require.NotEqual(t, declaredtest.TieredDescription, text, row.from)
		_, err := Read([]byte(text), "tiered.yaml", "/", nil)
		message.Add(fmt.Sprintf("%q for %q", row.to, row.from), err)
	}
	message.Equal(t, "roles")
}
