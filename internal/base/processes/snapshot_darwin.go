package processes

import "golang.org/x/sys/unix"

// snapshot lists the living processes with one system call.
func snapshot() ([]entry, error) {
	all, err := unix.SysctlKinfoProcSlice("kern.proc.all")
	var entries []entry
	for i := range all {
		p := &all[i].Proc
		if p.P_pid > 0 && p.P_stat != zombie {
			began := p.P_starttime.Sec*1000 + int64(p.P_starttime.Usec)/1000 // in milliseconds, to match find
			entries = append(entries, entry{Process{int(p.P_pid), uint64(began)}, int(all[i].Eproc.Ppid)})
		}
	}
	return entries, err
}
