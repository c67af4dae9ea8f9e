package workloads

import (
	"fmt"
	"strings"
)

// All returns the built-in workloads. The first is the default. To add a workload, list it here.
func All() []Workload {
	return []Workload{
		Register(), VersionedRegister(), Watch(), Set(), Counter(), Queue(), Log(), ListAppend(),
		Append(), Lock(), FencedLock(), Lease(), Bank(), UniqueIDs(), Session(),
		TxnAppend(), TxnRegister(), WriteSkew(), LongFork(), Delete(), LastingWatch(),
	}
}

// Named returns the built-in workload with this name. The error lists the valid names.
func Named(name string) (Workload, error) {
	var names []string
	for _, w := range All() {
		if w.Name == name {
			return w, nil
		}
		names = append(names, w.Name)
	}
	return Workload{}, fmt.Errorf("unknown workload %q; choose one of %s", name, strings.Join(names, ", "))
}
