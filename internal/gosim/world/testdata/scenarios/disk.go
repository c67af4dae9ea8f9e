package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/harness/cluster/faultfs"
	"senkei/internal/gosim/world"
)

func hostWithDisk() (*world.Host, *faultfs.Disk) {
	h := host("n1")
	return h, must(h.UseFaultyDisk())
}

// files describes a host's files, as in "a=1 dir/b=2".
func files(h *world.Host) string {
	var all []string
	check(filepath.WalkDir(h.Dir(), func(path string, e os.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			all = append(all, must(filepath.Rel(h.Dir(), path))+"="+string(must(os.ReadFile(path))))
		}
		return err
	}))
	return strings.Join(all, " ")
}

func save(path, text string) *os.File {
	file := must(os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644))
	must(file.WriteString(text))
	check(file.Sync())
	return file
}

func init() {
	roles["scribble"] = func([]string) {
		check(os.MkdirAll(world.NodeDir+"/dir/gone", 0o755))
		must(save("appended", "old").WriteString("+new"))
		must(save("overwritten", "old").WriteAt([]byte("new"), 0))
		check(save("truncated", "old").Truncate(1))
		save("dir/gone/removed", "old")
		save("dir/from", "from")
		save("dir/to", "to")
		through := must(os.OpenFile("through", os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o644))
		must(through.WriteString("syn"))
		must(syscall.Write(must(syscall.Dup(int(through.Fd()))), []byte("ced")))

		mapped := must(os.Create("mapped"))
		check(mapped.Truncate(6))
		memory := must(syscall.Mmap(int(mapped.Fd()), 0, 6, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
		copy(memory, "synced")
		check(unix.Msync(memory, unix.MS_SYNC))

		check(os.RemoveAll("dir/gone"))
		check(os.Rename("dir/from", world.NodeDir+"/dir/to"))
		check(os.WriteFile("created", []byte("new"), 0o644))
	}
	scenarios["the times of files are virtual, and outlive a process"] = func() {
		h := host("n1")
		output(h, "write-twice")
		equal(output(h, "compare-times"), "1m0s")
	}
	scenarios["a process sees the times of another's writes"] = func() {
		h := host("n1")
		start(h, "write-twice")
		equal(output(h, "watch-time"), "1m0s")
	}
	roles["watch-time"] = func([]string) {
		before := must(os.Stat("first")).ModTime()
		time.Sleep(2 * time.Minute)
		fmt.Println(must(os.Stat("first")).ModTime().Sub(before).Round(time.Second))
	}
	roles["write-twice"] = func([]string) {
		first := save("first", "old")
		save("second", "old")
		time.Sleep(time.Minute)
		must(first.WriteString("new"))
	}
	roles["compare-times"] = func([]string) {
		later := must(os.Stat("first")).ModTime().Sub(must(os.Stat("second")).ModTime())
		fmt.Fprintln(must(os.OpenFile("/dev/stderr", os.O_WRONLY, 0)), later.Round(time.Second))
	}

	scenarios["a power cut undoes what is not synced"] = func() {
		h, disk := hostWithDisk()
		output(h, "scribble")
		equal(files(h), "appended=old+new created=new dir/to=from mapped=synced overwritten=new through=synced truncated=o")
		check(disk.Mark())
		check(disk.CutPower(nil))
		equal(files(h), "appended=old dir/from=from dir/gone/removed=old dir/to=to mapped=synced overwritten=old "+
			"through=synced truncated=old")
		check(disk.Damage().LossErr)
	}
	scenarios["a power cut tears writes by the seed"] = func() {
		h, disk := hostWithDisk()
		outcomes := map[string]bool{}
		for range 20 {
			check(errors.Join(os.RemoveAll(h.Dir()), os.Mkdir(h.Dir(), 0o755), disk.Settle()))
			output(h, "scribble")
			check(disk.CutPower(rand.New(rand.NewPCG(rand.Uint64(), 0))))
			outcomes[strings.Fields(files(h))[0]] = true
			fmt.Println(files(h))
		}
		expect(outcomes["appended=old"] && len(outcomes) > 1, outcomes)
	}

	roles["replace"] = func([]string) {
		save("state.new", "new")
		check(os.Rename("state.new", "state"))
		fmt.Println("replaced")
	}
	scenarios["a crash point freezes the disk"] = func() {
		h, disk := hostWithDisk()
		disk.SetCrashPoint(cluster.CrashPoint{Call: cluster.CallSync, Files: "*.new", After: true})
		p := start(h, "replace")
		time.Sleep(time.Second)
		p.Kill()
		equal(disk.CrashedAt(), "after syncing state.new and before renaming state.new")
		equal(files(h), "state.new=new")
	}

	roles["sync"] = func([]string) {
		go func() {
			time.Sleep(10 * time.Microsecond)
			fmt.Print("meanwhile; ")
		}()
		file, err := os.Create("file")
		began := time.Now()
		if err == nil {
			err = file.Sync()
		}
		fmt.Println(time.Since(began).Round(10*time.Millisecond), err)
	}
	scenarios["other goroutines run during a sync"] = func() { equal(output(host("n1"), "sync"), "meanwhile; 0s <nil>") }
	scenarios["disk faults reach the program and the probe"] = func() {
		h, disk := hostWithDisk()
		disk.Trouble(cluster.DiskFull, "")
		equal(output(h, "sync"), "0s open file: no space left on device")
		equal(disk.Test(context.Background(), "").Write, error(syscall.ENOSPC))
		disk.Cure(cluster.DiskFull)

		disk.Trouble(cluster.DiskSlow, "")
		equal(output(h, "sync"), "meanwhile; 100ms <nil>")
		equal(disk.Test(context.Background(), "").Took.Round(10*time.Millisecond), faultfs.SlowSync)
		disk.Cure(cluster.DiskSlow)

		disk.Trouble(cluster.DiskUnsyncable, "file")
		equal(output(h, "sync"), "meanwhile; 0s sync file: input/output error")
		disk.Cure(cluster.DiskUnsyncable)

		disk.Trouble(cluster.DiskStalled, "")
		expect(disk.Test(context.Background(), "").Hangs)
		p, began := start(h, "sync"), time.Now()
		time.AfterFunc(5*time.Second, func() { disk.Cure(cluster.DiskStalled) })
		<-p.Done()
		equal(time.Since(began).Round(time.Second), 5*time.Second)
	}

	scenarios["a file lock is awaited on the virtual clock"] = func() { equal(output(host("n1"), "flock"), "5s 4096") }
	roles["flock"] = func([]string) {
		first, second, began := must(os.Create("lock")), must(os.Open("lock")), time.Now()
		check(syscall.Flock(int(first.Fd()), syscall.LOCK_EX))
		check(syscall.Fallocate(int(first.Fd()), 0, 0, 4096))
		time.AfterFunc(5*time.Second, func() { check(first.Close()) })
		check(syscall.Flock(int(second.Fd()), syscall.LOCK_EX))
		fmt.Println(time.Since(began).Round(time.Second), must(second.Stat()).Size())
	}

	scenarios["rot hits the file that was written last"] = func() {
		h, disk := hostWithDisk()
		output(h, "scribble")
		check(disk.Copy(context.Background()))
		check(disk.Rot("", rand.New(rand.NewPCG(1, 2))))
		expect(strings.Contains(disk.Damage().Rotten[0], " of created "), disk.Damage().Rotten)
	}
}
