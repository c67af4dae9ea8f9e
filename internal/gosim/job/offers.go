package job

import (
	"errors"
	"fmt"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
)

// Offers returns the capabilities that the driver's cluster has for sys. The disks argument says whether the nodes get
// fault-injecting disks.
func Offers(sys cluster.System, disks bool) cluster.Offers {
	o := live.Offers(sys, false)
	for _, can := range []cluster.Capability{
		cluster.CanStall, cluster.CanSetClocks, cluster.CanReadClocks, cluster.CanCutClients, cluster.CanReadFiles,
		cluster.CanTrap,
	} {
		o[can] = nil
	}
	for _, can := range live.DiskCapabilities {
		if disks {
			o[can] = nil
		}
	}
	for _, can := range []cluster.Capability{cluster.CanLose, cluster.CanDuplicate, cluster.CanReorder, cluster.CanCorrupt} {
		o[can] = fmt.Errorf("%s: simulated connections carry streams, so single packets cannot be changed", can)
	}
	o[cluster.CanSlow] = errors.New("a simulated process takes no time to compute: use the fault stall")
	o[cluster.CanLimitMemory] = errors.New("memory is not simulated")
	o[cluster.CanSwapAddresses] = errors.New("only the nodes of a compose file can swap their addresses")
	o[cluster.CanUpgrade] = errors.New("a simulation builds only one version of each package")
	o[cluster.CanDetach] = errors.New("simulated nodes cannot be kept running")
	return o
}
