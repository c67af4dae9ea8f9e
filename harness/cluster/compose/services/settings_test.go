package services

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/redact"
)

func TestTheCredentialsOfServicesAreFound(t *testing.T) {
	config := filepath.Join(t.TempDir(), "config")
	require.NoError(t, os.WriteFile(config, []byte("port 6379\nmasterauth mounted\n"), 0o600))
	project := Project{Services: []*Service{{
		Env:     []string{"POSTGRES_PASSWORD=environment", "MODE=fast", "PEER=redis://me:address@db", "UNSET"},
		Command: []string{"redis-server", "--requirepass", "argument", "--port", "6379"},
		Files:   []File{{Target: "/run/secrets/db", Content: []byte("content\n")}, {Target: "/name", Content: []byte("n1")}},
		Mounts:  []Mount{{Kind: Bind, Source: filepath.Dir(config), Target: "/etc/redis"}},
	}}}

	found := redact.Set{}
	found.Add(project.Settings()...)
	require.Equal(t, []string{"address", "argument", "content", "environment", "mounted"}, slices.Sorted(maps.Values(found)))
}
