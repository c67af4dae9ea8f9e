package launch

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// tempEntry creates a directory right in /tmp, whatever TMPDIR says.
func tempEntry(t *testing.T, pattern string) string {
	dir, err := os.MkdirTemp("/tmp", pattern)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	return dir
}

func TestNodesSeeTheTemporaryFilesThatAConfigurationNames(t *testing.T) {
	certs, configs := tempEntry(t, "my certs"), tempEntry(t, "configs")
	config := filepath.Join(configs, "server.conf")
	require.NoError(t, os.WriteFile(config, []byte(`cert_file: "`+certs+`/node.crt"`), 0o644))
	for setting, want := range map[string][]string{
		"--config=" + config:        {configs, certs},
		"file://" + config + "?a=b": {configs, certs},
		"--config=." + config:       nil,
		"--log=" + configs + ".log": nil,
	} {
		var in inputs
		in.searchText([]byte(setting), referencesMax)
		require.Equal(t, want, in.existing, setting)
	}
}
