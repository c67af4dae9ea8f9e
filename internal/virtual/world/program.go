//go:build linux && !portable

package world

import (
	"debug/buildinfo"
	"errors"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"senkei/internal/virtual/abi"
)

// loadProgram prepares the executable at path to run in the world. It returns a descriptor of the abi.CallSites that its
// processes share, which stays open until [World.Close].
func (w *World) loadProgram(path string) (callSites int, err error) {
	if fd, loaded := w.callSites[path]; loaded {
		return fd, nil
	}
	if err := checkOverlay(path); err != nil {
		return -1, err
	}
	fd, err := newSharedMemory("call-sites", unsafe.Sizeof(abi.CallSites{}))
	if err != nil {
		return -1, err
	}
	w.callSites[path] = fd
	return fd, nil
}

// checkOverlay refuses a program that was built without the overlay. It would run for real, and reach real sockets.
func checkOverlay(path string) error {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return err
	}
	for _, setting := range info.Settings {
		if setting.Key == "-tags" && slices.Contains(strings.Split(setting.Value, ","), abi.BuildTag) {
			return nil
		}
	}
	return ErrNoOverlay
}

// newSharedMemory returns a descriptor of zeroed memory that several processes can map.
func newSharedMemory(name string, size uintptr) (fd int, err error) {
	fd, err = unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return -1, err
	}
	if err := unix.Ftruncate(fd, int64(size)); err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}
