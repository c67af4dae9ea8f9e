package description

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func readLikeEtcd(t *testing.T, folder, rest string) *Description {
	t.Helper()
	d, err := Read([]byte("like: etcd\n"+rest), "store.yaml", folder, nil)
	require.NoError(t, err)
	return d
}

func TestAPackageIsAFolderOrAnImportPath(t *testing.T) {
	folder := t.TempDir()
	d := readLikeEtcd(t, folder, "processes: {a: {package: ./cmd/a}, b: {package: example.com/b}, c: {binary: c}}")
	require.Equal(t, []Package{
		{Process: "a", Dir: filepath.Join(folder, "cmd", "a"), Path: "."},
		{Process: "b", Dir: folder, Path: "example.com/b"},
	}, d.Packages())
}

func TestTagsAreNamesAndBelongToAPackage(t *testing.T) {
	require.Equal(t, "x,y", readLikeEtcd(t, ".", "processes: {a: {package: a, tags: [x, y]}}").Packages()[0].Tags)
	for process, complaint := range map[string]string{
		"{binary: a, tags: [x]}":        "tags apply only to a package",
		"{package: a, tags: [x -race]}": "is not a build tag",
	} {
		_, err := Read([]byte("like: etcd\nprocesses: {a: "+process+"}"), "store.yaml", ".", nil)
		require.ErrorContains(t, err, complaint)
	}
}

func TestAPackageIsBuiltOnlyIfNothingElseCanStart(t *testing.T) {
	d := readLikeEtcd(t, ".", "processes: {alone: {package: x}, image: {package: x, image: i}, binary: {package: x, binary: b}}")
	toBuild := func(o LaunchOptions) (names []string) {
		for _, p := range d.PackagesToBuild(o) {
			names = append(names, p.Process)
		}
		return names
	}
	require.Equal(t, []string{"alone"}, toBuild(LaunchOptions{}))
	require.Equal(t, []string{"alone", "image"}, toBuild(LaunchOptions{Processes: true}))
	require.Empty(t, toBuild(LaunchOptions{Binaries: map[string]string{"alone": "/bin/alone"}}))
}

func TestOnlyGoProgramsRunOnVirtualTime(t *testing.T) {
	const goProgram = "processes: {a: {package: ./a}}\n"
	require.NoError(t, readLikeEtcd(t, ".", goProgram).CheckVirtual())
	require.ErrorContains(t, readLikeEtcd(t, ".", "processes: {a: {package: ./a}, b: {binary: b}}").CheckVirtual(),
		"the process b names no package")
	require.ErrorContains(t, readLikeEtcd(t, ".", goProgram+"form: [{command: [join]}]").CheckVirtual(),
		"a command cannot be simulated")
}
