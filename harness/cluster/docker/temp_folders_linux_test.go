package docker

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// makeScratch creates a folder in temp with the given files, which all users may read.
func makeScratch(t *testing.T, temp string, files map[string]string) string {
	folder, err := os.MkdirTemp(temp, "scratch")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(folder)) })
	require.NoError(t, os.Chmod(folder, 0o755))

	for name, text := range files {
		path := filepath.Join(folder, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
	return folder
}

const scratchScript = `
can() { "$@" >/dev/null 2>&1 || echo "cannot $*"; }

can grep -q fast "$SETTINGS/link"
can grep -q old "$1/wal/log"
can sh -c 'echo new >"$0/wal/log"' "$1"
can touch "$1/new" "$1/../sibling"
can rm "$SETTINGS/mode"

echo done
exec sleep 1000
`

func TestANodeReadsAndWritesItsCopyOfATemporaryFolder(t *testing.T) {
	r := newRuns(t)
	settings := makeScratch(t, "/var/tmp", map[string]string{"mode": "fast"})
	require.NoError(t, os.Symlink("mode", settings+"/link"))
	leftover := makeScratch(t, "/tmp", map[string]string{"n1/wal/log": "old", "n1/named": ""}) + "/n1"

	script := cluster.Process{
		Binary: "/bin/sh", Args: []string{"-c", scratchScript, "sh", leftover, leftover + "/named"},
		Env: []string{"SETTINGS=" + settings},
	}
	if _, err := mountingDaemon(script); err != nil {
		t.Skip(err)
	}

	c := startOneNode(t, r, scriptSystem{clustertest.System(t), script})
	var log string
	_ = live.Poll(t.Context(), createTimeout, statePollInterval, func(ctx context.Context) error {
		log = c.Said(ctx, "n1", 100)
		if !strings.HasSuffix(log, "done") {
			return os.ErrNotExist
		}
		return nil
	})
	require.Equal(t, "done", log)
	require.Contains(t, c.CopiedFolders()[0], leftover+" and "+settings)

	text, err := os.ReadFile(leftover + "/wal/log")
	require.NoError(t, err)
	require.Equal(t, "old", string(text))
	require.NoFileExists(t, leftover+"/new")
	require.FileExists(t, settings+"/mode")
}

func TestACopyOfATemporaryFolderOpensNoPrivateFile(t *testing.T) {
	folder := makeScratch(t, "/tmp", map[string]string{"public": "", "key": "", "closed/file": ""})
	require.NoError(t, os.Chmod(folder+"/key", 0o600))
	require.NoError(t, os.Chmod(folder+"/closed", 0o700))

	s := &sandbox{view: newHostView(os.Geteuid()+1, nil)}
	var targets []string
	for _, e := range s.scratchEntries(folder) {
		targets = append(targets, e.target)
	}
	require.Equal(t, []string{folder, folder + "/public"}, targets)

	s.view = newHostView(os.Geteuid(), []string{folder + "/closed"})
	require.Empty(t, s.scratchEntries(folder), "it contains a home folder")
}

func TestTheRunNamesTheTemporaryFoldersThatMatter(t *testing.T) {
	settings, empty := makeScratch(t, "/tmp", map[string]string{"mode": "fast"}), makeScratch(t, "/tmp", nil)
	private := makeScratch(t, "/tmp", map[string]string{"key": ""})
	require.NoError(t, os.Chmod(private, 0o700))

	var log scratchLog
	s := &sandbox{view: newHostView(os.Geteuid()+1, nil)}
	for _, folder := range []string{settings, empty, empty + "/missing", private, settings} {
		log.add(folder, s.scratchEntries(folder))
	}

	sentences := log.sentences()
	require.Len(t, sentences, 2)
	require.Contains(t, sentences[0], "copied "+settings+" from")
	require.Contains(t, sentences[1], "did not copy "+private+" into")
}

// lockingSystem exits at once if it finds the file LOCK in a folder.
type lockingSystem struct {
	cluster.System
	folder string
}

func (s lockingSystem) Launch(e cluster.Endpoint) cluster.Launch {
	l := s.System.Launch(e)
	p := &l.Processes[0]
	p.Binary, p.Args = "/bin/sh", append([]string{"-c", `[ ! -e "$0/LOCK" ] && exec "$@"`, s.folder, p.Binary}, p.Args...)
	return l
}

func TestAFailedStartNamesTheCopiedFolder(t *testing.T) {
	r := newRuns(t)
	if _, err := mountingDaemon(cluster.Process{Binary: "/bin/sh"}); err != nil {
		t.Skip(err)
	}

	leftover := makeScratch(t, "/tmp", map[string]string{"LOCK": ""})
	sys := lockingSystem{clustertest.System(t), leftover}
	_, err := New(r.options()).Start(t.Context(), sys, history.OnRegister, []history.NodeID{"n1"})
	require.ErrorIs(t, err, cluster.ErrExited)
	require.ErrorContains(t, err, "Senkei copied "+leftover)
}
