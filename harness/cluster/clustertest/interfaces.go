package clustertest

import (
	"slices"

	"senkei/harness/cluster"
)

// interfaces maps each optional interface of a cluster to the capabilities that it provides. The suite uses
// the table to check that a cluster implements what its runtime offers. Add each new capability here.
var interfaces = []struct {
	has func(cluster.Cluster) bool
	of  []cluster.Capability
}{
	{implements[cluster.Killer], []cluster.Capability{cluster.CanKill}},
	{implements[cluster.Pauser], []cluster.Capability{cluster.CanPause}},
	{implements[cluster.Network], []cluster.Capability{cluster.CanCutLinks}},
	{implements[cluster.MessageFilter], []cluster.Capability{cluster.CanCutKinds}},
	{implements[cluster.Shaper], []cluster.Capability{
		cluster.CanDelay, cluster.CanLose, cluster.CanDuplicate, cluster.CanReorder, cluster.CanCorrupt,
		cluster.CanLimit,
		cluster.CanFlap, cluster.CanReset,
	}},
	{implements[cluster.ClientNetwork], []cluster.Capability{cluster.CanCutClients}},
	{implements[cluster.Members], []cluster.Capability{cluster.CanChangeMembers}},
	{implements[cluster.Leadership], []cluster.Capability{cluster.CanTransfer}},
	{implements[cluster.Replacer], []cluster.Capability{cluster.CanReplace}},
	{implements[cluster.PowerCutter], []cluster.Capability{cluster.CanCutPower}},
	{implements[cluster.Clocks], []cluster.Capability{cluster.CanSetClocks}},
	{implements[cluster.ClockReader], []cluster.Capability{cluster.CanReadClocks}},
	{implements[cluster.Terminator], []cluster.Capability{cluster.CanTerminate}},
	{implements[cluster.Limiter], []cluster.Capability{cluster.CanSlow, cluster.CanLimitMemory}},
	{implements[cluster.Upgrader], []cluster.Capability{cluster.CanUpgrade}},
	{implements[cluster.AddressSwapper], []cluster.Capability{cluster.CanSwapAddresses}},
	{implements[cluster.Disks], []cluster.Capability{cluster.CanTroubleDisks}},
	{implements[cluster.DiskSwapper], []cluster.Capability{cluster.CanSwapDisks}},
	{implements[cluster.Crasher], []cluster.Capability{cluster.CanCrashAtCalls}},
	{implements[cluster.Staller], []cluster.Capability{cluster.CanStall}},
	{implements[cluster.Trapper], []cluster.Capability{cluster.CanTrap}},
	{implements[cluster.DiskTester], []cluster.Capability{cluster.CanTestDisks}},
	{implements[cluster.LinkTester], []cluster.Capability{cluster.CanTestLinks}},
	{implements[cluster.Inspector], []cluster.Capability{cluster.CanInspect}},
	{implements[cluster.Observer], []cluster.Capability{cluster.CanTellStatus}},
	{implements[cluster.FileReader], []cluster.Capability{cluster.CanReadFiles}},
	{implements[cluster.Logger], []cluster.Capability{cluster.CanCopyLogs}},
	{implements[cluster.LogWatcher], []cluster.Capability{cluster.CanWatchLogs}},
	{implements[cluster.Detacher], []cluster.Capability{cluster.CanDetach}},
	{implements[cluster.InvariantReporter], []cluster.Capability{cluster.CanTellInvariants}},
}

func implements[T any](c cluster.Cluster) bool {
	_, err := cluster.As[T](c)
	return err == nil
}

// Has reports whether c implements the interface that provides the capability.
func Has(c cluster.Cluster, can cluster.Capability) bool {
	for _, i := range interfaces {
		if slices.Contains(i.of, can) {
			return i.has(c)
		}
	}
	return false
}
