//go:build linux && !portable

package faultfs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
)

// This file verifies that disk faults are in effect. It does so with probe files, which it keeps on the same disk as
// the program's files, but in a separate directory.

// probeTimeout is how long a probe write may take before it is reported as hanging.
const probeTimeout = 500 * time.Millisecond

// prober makes sure that only one probe write runs at a time. If a write hangs, the next call of Disk.Test
// waits for that write instead of starting another.
type prober struct {
	mu      sync.Mutex
	running chan cluster.DiskTest // nil if no write is in flight
	since   time.Time
	server  *fuse.Server // of the mount on which the latest write began
}

// Test writes and syncs a probe file whose name matches the pattern, and returns the result. The write goes through the
// mount, so it meets the same faults as the program's writes.
func (d *Disk) Test(ctx context.Context, files string) cluster.DiskTest {
	d.prober.mu.Lock()
	defer d.prober.mu.Unlock()
	for {
		r := d.probe(ctx, files)
		remounted := d.currentServer() != d.prober.server // as by a power cut, which aborts the write
		if !remounted || ctx.Err() != nil {
			return r
		}
	}
}

// currentServer waits for the end of any remount, and returns the server of the mount.
func (d *Disk) currentServer() *fuse.Server {
	d.mountMu.Lock()
	defer d.mountMu.Unlock()
	return d.server
}

// probe starts a probe write unless one is in flight, and waits for it up to probeTimeout.
func (d *Disk) probe(ctx context.Context, files string) cluster.DiskTest {
	t := &d.prober
	if t.running == nil {
		t.server = d.currentServer()
		name := "probe"
		if files != "" {
			name = strings.NewReplacer("*", "probe", "?", "p").Replace(files)
		}
		ended := make(chan cluster.DiskTest, 1)
		t.running, t.since = ended, time.Now()
		// A fault may block this goroutine for a long time. It still cannot outlive the disk, because
		// Disk.Close ends all faults.
		go func() { ended <- d.writeSynced(d.servedPath(probeDir, name)) }()
	}
	hangs := time.NewTimer(probeTimeout)
	defer hangs.Stop()
	select {
	case r := <-t.running:
		t.running = nil
		return r
	case <-hangs.C:
	case <-ctx.Done():
	}
	return cluster.DiskTest{Took: time.Since(t.since), Hangs: true}
}

var probeBytes = bytes.Repeat([]byte("senkei\n\x00"), 1<<10)

// writeSynced writes and syncs a probe file.
//
// It uses raw system calls, because package os would register the file with the Go runtime's poller. That
// could block the poller on the FUSE file system, which this same process has to serve.
func (d *Disk) writeSynced(path string) (r cluster.DiskTest) {
	began := time.Now()
	defer func() { r.Took = time.Since(began) }()
	if d.direct {
		return d.writeSyncedDirect(path)
	}
	fd, err := unix.Open(path, unix.O_CREAT|unix.O_WRONLY|unix.O_TRUNC|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return cluster.DiskTest{Write: err}
	}
	defer unix.Close(fd)
	if _, err := unix.Write(fd, probeBytes); err != nil {
		return cluster.DiskTest{Write: err}
	}
	return cluster.DiskTest{Sync: unix.Fsync(fd)}
}

// Mark writes a probe file, and syncs only its first half. Call it before a power cut. Afterwards,
// [Disk.Damage] uses the file to check that the cut worked: the first half must be intact, and the
// second half must be gone.
//
// The file goes through the undo logs like the program's, but past the disk's faults. Otherwise a slow or stalled disk
// would put off the cut until it had also finished the program's syncs.
func (d *Disk) Mark() error {
	path := d.path(liveDir, probeDir, "mark")

	d.mu.Lock()
	defer d.mu.Unlock()
	d.afterNameChange()
	d.beforeCreate(path)
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600)
	d.afterNameChange()
	if err != nil {
		return err
	}
	defer file.Close()
	d.markInode = fileAt(path).inode

	// The synced half.
	if _, err := file.Write(probeBytes); err != nil {
		return err
	}
	d.finishSync(d.beginSync(d.markInode, path, wholeFile, false))

	// The unsynced half.
	second := Call{Kind: cluster.CallWrite, Offset: -1, Bytes: int64(len(probeBytes))}
	if err := d.beforeChange(file, second.change); err != nil {
		return err
	}
	_, err = file.Write(probeBytes)
	return err
}

// checkMark verifies a power cut by reading the probe file that [Disk.Mark] wrote. It returns a description
// of how much of the file is left.
//
// The synced half of the file should be intact, and at least part of the unsynced half should be gone. If
// that is not so, checkMark also returns an error.
func (d *Disk) checkMark() (saw string, wrong error) {
	left, err := os.ReadFile(d.path(liveDir, probeDir, "mark"))
	if err != nil {
		return "", err
	}
	half := len(probeBytes)
	saw = fmt.Sprintf("%d of %d synced bytes are left, and %d of %d others",
		min(len(left), half), half, max(0, len(left)-half), half)
	if !bytes.HasPrefix(left, probeBytes) || len(left) >= 2*half {
		return saw, errors.New(saw)
	}
	return saw, nil
}

// Damage reports the damage done to the disk. It reads the backing directory, bypassing the mount.
func (d *Disk) Damage() cluster.DiskDamage {
	d.mountMu.Lock()
	defer d.mountMu.Unlock()
	var damage cluster.DiskDamage
	damage.Swapped = d.swapped
	for _, f := range d.flips {
		damage.Rotten = append(damage.Rotten, f.description) // recorded at the flip; the file may be gone
	}
	damage.Lost, damage.LossErr = d.checkMark()
	return damage
}
