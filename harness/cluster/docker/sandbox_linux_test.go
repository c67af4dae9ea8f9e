package docker

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/mount"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/checkout"
	"senkei/internal/dev/testdir"
)

// makeHome creates a home folder with the given files, in which "~" stands for that folder. A text that begins with "->"
// makes a link. Only their owner may read the files.
func makeHome(t *testing.T, files map[string]string) string {
	home := filepath.Join(testdir.Short(t), "home")
	for name, text := range files {
		path, text := filepath.Join(home, name), strings.ReplaceAll(text, "~", home)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))

		switch target, isLink := strings.CutPrefix(text, "->"); {
		case isLink:
			require.NoError(t, os.Symlink(target, path))
		case strings.HasPrefix(text, "#!"):
			require.NoError(t, os.WriteFile(path, []byte(text), 0o700))
		default:
			require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		}
	}
	return home
}

func TestAProgramSeesOnlyItsPartOfTheHomeFolder(t *testing.T) {
	files := map[string]string{
		".ssh/key": "", ".cargo/credentials.toml": "", ".local/share/keyring": "", "notes": "", "store.py": "",
		"source/main.py": "", "source/module.py": "",
		".cargo/bin/server":        "#!/bin/sh",
		".pyenv/shims/snake":       "#!/bin/sh",
		".pyenv/versions/3/lib/os": "",
		".nvm/v1/bin/knot":         "#!/bin/sh",
		".nvm/v1/conf/key":         "",
		".nvm/v1/lib/module":       "",
		".local/bin/knot":          "->../../.nvm/v1/bin/knot",
		".venv/bin/snake":          "->/bin/sh",
		".venv/pyvenv.cfg":         "home = ~/.pyenv/versions/3/bin\n",
		"jdk/bin/java":             "#!/bin/sh",
		"jdk/conf/security/policy": "",
		"by-env":                   "#!/usr/bin/env snake\nknot",
		"my store/start":           "#!/bin/sh\n# no snake\ncat ~/notes; exec knot",
		"my store/module":          "",
	}
	home := makeHome(t, files)
	t.Setenv("PATH", home+"/.local/bin:"+home+"/.pyenv/shims")

	for name, test := range map[string]struct {
		process cluster.Process
		sees    []string
	}{
		"a description at home": {
			cluster.Process{Binary: "/bin/sh", Folder: home, Args: []string{home + "/store.py", "--dir=" + home}},
			[]string{"store.py"},
		},
		"a description in /":    {cluster.Process{Binary: "/bin/sh", Folder: "/", Args: []string{"/run", "/var"}}, nil},
		"a description in /tmp": {cluster.Process{Binary: "/bin/sh", Folder: "/tmp"}, nil},
		"pack":                  {cluster.Process{Binary: "/bin/sh", Pack: []string{home + "/not*"}}, []string{"notes"}},
		"a script outside the description's folder": {
			cluster.Process{Binary: "/bin/sh", Args: []string{home + "/source/main.py"}},
			[]string{"source/main.py", "source/module.py"},
		},
		"cargo": {cluster.Process{Binary: home + "/.cargo/bin/server"}, []string{".cargo/bin/server"}},
		"a JDK": {cluster.Process{Binary: home + "/jdk/bin/java"}, []string{"jdk/bin/java", "jdk/conf/security/policy"}},
		"a program's name in a message": {
			cluster.Process{Binary: "/bin/sh", Args: []string{"-c", `echo "no snake"; echo "$(knot)"`}},
			[]string{".nvm/v1/bin/knot", ".nvm/v1/lib/module"},
		},
		"a shim behind env": {
			cluster.Process{Binary: home + "/by-env"},
			[]string{"by-env", ".pyenv/shims/snake", ".pyenv/versions/3/lib/os"},
		},
		"a virtual environment": {
			cluster.Process{Binary: home + "/.venv/bin/snake"},
			[]string{".venv/bin/snake", ".venv/pyvenv.cfg", ".pyenv/versions/3/lib/os"},
		},
		"a start script": {
			cluster.Process{Binary: home + "/my store/start", Folder: home + "/my store"},
			[]string{"my store/start", "my store/module", ".nvm/v1/bin/knot", ".nvm/v1/lib/module"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			view := newHostView(os.Geteuid(), []string{home})
			_, err := view.addProcess(t.Context(), test.process, nil)
			require.NoError(t, err)
			mounts, shown, err := view.mounts(t.TempDir())
			require.NoError(t, err)
			for _, m := range mounts {
				require.True(t, m.ReadOnly)
				shown = append(shown, m.Target)
			}

			for file := range files {
				require.Equal(t, slices.Contains(test.sees, file), checkout.IsWithin(filepath.Join(home, file), shown...), file)
			}
			require.False(t, checkout.IsWithin("/run/docker.sock", shown...))
			require.False(t, checkout.IsWithin("/var/lib/docker", shown...))
		})
	}
}

