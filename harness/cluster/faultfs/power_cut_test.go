//go:build linux && !portable

package faultfs

import (
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/harness/cluster/diskloss"
	"senkei/internal/dev/testlevel"
)

// cutCase is some calls that end in a power cut.
type cutCase struct {
	synced string // the contents of the file "f" before the calls
	calls  func(p program)
	states []string // all that the model can leave; the first has no unsynced change
}

// unorderedStates lists, for some of the cutCases, those states that a journal prevents.
var unorderedStates = map[string][]string{
	"unrelated names":                        {""},
	"a rename, and a synced new file":        {"f=a other="},
	"a rename, and a synced append":          {"f=a log=b"},
	"a rename, and an append":                {"f=a log=0", "f=a log=b"},
	"a truncation, and a synced new file":    {"f=aa other="},
	"an allocation, and a synced append":     {"f=a log=b"},
	"a truncation, and a removal":            {"f=aa"},
	"a rename, and a synced truncation":      {"f=a log="},
	"a new file, and a synced new directory": {"f=a"},
	"a rename, and a temporary file":         {"f=a temporary="},
}

// orderedStates returns the states that the named case can leave on a disk with a journal.
func orderedStates(name string) []string {
	return slices.DeleteFunc(slices.Clone(cutCases[name].states), func(state string) bool {
		return slices.Contains(unorderedStates[name], state)
	})
}

func (c cutCase) run(p program) {
	p.save("f", c.synced)
	c.calls(p)
}

