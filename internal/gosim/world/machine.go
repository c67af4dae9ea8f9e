//go:build linux && !portable

package world

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"senkei/internal/gosim/abi"
)

// This file prepares the files that a node sees beside its data. The overlay's sim_mounts.go puts them in their places.

// homeDir is the home directory of every node.
const homeDir = abi.HostDir + "/home"

// systemFiles are the same for all hosts, and never change. Those under proc and sys are the ones that libraries read
// to size their caches and to report metrics.
var systemFiles = map[string]string{
	"nsswitch.conf": "hosts: files dns\n",
	"resolv.conf":   "nameserver " + nameServer.Addr().String() + "\nsearch invalid\n", // not this machine's domain

	"passwd": fmt.Sprintf("senkei:x:%d:%d::%s:/bin/sh\n", os.Getuid(), os.Getgid(), homeDir) +
		"root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n",
	"group": fmt.Sprintf("senkei:x:%d:\nroot:x:0:\nnogroup:x:65534:\n", os.Getgid()),

	"os-release":  "NAME=Linux\nID=linux\n",
	"lsb-release": "DISTRIB_ID=Linux\n", // without it, gopsutil starts a child process

	"proc/cpuinfo": "processor\t: 0\nmodel name\t: Simulated CPU\ncpu MHz\t\t: 3000.000\nphysical id\t: 0\ncore id\t\t: 0\n" +
		"cpu cores\t: 1\n\n",
	"proc/loadavg": "0.00 0.00 0.00 1/1 1\n",
	"proc/meminfo": fmt.Sprintf("MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\nBuffers: 0 kB\nCached: 0 kB\n"+
		"SwapTotal: 0 kB\nSwapFree: 0 kB\n", abi.RAMBytes>>10, abi.RAMBytes>>11),
	"proc/filesystems": "\text4\n",
	"proc/diskstats":   "8 0 sda" + strings.Repeat(" 0", 17) + "\n",
	"proc/vmstat":      "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\n",
	"proc/net/dev":     "Inter-| Receive | Transmit\n face |\neth0:" + strings.Repeat(" 0", 16) + "\n",
	"proc/mounts":      "/dev/sda / ext4 rw 0 0\n",
	"proc/stat":        "cpu  100 0 100 1000 0 0 0 0 0 0\ncpu0 100 0 100 1000 0 0 0 0 0 0\nbtime 0\n",
	"proc/uptime":      fmt.Sprintf("%d.00 0.00\n", abi.UptimeSeconds),
	"proc/version":     "Linux version " + abi.KernelRelease + "\n",

	"proc/self/cgroup": "0::/\n",
	"proc/self/io":     "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n",
	"proc/self/limits": "Limit  Soft Limit  Hard Limit  Units\nMax address space  unlimited  unlimited  bytes\n" +
		fmt.Sprintf("Max open files  %d  %[1]d  files\n", abi.OpenFilesMax),
	"proc/self/mountinfo": "1 1 8:0 / / rw - ext4 /dev/sda rw\n",
	"proc/self/stat": fmt.Sprint("1 (program) R 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 0 1073741824 ", pagesIn(64<<20)) +
		strings.Repeat(" 0", 28) + "\n",
	"proc/self/statm":  fmt.Sprintf("%d %d 0 0 0 %[2]d 0\n", pagesIn(1<<30), pagesIn(64<<20)),
	"proc/self/status": "Name:\tprogram\nState:\tR (running)\nVmSize:\t1048576 kB\nVmRSS:\t65536 kB\nThreads:\t1\n",

	"sys/devices/system/cpu/online": "0\n",
}

func pagesIn(bytes int) int { return bytes / os.Getpagesize() }

func writeSystemFiles(dir string) error {
	for _, name := range slices.Sorted(maps.Keys(systemFiles)) {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(systemFiles[name]), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// makeDirs creates the host's home and temporary directories, unless they exist.
func (h *Host) makeDirs() error {
	names := []string{filepath.Base(homeDir)}
	for _, dir := range abi.TempDirs {
		names = append(names, dir.Name)
	}
	for _, name := range names {
		if err := os.MkdirAll(filepath.Join(filepath.Dir(h.dir), name), 0o755); err != nil {
			return err
		}
	}
	return nil
}

// disableAddressRandomization makes mmap return the same addresses in every run of a node. Allocators such as SQLite's
// use them as keys of maps. If a container forbids it, only such programs are affected.
func disableAddressRandomization() {
	const noRandomize = 0x40000 // ADDR_NO_RANDOMIZE, which children inherit
	_, _, _ = syscall.RawSyscall(syscall.SYS_PERSONALITY, noRandomize, 0, 0)
}
