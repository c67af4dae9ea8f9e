package scaffold

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/compose/services"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/known"
	"senkei/internal/dev/golden"
)

func TestEveryFirstDescriptionIsValid(t *testing.T) {
	project := func(image string) *services.Project {
		return &services.Project{Services: []*services.Service{
			{Name: "db1", Image: image, Ports: []int{4001}},
			{Name: "db2", Image: image},
		}}
	}
	for name, p := range map[string]*services.Project{
		"processes": nil,
		"compose":   project("mine"),
		"known":     project("example.org:5000/coreos/etcd:v3.6"),
		"no-nodes":  {Services: []*services.Service{{Name: "app"}}},
	} {
		var text bytes.Buffer
		require.NoError(t, Write(&text, Input{
			File: "system.yaml", Name: "my store: #1", Compose: "a #b/compose.yaml", Project: p,
			Known: known.Names(),
		}))
		_, err := description.Read(text.Bytes(), name, ".", nil)
		require.NoError(t, err, text.String())
		golden.Equal(t, name, text.String())
	}
}

func TestComposedNodesOnUDPHaveNoCheckOnTCP(t *testing.T) {
	for ports, hasCheck := range map[string]bool{
		`ports: ["8080/udp"]`:       false,
		`expose: ["8080/udp"]`:      false,
		`ports: ["53/udp", "8080"]`: true,
	} {
		dir := t.TempDir()
		compose := "services: {db1: {image: mine}, db2: {image: mine, " + ports + "}}"
		require.NoError(t, os.WriteFile(filepath.Join(dir, "compose.yaml"), []byte(compose), 0o644))

		draft, err := Create(t.Context(), filepath.Join(dir, "system.yaml"), Sources{})
		require.NoError(t, err)
		text, err := os.ReadFile(draft.Path)
		require.NoError(t, err)

		require.Contains(t, string(text), "\n  port: 8080", ports)
		require.Equal(t, hasCheck, strings.Contains(string(text), "tcp: client"), ports)
	}
}