var cutCases = map[string]cutCase{
	"two appends": {"aa", func(p program) {
		p.write("f", 2, "bb")
		p.write("f", 4, "cc")
	}, []string{"f=aa", "f=aa00", "f=aabb", "f=aa0000", "f=aabb00", "f=aabbcc"}},

	"an append across pages": {strings.Repeat("a", 4094), func(p program) { p.write("f", 4094, "bbbb") }, []string{
		"f=a{4094}", "f=a{4094}00", "f=a{4094}bb", "f=a{4094}0000", "f=a{4094}bb00", "f=a{4094}bbbb",
	}},

	"an overwrite across sectors": {strings.Repeat("a", 1024), func(p program) { p.write("f", 510, "bbbb") }, []string{
		"f=a{1024}", "f=a{510}bba{512}", "f=a{512}bba{510}", "f=a{510}bbbba{510}",
	}},

	"an overwrite that extends": {"aa", func(p program) { p.write("f", 0, "bbbb") }, []string{
		"f=aa", "f=bb", "f=aa00", "f=bbbb",
	}},

	"growth":                   {"a", func(p program) { p.truncate("f", 65536) }, []string{"f=a", "f=a0{65535}"}},
	"allocation":               {"a", func(p program) { p.allocate("f", 0, 0, 65536) }, []string{"f=a", "f=a0{65535}"}},
	"truncation":               {"aa", func(p program) { p.truncate("f", 0) }, []string{"f=aa", "f="}},
	"truncation within a page": {"aaaa", func(p program) { p.truncate("f", 2) }, []string{"f=aaaa", "f=aa", "f=aa00"}},

	"a hole": {strings.Repeat("a", 8192), func(p program) { p.allocate("f", punchHole, 0, 4096) }, []string{
		"f=a{8192}", "f=0{4096}a{4096}",
	}},

	"a rewrite": {"aaaa", func(p program) {
		p.truncate("f", 0)
		p.write("f", 0, "bb")
	}, []string{"f=aaaa", "f=", "f=00", "f=bb"}},

	"a synchronous write beside another": {strings.Repeat("a", 8192), func(p program) {
		p.write("f", 8190, "bb")
		p.writeWith(unix.O_DSYNC, "f", 0, "cc")
	}, []string{"f=cca{8190}", "f=cca{8188}bb"}},

	"a safe replacement": {"a", func(p program) {
		p.save("new", "b")
		p.must(p.rename("new", "f", 0))
		p.sync(".")
	}, []string{"f=b"}},

	"an unsynced replacement": {"a", func(p program) {
		p.create("new", "b")
		p.must(p.rename("new", "f", 0))
	}, []string{"f=a", "f=a new=", "f=a new=0", "f=a new=b", "f=", "f=0", "f=b"}},

	"unrelated names": {"a", func(p program) {
		p.create("g", "")
		p.must(p.remove("f"))
	}, []string{"f=a", "f=a g=", "g=", ""}},

	"a rename, an overwrite and fdatasync": {"a", func(p program) {
		p.must(p.rename("f", "g", 0))
		p.write("g", 0, "b")
		p.syncData("g")
	}, []string{"f=b", "g=b"}},

	"a rename, an append and fdatasync": {"a", func(p program) {
		p.must(p.rename("f", "g", 0))
		p.write("g", 1, "b")
		p.syncData("g")
	}, []string{"g=ab"}},

	"a rotation into a new directory": {"a", func(p program) {
		p.must(p.mkdir("old"), p.rename("f", "old/f", 0))
		p.save("f", "b")
	}, []string{"f=b old/f=a"}},

	"a move by link and unlink": {"a", func(p program) {
		p.must(p.mkdir("dir"), p.link("f", "dir/g"), p.remove("f"))
		p.sync(".")
	}, []string{"dir/g=a"}},

	"a rename, and a synced new file": {"a", func(p program) {
		p.must(p.rename("f", "g", 0))
		p.save("other", "")
	}, []string{"f=a other=", "g=a other="}},

	"a rename, and a synced append": {"a", func(p program) {
		p.save("log", "")
		p.must(p.rename("f", "g", 0))
		p.write("log", 0, "b")
		p.syncData("log")
	}, []string{"f=a log=b", "g=a log=b"}},

	"an append, a rename, and a sync of the append": {"a", func(p program) {
		p.save("log", "")
		p.write("log", 0, "b")
		p.must(p.rename("f", "g", 0))
		p.syncData("log")
	}, []string{"f=a log=b", "g=a log=b"}},

	"a rename, and a synced overwrite of zeros": {"a", func(p program) {
		p.save("log", "\x00")
		p.must(p.rename("f", "g", 0))
		p.write("log", 0, "b")
		p.syncData("log")
	}, []string{"f=a log=b", "g=a log=b"}},

	"a rename, and a sync of an unchanged file": {"a", func(p program) {
		p.save("log", "")
		p.must(p.rename("f", "g", 0))
		p.sync("log")
	}, []string{"f=a log=", "g=a log="}},

	"a rename, and an append": {"a", func(p program) {
		p.save("log", "")
		p.must(p.rename("f", "g", 0))
		p.write("log", 0, "b")
	}, []string{"f=a log=", "f=a log=0", "f=a log=b", "g=a log=", "g=a log=0", "g=a log=b"}},

	"an append, and a synced new file": {"a", func(p program) {
		p.write("f", 1, "b")
		p.save("other", "")
	}, []string{"f=a other=", "f=a0 other=", "f=ab other="}},

	"a truncation, and a synced new file": {"aa", func(p program) {
		p.truncate("f", 0)
		p.save("other", "")
	}, []string{"f=aa other=", "f= other="}},

	"an allocation, and a synced append": {"a", func(p program) {
		p.save("log", "")
		p.allocate("f", 0, 0, 8192)
		p.write("log", 0, "b")
		p.syncData("log")
	}, []string{"f=a log=b", "f=a0{8191} log=b"}},

	"a truncation, and a removal": {"aa", func(p program) {
		p.save("g", "")
		p.truncate("f", 0)
		p.must(p.remove("g"))
	}, []string{"f=aa g=", "f= g=", "f=aa", "f="}},

	"a rename, and a synced truncation": {"a", func(p program) {
		p.save("log", "b")
		p.must(p.rename("f", "g", 0))
		p.truncate("log", 0)
		p.syncData("log")
	}, []string{"f=a log=", "g=a log="}},

	"a new file, and a synced new directory": {"a", func(p program) {
		p.create("g", "")
		p.must(p.mkdir("dir"))
		p.sync("dir")
	}, []string{"f=a", "f=a g="}},

	"a rename, and a temporary file": {"a", func(p program) {
		p.must(p.rename("f", "g", 0))
		p.create("temporary", "")
		p.must(p.remove("temporary"))
	}, []string{"f=a", "f=a temporary=", "g=a", "g=a temporary="}},
}

