package description

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// readProject writes files into folder, and reads a description there that names load.py and the subfolder conf.
func readProject(t *testing.T, folder string, files map[string]string) *Description {
	t.Helper()
	for file, content := range files {
		path := filepath.Join(folder, file)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	}

	const fields = "processes: {server: {binary: sh, args: ['{{.Folder}}/conf', '{{.Folder}}']}}\nworkload: {run: [python3, load.py]}"
	d, err := Read([]byte(plainDescription+fields), "plain.yaml", folder, nil)
	require.NoError(t, err)
	return d
}

func TestTheDataOfAProjectIsNotTakenForCredentials(t *testing.T) {
	d := readProject(t, t.TempDir(), map[string]string{
		"load.py":       "import meta  # see fixtures.json and package.json",
		"meta.py":       `STATE_KEY = "hard_state"`,
		"fixtures.json": `[{"key": "account17", "value": "x", "token": 41}]`,
		"package.json":  `{"dependencies": {"cookie": "0.7.1", "path-key": "^3.1.0"}}`,
		"conf/token":    "1234567",
		".env":          "DB_PASSWORD=7654321\nSIGNING_KEY=zq7planted\nAPI_KEY=sesame",
	})

	const log = "hard_state account17 token=41 0.7.1 ^3.1.0 1234567"
	require.Equal(t, log, d.Redact(log))
	require.Equal(t, "$DB_PASSWORD $SIGNING_KEY $API_KEY", d.Redact("7654321 zq7planted sesame"))
}

func TestTheSearchOfALargeProjectPrefersItsSmallFiles(t *testing.T) {
	files := map[string]string{"conf/z.ini": "token=zq7small", "conf/huge.ini": "token=zq7huge" + strings.Repeat("\n", 100<<10)}
	for i := range 10 {
		files[fmt.Sprintf("conf/%d.ini", i)] = fmt.Sprintf("token=zq7large%d", i) + strings.Repeat("\n", 50<<10+i)
	}

	d := readProject(t, t.TempDir(), files)
	require.NotContains(t, d.Redact("zq7small"), "zq7")
	require.Equal(t, "zq7large9 zq7huge", d.Redact("zq7large9 zq7huge"))
}

func TestTheSearchFollowsNoLinkOutOfTheFolder(t *testing.T) {
	folder, outside := t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(outside, "a.ini"), []byte("token=zq7outside"), 0o600))
	if err := os.Symlink(outside, filepath.Join(folder, "link")); err != nil {
		t.Skip(err)
	}
	require.NoError(t, os.Symlink("inside", filepath.Join(folder, ".env")))

	d := readProject(t, folder, map[string]string{"load.py": "# link/a.ini", "inside": "token=zq7inside"})
	require.Equal(t, "zq7outside", d.Redact("zq7outside"))
	require.NotContains(t, d.Redact("zq7inside"), "zq7")
}
