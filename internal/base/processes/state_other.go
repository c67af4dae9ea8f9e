//go:build !darwin && (!linux || portable)

package processes

import "github.com/shirou/gopsutil/v4/process"

// state returns a process's state, or "" if the system reports none, as on Windows.
func state(p *process.Process) string {
	all, err := p.Status()
	if err != nil || len(all) == 0 {
		return ""
	}
	return all[0]
}