func TestPowerCutLosesUnsyncedChanges(t *testing.T) {
	for frontEnd, newDisk := range frontEnds {
		t.Run(frontEnd, func(t *testing.T) {
			if frontEnd == "FUSE" {
				testlevel.Slow(t, testlevel.Process)
			}
			d := newDisk(t)
			for name, c := range cutCases {
				p := newProgram(t, d)
				c.run(p)
				require.NoError(t, d.CutPower(nil))
				require.Equal(t, c.states[0], p.state(), name)
			}
		})
	}
}

func TestPowerCutLeavesExactlyTheListedStates(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	d := newDirectDisk(t)
	expect := func(name string, states []string, cutPower func(*rand.Rand) error) {
		seen := map[string]bool{}
		rng := rand.New(rand.NewPCG(1, 2))
		for cuts := 0; cuts < 25 || len(seen) < len(states) && cuts < 2000; cuts++ {
			p := newProgram(t, d)
			cutCases[name].run(p)
			require.NoError(t, cutPower(rng))

			state := p.state()
			seen[state] = true
			isMarked := diskloss.Cut{Losses: d.Losses()}.BreaksOrder()
			require.Equal(t, slices.Contains(unorderedStates[name], state), isMarked, "%s: %q", name, state)
		}
		require.ElementsMatch(t, states, slices.Collect(maps.Keys(seen)), name)
	}

	for name, c := range cutCases {
		expect(name, c.states, d.CutPower)
		expect(name, orderedStates(name), d.CutPowerInOrder)
	}
}

func TestHolesCostNoMemory(t *testing.T) {
	const size = 1 << 40
	p := newProgram(t, newDirectDisk(t))
	p.create("f", "start")
	p.write("f", size/2, "x")
	p.truncate("f", size)
	p.sync("f")
	p.truncate("f", 1)
	require.Less(t, p.disk.contents[fileAt(p.on("f")).inode].memory, 3*pageBytes)
	require.NoError(t, p.disk.CutPower(nil))
	require.EqualValues(t, size, fileAt(p.on("f")).size)
	middle, err := byteAt(p.on("f"), size/2)
	require.NoError(t, err)
	require.EqualValues(t, 'x', middle)
}

func TestTheOldestChangesLeaveAFullLog(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	p := newProgram(t, newDirectDisk(t))
	p.save("f", strings.Repeat("a", 1<<20))
	p.create("g", "")
	for range maxUndoBytes >> 20 {
		p.write("f", 0, strings.Repeat("b", 1<<20))
	}
	for range maxNameChanges / 2 {
		p.must(p.link("g", "h"), p.remove("h"))
	}
	p.write("f", 0, "c")
	require.NoError(t, p.disk.CutPower(nil))
	require.Equal(t, "f=b{1048576} g=", p.state())
}

func TestPowerCutIgnoresPermissions(t *testing.T) {
	p := newProgram(t, newDirectDisk(t))
	p.save("f", "a")
	p.write("f", 0, "b")
	p.create("g", "")
	p.must(os.Chmod(p.on("f"), 0o400), os.Chmod(p.dir, 0o500))
	cut := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread gives up root's capabilities, and ends with the goroutine
		var none [2]unix.CapUserData
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
		if err == nil {
			err = p.disk.CutPower(nil)
		}
		cut <- err
	}()
	p.must(<-cut, os.Chmod(p.dir, 0o700))
	require.Equal(t, "f=a", p.state())
	info, err := os.Stat(p.on("f"))
	require.NoError(t, err)
	require.EqualValues(t, 0o400, info.Mode())
}

func TestAFullDiskFillsTheLastPage(t *testing.T) {
	direct := newDirectDisk(t)
	direct.Trouble(cluster.DiskFull, "")
	c := Call{Kind: cluster.CallWrite, Path: direct.Data() + "/f", Offset: 4094, Bytes: 4}
	_, errno := direct.Admit(&c, 0)
	require.Zero(t, errno)
	require.EqualValues(t, 2, c.Bytes)

	testlevel.Slow(t, testlevel.Process)
	p := newProgram(t, newDisk(t))
	p.create("f", strings.Repeat("a", 4094))
	p.disk.Trouble(cluster.DiskFull, "")
	p.write("f", 4094, "bbbb")
	require.Equal(t, "f=a{4094}bb", p.state())
}