func TestAHomeInASystemFolderStaysHidden(t *testing.T) {
	opt := makeHome(t, map[string]string{"jenkins/key": "", "store/server": ""})
	view := newHostView(os.Geteuid(), []string{opt + "/jenkins"})
	view.addSystemFolder(opt)

	mounts, _, err := view.mounts(t.TempDir())
	require.NoError(t, err)
	mounts = slices.DeleteFunc(mounts, func(m mount.Mount) bool { return !checkout.IsWithin(m.Target, opt) })
	require.Len(t, mounts, 1)
	require.Equal(t, opt+"/store", mounts[0].Target)
}

func TestARemoteDaemonRunsOnlyWhatCanBePacked(t *testing.T) {
	folder := makeHome(t, map[string]string{"start": "#!/bin/sh", "settings": ""})
	t.Setenv("DOCKER_HOST", listen(t, home(t), "daemon", &sharedDaemon{}))
	require.ErrorContains(t, CheckRuns(cluster.Process{Binary: folder + "/start"}), "cannot mount")

	server := cluster.Process{Binary: "/bin/cat", Folder: folder}
	require.NoError(t, CheckRuns(server))
	server.Args = []string{"--config=" + folder + "/settings"}
	require.ErrorContains(t, CheckRuns(server), "cannot mount")
	server.Pack = []string{folder + "/settings"}
	require.NoError(t, CheckRuns(server))

	c := &Cluster{order: []history.NodeID{"n1"}}
	s, err := c.newSandbox(t.Context(), map[history.NodeID]cluster.Launch{"n1": {Processes: []cluster.Process{server}}}, "")
	require.NoError(t, err)
	require.Empty(t, s.mounts)
	require.Contains(t, s.files, folder+"/settings")
}

// scriptSystem runs a script in place of another system's nodes. They count as ready at once.
type scriptSystem struct {
	cluster.System
	script cluster.Process
}

func (s scriptSystem) Launch(cluster.Endpoint) cluster.Launch {
	return cluster.Launch{Processes: []cluster.Process{s.script}}
}

func (scriptSystem) Ready(context.Context, cluster.Node) error { return nil }

const confinedScript = `#!/usr/bin/env sh
can() { "$@" >/dev/null 2>&1 || echo "cannot $*"; }
cannot() { "$@" >/dev/null 2>&1 && echo "can $*"; }
here=$(dirname "$0")

can awk 1 "$here/module"
can tool
can id -un
can touch /data/file /tmp/file /var/tmp/file "$HOME/file"
can grep 'CapBnd:.0*$' /proc/self/status
can grep 'NoNewPrivs:.1' /proc/self/status

cannot test "$(id -u)" = 0
cannot test -r /etc/shadow
cannot test -e /var/run/docker.sock
cannot test -e ~/.ssh
for folder in / /usr /etc "$here" ~/.tool/lib; do cannot test -w "$folder"; done

echo done
exec sleep 1000
`

func TestAScriptRunsConfined(t *testing.T) {
	r := newRuns(t)
	home := makeHome(t, map[string]string{
		".ssh/key":        "",
		".tool/bin/tool":  "#!/bin/sh\ntest -e ~/.tool/lib/part",
		".tool/lib/part":  "",
		"bin/tool":        "->../.tool/bin/tool",
		"my store/module": "",
		"my store/start":  confinedScript,
		"next":            "#!/bin/sh\nls /data/file /tmp/file && echo upgraded; exec sleep 1000",
	})
	require.NoError(t, os.Chmod(home+"/my store", 0o700))
	require.NoError(t, os.Chmod(home+"/.tool/lib", 0o777)) // only the mount protects it
	script := cluster.Process{
		Binary: home + "/my store/start", Folder: home + "/my store", Upgrade: home + "/next",
		Args: []string{"/etc/shadow"}, Env: []string{"PATH=/usr/bin:/bin:" + home + "/bin"},
	}
	if err := CheckRuns(script); err != nil {
		t.Skip(err)
	}

	c := startOneNode(t, r, scriptSystem{clustertest.System(t), script})
	awaitLog := func(end string) (log string) {
		err := live.Poll(t.Context(), createTimeout, statePollInterval, func(ctx context.Context) error {
			log = c.Said(ctx, "n1", 100)
			if !strings.HasSuffix(log, end) {
				return os.ErrNotExist
			}
			return nil
		})
		require.NoError(t, err, log)
		return log
	}
	require.Equal(t, "done", awaitLog("done"))

	require.NoError(t, c.Terminate(t.Context(), "n1"))
	if slices.ContainsFunc(initPrograms, isProgram) {
		s, err := c.state(t.Context(), c.nodes["n1"].programs[0])
		require.NoError(t, err)
		require.Equal(t, 128+15, s.ExitCode, "ended by SIGTERM")
	}

	require.NoError(t, c.Upgrade(t.Context(), cluster.New, "n1"))
	require.NoError(t, c.Restart(t.Context(), "n1"))
	awaitLog("upgraded")

	require.NoError(t, c.Close())
	require.Empty(t, r.leftovers(t))
}

