package processes

import (
	"errors"
	"unsafe"

	"github.com/shirou/gopsutil/v4/process"
	win "golang.org/x/sys/windows"
)

// snapshot lists the living processes from a single Toolhelp snapshot. gopsutil would take a separate snapshot to find
// the parent of each process.
func snapshot() ([]entry, error) {
	handle, err := win.CreateToolhelp32Snapshot(win.TH32CS_SNAPPROCESS, 0)
	if err != nil {
		return nil, err
	}
	defer win.CloseHandle(handle)
	var entries []entry
	e := win.ProcessEntry32{Size: uint32(unsafe.Sizeof(win.ProcessEntry32{}))}
	for err = win.Process32First(handle, &e); err == nil; err = win.Process32Next(handle, &e) {
		p := process.Process{Pid: int32(e.ProcessID)}
		if began, err := p.CreateTime(); err == nil {
			entries = append(entries, entry{Process{int(e.ProcessID), uint64(began)}, int(e.ParentProcessID)})
		}
	}
	if !errors.Is(err, win.ERROR_NO_MORE_FILES) {
		return nil, err
	}
	return entries, nil
}
