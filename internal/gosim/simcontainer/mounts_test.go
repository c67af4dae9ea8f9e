//go:build unix

package simcontainer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// makeTree creates files in a new folder, and returns its real path. A name that ends in a slash is a folder, and one
// of the form "NAME -> TARGET" is a symbolic link.
func makeTree(t *testing.T, entries ...string) string {
	root := realPath(t.TempDir())
	for _, entry := range entries {
		name, target, isLink := strings.Cut(entry, " -> ")
		path := filepath.Join(root, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		switch {
		case isLink:
			require.NoError(t, os.Symlink(target, path))
		case strings.HasSuffix(name, "/"):
			require.NoError(t, os.MkdirAll(path, 0o755))
		default:
			require.NoError(t, os.WriteFile(path, nil, 0o644))
		}
	}
	return root
}

// plan returns the binds for the paths as lines such as "rw kv/store", or "ro link/kv = real/kv". They are relative to
// root.
func plan(t *testing.T, root string, paths hostPaths) []string {
	binds, err := planBinds(paths)
	require.NoError(t, err)

	var lines []string
	for _, b := range binds {
		line := "ro " + b.target
		if b.isWritable {
			line = "rw " + b.target
		}
		if b.source != b.target {
			line += " = " + b.source
		}
		lines = append(lines, strings.ReplaceAll(line, root+"/", ""))
	}
	return lines
}

func TestOnlyTheResultsOfAModuleAreWritable(t *testing.T) {
	root := makeTree(t, "kv/go.mod", "kv/cmd/main.go", "kv/store/", "lib/go.mod", "known.txt")
	t.Chdir(filepath.Join(root, "kv"))

	paths := hostPaths{read: []string{"cmd", ".", "../lib", "../known.txt", "missing", "store"}, written: []string{"store"}}
	require.Equal(t, []string{"ro known.txt", "ro kv", "rw kv/store", "ro lib"}, plan(t, root, paths))
}

func TestAnOutputLeavesItsNeighboursReadOnly(t *testing.T) {
	root := makeTree(t, "kv/go.mod", "kv/cmd/main.go", "kv/store/", "kv/old.xml", "kv/link -> go.mod")
	t.Chdir(filepath.Join(root, "kv"))

	paths := hostPaths{read: []string{"."}, written: []string{"store"}, outputs: []string{"old.xml", "new.out"}}
	require.Equal(t, []string{"rw kv", "ro kv/cmd", "ro kv/go.mod", "rw kv/store"}, plan(t, root, paths))
}

func TestAnOutputAboveTheModuleLeavesItReadOnly(t *testing.T) {
	root := makeTree(t, "home/kv/go.mod", "home/other/", "home/old.xml")
	t.Chdir(filepath.Join(root, "home/kv"))

	paths := hostPaths{read: []string{".", "../old.xml"}, outputs: []string{"../old.xml", "/dev/stdout"}}
	require.Equal(t, []string{"rw home", "ro home/kv"}, plan(t, root, paths))
}

func TestAPathThroughALinkWorksInBothSpellings(t *testing.T) {
	root := makeTree(t, "private/tmp/kv/test/kv.yaml", "private/tmp/kv/store/", "tmp -> private/tmp")
	t.Chdir(filepath.Join(root, "tmp/kv"))

	paths := hostPaths{read: []string{".", root + "/tmp/kv/test/kv.yaml"}, written: []string{"store"}}
	require.Equal(t, []string{
		"ro private/tmp/kv", "rw private/tmp/kv/store",
		"ro tmp/kv = private/tmp/kv", "rw tmp/kv/store = private/tmp/kv/store",
	}, plan(t, root, paths))
}

func TestALinkInTheModuleLeadsToItsBind(t *testing.T) {
	root := makeTree(t, "kv/store -> ../disk/runs", "disk/runs/")
	t.Chdir(filepath.Join(root, "kv"))

	paths := hostPaths{read: []string{"."}, written: []string{"store"}}
	require.Equal(t, []string{"rw disk/runs", "ro kv"}, plan(t, root, paths))
}

func TestTheLatestRunOfAnotherFolderIsWritable(t *testing.T) {
	root := makeTree(t, "kv/", "runs/kv/1/", "runs/latest -> kv/1")
	t.Chdir(filepath.Join(root, "kv"))

	paths := hostPaths{read: []string{".", "../runs/latest"}, written: []string{"../runs/latest"}}
	require.Equal(t, []string{"ro kv", "rw runs/kv/1", "rw runs/latest = runs/kv/1"}, plan(t, root, paths))
}

func TestNoBindHidesTheContainersOwnFiles(t *testing.T) {
	root := makeTree(t, "kv/")
	t.Chdir(filepath.Join(root, "kv"))

	read := []string{".", "/", "/usr", "/dev/null", "/usr/bin/env", "/bin", "/sbin", "/etc", "/tmp", "/tmp/"}
	require.Equal(t, []string{"ro kv"}, plan(t, root, hostPaths{read: read}))

	_, err := planBinds(hostPaths{read: []string{"."}, written: []string{"/usr"}})
	require.ErrorContains(t, err, "has its own /usr")

	_, err = planBinds(hostPaths{read: []string{"."}, moduleCache: root})
	require.ErrorContains(t, err, "has its own "+filepath.Join(root, "kv"))
}

func TestACommandWorksInTheHome(t *testing.T) {
	root := makeTree(t, "home/src/kv/go.mod", "home/Desktop/", "home/go/pkg/mod/", "home/store/")
	t.Chdir(filepath.Join(root, "home"))

	paths := hostPaths{read: []string{".", "src/kv"}, written: []string{"store"}, moduleCache: root + "/home/go/pkg/mod"}
	require.Equal(t, []string{"ro home", "rw home/store"}, plan(t, root, paths))

	paths.outputs = []string{"junit.xml"}
	require.Equal(t, []string{"rw home", "ro home/src", "rw home/store"}, plan(t, root, paths))
}

func TestTheModuleCacheMayLieInTheModule(t *testing.T) {
	root := makeTree(t, "kv/go.mod", "kv/.modules/")
	t.Chdir(filepath.Join(root, "kv"))

	paths := hostPaths{read: []string{"."}, outputs: []string{"junit.xml"}, moduleCache: root + "/kv/.modules"}
	require.Equal(t, []string{"rw kv", "ro kv/go.mod"}, plan(t, root, paths))
}

func TestALinkToAFileOfTheModuleWorks(t *testing.T) {
	root := makeTree(t, "kv/known.txt", "known.txt -> kv/known.txt")
	t.Chdir(filepath.Join(root, "kv"))

	paths := hostPaths{read: []string{".", "../known.txt"}}
	require.Equal(t, []string{"ro known.txt = kv/known.txt", "ro kv"}, plan(t, root, paths))
}

func TestAPipeIsRefusedWithARemedy(t *testing.T) {
	t.Chdir(makeTree(t))
	require.NoError(t, unix.Mkfifo("pipe", 0o600))

	for _, path := range []string{"pipe", "/dev/stdin", "/dev/fd/0"} {
		require.ErrorContains(t, checkStreams([]string{"--schedule=" + path}, nil), "cannot reach "+path+"; name a regular file")
	}
	require.ErrorContains(t, checkStreams([]string{"--junit", "/dev/zero"}, []string{"/dev/zero"}), "cannot reach")

	args := []string{"--set=log=/proc/self/fd/1", "--set=random=/dev/urandom", "--junit=/dev/stdout", "--cover=/dev/null"}
	require.NoError(t, checkStreams(args, []string{"/dev/stdout", "/dev/null"}))
}

func TestAnyValueOfAFlagMayBeAPath(t *testing.T) {
	require.Equal(t, []string{"kv.yaml", "--set=conf=a=b", "conf=a=b", "a=b", "b", "--known="},
		possiblePaths([]string{"kv.yaml", "--set=conf=a=b", "--known=", ""}))
}