func TestADescriptionForAPackedImageSeesNoSettingsOfThisMachine(t *testing.T) {
	seesSettings := func(pack ...string) bool {
		s, shell := emptySandbox(nil), binary{Process: cluster.Process{Binary: "/bin/sh", Pack: pack}}
		require.NoError(t, s.mount(t.Context(), []binary{shell}, localDaemon{}, filepath.Join(t.TempDir(), "copies")))
		return slices.ContainsFunc(s.mounts, func(m mount.Mount) bool { return m.Target == "/etc" })
	}
	require.True(t, seesSettings())
	require.False(t, seesSettings("/usr/bin/env"))
}

func TestOnlyARootlessDaemonMountsWhatIsBelowEtc(t *testing.T) {
	for _, isRootless := range []bool{false, true} {
		s, shell := emptySandbox(nil), binary{Process: cluster.Process{Binary: "/bin/sh"}}
		daemon := localDaemon{isRootless: isRootless}
		require.NoError(t, s.mount(t.Context(), []binary{shell}, daemon, filepath.Join(t.TempDir(), "copies")))

		for _, m := range s.mounts {
			require.Equal(t, isRootless && m.Target == "/etc", !m.BindOptions.NonRecursive, m.Target)
		}
	}
}

func TestMountsThatFailOnlyAtTheStartAreRefused(t *testing.T) {
	r := newRuns(t)
	if _, err := mountingDaemon(cluster.Process{}); err != nil {
		t.Skip(err)
	}

	tryAsEtc := func(source string) error {
		c := &Cluster{cli: r.cli, run: r.options().Run}
		defer func() {
			_, err := remove(t.Context(), r.cli, c.labels(), func(map[string]string) bool { return true }, func(string) {})
			require.NoError(t, err)
		}()
		agentRef, err := c.ensureImage(t.Context(), agentRecipe(r.agent), func(string) {})
		require.NoError(t, err)

		s := emptySandbox(nil)
		s.mounts = []mount.Mount{{Type: mount.TypeBind, Source: source, Target: "/etc", ReadOnly: true}}
		return c.tryMounts(t.Context(), s, agentRef)
	}
	require.NoError(t, tryAsEtc("/etc"))
	require.Error(t, tryAsEtc(t.TempDir()), "the daemon cannot create /etc/hostname there")
}

func TestATemporaryFolderIsScratchUnlessItHoldsTheProject(t *testing.T) {
	require.True(t, isScratchFolder("/tmp/store-n1", "/tmp/project/test"))
	require.True(t, isScratchFolder("/var/tmp/store/n1", "/var/tmp"))
	require.False(t, isScratchFolder("/tmp/project/classes", "/tmp/project/test"))
	require.False(t, isScratchFolder("/srv/classes", "/tmp/project/test"))
	require.False(t, isScratchFolder(makeHome(t, map[string]string{"settings": ""})+"/settings", "/srv"))
}

func TestAPackedImageKnowsItsPrivateFiles(t *testing.T) {
	key := makeHome(t, map[string]string{"key": ""}) + "/key"
	s, p := emptySandbox(tempFolders), cluster.Process{Binary: "/bin/cat", Pack: []string{filepath.Dir(key)}}
	require.NoError(t, s.pack(t.Context(), []binary{{Process: p}}))
	require.Equal(t, []string{key}, s.recipe(p).private)
}

func TestAnyExitOfAUsersBinaryGetsAdvice(t *testing.T) {
	s := emptySandbox(tempFolders)
	require.Equal(t, cluster.ErrExited, s.advise(cluster.ErrExited), "all nodes start from images")

	require.NoError(t, s.pack(t.Context(), []binary{{Process: cluster.Process{Binary: "/bin/cat"}}}))
	require.Regexp(t, "under pack.*--runtime local", s.advise(cluster.ErrExited).Error())
	require.Equal(t, context.Canceled, s.advise(context.Canceled))
}
