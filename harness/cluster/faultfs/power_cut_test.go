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
	"senkei/internal/dev/testlevel"
)

// cutCase is some calls that end in a power cut.
type cutCase struct {
	synced string // the contents of the file "f" before the calls
	calls  func(p program)
	states []string // all that the model can leave; the first has no unsynced change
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
	for name, c := range cutCases {
		seen := map[string]bool{}
		rng := rand.New(rand.NewPCG(1, 2))
		for cuts := 0; cuts < 100 || len(seen) < len(c.states) && cuts < 2000; cuts++ {
			p := newProgram(t, d)
			c.run(p)
			require.NoError(t, d.CutPower(rng))
			seen[p.state()] = true
		}
		require.ElementsMatch(t, c.states, slices.Collect(maps.Keys(seen)), name)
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
