//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"unsafe"
)

// The times of files are virtual. The coordinator keeps those of modification, because they outlive a process.

type simFileTimes struct{ accessed, modified int64 }

// simTimes is a cache, by the result of simTimesKey.
var simTimes = map[int64]simFileTimes{}

// simTimesKey keeps directories apart, so that none inherits the times of a deleted file with the same inode.
func simTimesKey(stat *Stat_t) int64 {
	switch stat.Mode & S_IFMT {
	case S_IFREG:
		return int64(stat.Ino)
	case S_IFDIR:
		return -int64(stat.Ino)
	}
	return 0
}

// simDropStaleCaches forgets what is known of the files, if another process of the host has changed one.
func simDropStaleCaches() {
	if simPort.StaleCaches {
		simPort.StaleCaches = false
		simTimes = map[int64]simFileTimes{}
		simForgetPages(simAnyInode)
	}
}

func simTimesOf(key int64) simFileTimes {
	simDropStaleCaches()
	times, known := simTimes[key]
	if !known {
		reply, _ := simCall(abi.Message{Op: abi.ModifiedAt, Args: [3]int64{key}}, nil)
		times = simFileTimes{reply.Args[0], reply.Args[0]}
		simTimes[key] = times
	}
	return times
}

func simSetTimes(key int64, times simFileTimes) {
	if key != 0 {
		simTimes[key] = times
		simPost(abi.Message{Op: abi.Modified, Args: [3]int64{key, times.modified}}, nil)
	}
}

// simTouch notes that a regular file has been modified.
func simTouch(inode int64) {
	now := simPort.Now + simPort.Wall
	simSetTimes(inode, simFileTimes{now, now})
}

func simStatOf(fd uintptr) (stat Stat_t, _ Errno) {
	_, _, errno := linux.Syscall6(SYS_FSTAT, fd, uintptr(unsafe.Pointer(&stat)), 0, 0, 0, 0)
	return stat, Errno(errno)
}

// simStatAt takes a result of simTrap.path.
func simStatAt(path string, flags uintptr) (stat Stat_t) {
	name := unsafe.Pointer(unsafe.StringData(path))
	linux.Syscall6(SYS_NEWFSTATAT, 0, uintptr(name), uintptr(unsafe.Pointer(&stat)), flags, 0, 0)
	return stat
}

// stat makes a call whose argument i is a Stat_t.
func (t *simTrap) stat(i int) (int, Errno) {
	if _, errno := t.real(); errno != 0 {
		return 0, errno
	}
	stat := (*Stat_t)(t.pointer(i))
	times := simTimesOf(simTimesKey(stat))
	stat.Atim = NsecToTimespec(times.accessed)
	stat.Mtim = NsecToTimespec(times.modified)
	stat.Ctim = stat.Mtim
	if stat.Mode&S_IFMT == S_IFDIR {
		stat.Size = simBlockBytes
	}
	stat.Blksize = simBlockBytes
	stat.Blocks = (stat.Size + simSectorBytes - 1) / simSectorBytes
	return 0, 0
}

// setTimes is utimensat.
func (t *simTrap) setTimes() (int, Errno) {
	const useNow, omit = 1<<30 - 1, 1<<30 - 2 // UTIME_NOW and UTIME_OMIT
	if _, errno := t.real(); errno != 0 {
		return 0, errno
	}
	stat, _ := simStatOf(t.args[0])
	if t.args[1] != 0 && t.text(1) != "" {
		stat = simStatAt(t.path(0, 1), t.args[3])
	}
	given := [2]Timespec{{Nsec: useNow}, {Nsec: useNow}}
	if t.args[2] != 0 {
		given = *(*[2]Timespec)(t.pointer(2))
	}
	key := simTimesKey(&stat)
	times := simTimesOf(key)
	for i, time := range [...]*int64{&times.accessed, &times.modified} {
		switch given[i].Nsec {
		case omit:
		case useNow:
			*time = simPort.Now + simPort.Wall
		default:
			*time = given[i].Nano()
		}
	}
	simSetTimes(key, times)
	return 0, 0
}

// makeNode is mkdirat or mknodat. It resets the times, which may be those of an earlier owner of the inode.
func (t *simTrap) makeNode() (int, Errno) {
	path := t.path(0, 1)
	_, errno := t.change(abi.DiskCreate, path, 0, 0)
	if errno == 0 {
		stat := simStatAt(path, 0)
		simSetTimes(simTimesKey(&stat), simFileTimes{simPort.Epoch, simPort.Epoch})
	}
	return 0, errno
}
