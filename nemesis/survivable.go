package nemesis

import "senkei/harness/cluster"

// Survivable reports whether every correct store must survive f. If so, no node may crash, and once f is healed, every
// node must start and the store must accept writes. This is the one list for verdicts, hunts and the profile "mixed".
//
// A store must survive faults of processes, power, network and membership, and a slow disk. But it may rely on
// its clocks and on intact packets, and may stop if its disk fails or its memory runs out.
func Survivable(f Fault) bool {
	switch f := f.(type) {
	case Clock, Memory, Corrupt:
		return false
	case Traffic:
		return f.Corrupt == 0
	case Disk:
		return f.Trouble == cluster.DiskSlow || f.Trouble == cluster.DiskStalled
	default:
		return true
	}
}
