//go:build linux && !portable

package faultfs

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/internal/dev/testlevel"
)

var mkfsOptions = map[string][]string{"ext4": {"-q", "-b", "4096"}, "xfs": {"-q"}}

// The test accepts any state of the disk with a journal, so it does not matter when the kernel writes back by itself.
func TestRealFileSystemsLeaveOnlyStatesOfTheModel(t *testing.T) {
	testlevel.Slow(t, testlevel.Process)
	for kind, options := range mkfsOptions {
		t.Run(kind, func(t *testing.T) {
			image := newImage(t, kind, options)
			for name, c := range cutCases {
				var states []string
				for _, before := range [][]func(program){{}, {commitJournal}, {writeBack}, {writeBack, commitJournal}} {
					dir := fmt.Sprint(name, len(states))
					p := image.program(dir)
					p.must(p.mkdir("."))
					c.run(p)
					for _, step := range before {
						step(p)
					}
					image.cutPower()
					states = append(states, image.program(dir).state())
				}
				t.Logf("%s: %q", name, states)
				assert.Subset(t, orderedStates(name), states, name)
			}
		})
	}
}

// A real file system must leave the names that it had at some moment, and none before the last commit of the model.
func TestRealFileSystemsCommitAtLeastAsMuchAsTheModel(t *testing.T) {
	testlevel.Slow(t, testlevel.Process)
	for kind, options := range mkfsOptions {
		t.Run(kind, func(t *testing.T) {
			image := newImage(t, kind, options)
			d := newDirectDisk(t)
			for seed := range uint64(25) {
				model, onImage := newProgram(t, d), image.program(fmt.Sprint(seed))
				onImage.must(onImage.mkdir("."))
				onImage.sync(".")

				names := map[uint64][]string{d.seq: nil} // by the latest change
				rng := rand.New(rand.NewPCG(seed, 0))
				for range 30 {
					call := drawCall(rng, model.files())
					call(model)
					call(onImage)
					names[d.seq] = model.files()
				}

				image.cutPower()
				maps.DeleteFunc(names, func(seq uint64, _ []string) bool { return seq < d.committed.seq })
				assert.Contains(t, slices.Collect(maps.Values(names)), image.program(fmt.Sprint(seed)).files(), "seed %d", seed)
			}
		})
	}
}

// drawCall returns a random call for a directory with the given files. Each new name is unlike all before it.
func drawCall(rng *rand.Rand, files []string) func(program) {
	fresh := fmt.Sprint(rng.Uint64())
	if len(files) == 0 {
		return func(p program) { p.create(fresh, "a") }
	}

	file := files[rng.IntN(len(files))]
	size := rng.Int64N(3 * pageBytes)
	calls := []func(program){
		func(p program) { p.create(fresh, "a") },
		func(p program) { p.create(fresh, "") },
		func(p program) { p.must(p.rename(file, fresh, 0)) },
		func(p program) { p.must(p.link(file, fresh)) },
		func(p program) { p.must(p.remove(file)) },
		func(p program) { p.write(file, 0, "b") },
		func(p program) { p.write(file, fileAt(p.on(file)).size, "c") },
		func(p program) { p.truncate(file, size) },
		func(p program) { p.allocate(file, 0, 0, size+1) },
		func(p program) { p.sync(file) },
		func(p program) { p.syncData(file) },
	}
	return calls[rng.IntN(len(calls))]
}

// commitJournal syncs a new file elsewhere.
func commitJournal(p program) { p.save("../"+filepath.Base(p.dir)+".other", "") }

// writeBack writes the data of all files, but not their metadata.
func writeBack(p program) {
	for _, name := range p.files() {
		p.onFile(Call{Path: p.on(name)}, unix.O_RDONLY, func(fd int) error {
			return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
		})
	}
}

// image is a real file system in a file. Only a descriptor leads to its mount. So no other process can keep it busy,
// and nothing is left if the test is killed.
type image struct {
	t            *testing.T
	kind, device string
	mountFD      int
}

func newImage(t *testing.T, kind string, options []string) *image {
	if _, err := exec.LookPath("mkfs." + kind); err != nil {
		t.Skip(err)
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "image"))
	require.NoError(t, err)
	defer file.Close()
	require.NoError(t, file.Truncate(300<<20)) // the least for XFS
	run(t, "mkfs."+kind, append(options, file.Name())...)
	device, err := attachLoopDevice(file)
	if err != nil {
		t.Skipf("this machine offers no loop device: %v", err)
	}
	t.Cleanup(func() { require.NoError(t, device.Close()) })
	i := &image{t: t, kind: kind, device: device.Name()}
	if err := i.mount(); err != nil {
		t.Skipf("this machine cannot mount %s: %v", kind, err)
	}
	t.Cleanup(func() { require.NoError(t, unix.Close(i.mountFD)) })
	return i
}

// attachLoopDevice returns a device that is released when it is closed.
func attachLoopDevice(file *os.File) (*os.File, error) {
	control, err := os.Open("/dev/loop-control")
	if err != nil {
		return nil, err
	}
	defer control.Close()
	number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
	if err != nil {
		return nil, err
	}
	device, err := os.OpenFile(fmt.Sprint("/dev/loop", number), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	config := unix.LoopConfig{Fd: uint32(file.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
	if err := unix.IoctlLoopConfigure(int(device.Fd()), &config); err != nil {
		return nil, errors.Join(err, device.Close())
	}
	return device, nil
}

func (i *image) mount() error {
	config, err := unix.Fsopen(i.kind, unix.FSOPEN_CLOEXEC)
	if err != nil {
		return err
	}
	defer unix.Close(config)
	if err := errors.Join(unix.FsconfigSetString(config, "source", i.device), unix.FsconfigCreate(config)); err != nil {
		return err
	}
	i.mountFD, err = unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, 0)
	return err
}

func (i *image) program(dir string) program {
	return program{t: i.t, dir: fmt.Sprintf("/proc/self/fd/%d/%s", i.mountFD, dir)}
}

// cutPower shuts the file system down without writing anything, and mounts it again.
func (i *image) cutPower() {
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN is the same as XFS_IOC_GOINGDOWN
	root, err := unix.Openat(i.mountFD, ".", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	require.NoError(i.t, err)
	require.NoError(i.t, unix.IoctlSetPointerInt(root, shutdown, noLogFlush))
	require.NoError(i.t, errors.Join(unix.Close(root), unix.Close(i.mountFD)))
	// A process that looks into /proc can delay the unmount. Then we get the dead file system once more.
	require.Eventually(i.t, func() bool {
		if i.mount() != nil {
			return false
		}
		if unix.Fchmodat(i.mountFD, ".", 0o755, 0) == nil {
			return true
		}
		_ = unix.Close(i.mountFD)
		return false
	}, time.Minute, time.Millisecond)
}
