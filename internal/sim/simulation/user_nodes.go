package simulation

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/sim"
	"senkei/nemesis"
)

// This file adapts plans to a Raft node that a user has written (Options.Node). By default, plans are made
// for Senkei's own node, the reference node.

const (
	userTick       = 20 * time.Millisecond
	userDelayMax   = 10 * time.Millisecond
	userJitterMax  = 5 * time.Millisecond
	userRetryAfter = time.Second
	userPauseMax   = 160 * time.Millisecond // caps the retry backoff; each retry to an external program costs real time
)

// ForOwn returns a copy of the profile that suits a user's own node implementation. nodes is the size of
// the cluster, or 0 to let the profile choose. The resulting plans differ from the original profile's in
// these ways:
//   - Network delays stay well below any usual timeout, because a user's node chooses its own timeouts.
//     Only faults cause longer delays.
//   - Faults and settings that only the reference node supports are left out.
//   - A client tries another node if one node refuses its request.
func (p Profile) ForOwn(nodes int) Profile {
	p.userNodes = &nodes
	return p
}

func (d *draft) adaptToUserNodes(nodes int) {
	if nodes > 0 {
		d.setNodeCount(nodes)
	}
	s := &d.Settings
	s.Tick = userTick
	s.Network.DelayMin = min(s.Network.DelayMin, userDelayMax)
	s.Network.DelayMax = min(s.Network.DelayMax, userDelayMax)
	s.Network.Jitter = min(s.Network.Jitter, userJitterMax)
	s.Client.Sessions = false
	s.Client.LeaseReads = false
	s.Client.SkipNumbers = false
	s.Client.RetryAfter = userRetryAfter
	s.Client.PauseMax = userPauseMax
	d.Interventions = nil
	d.kinds = slices.DeleteFunc(slices.Clone(d.kinds), func(name string) bool {
		kind, err := nemesis.Kinds().Choose(name)
		return err != nil || sim.OwnOffers(d.Changes).Lacks(kind[0].Needs()...) != nil ||
			kind[0].CheckNodeCount(len(d.Nodes)) != nil
	})
}

// faultsForUserNodes removes the faults that cannot be injected into a Raft node that a user has written, such
// as disk corruption. Membership changes are removed too, unless allowMemberChanges is true. The slice is
// modified in place.
func faultsForUserNodes(all Faults, allowMemberChanges bool) Faults {
	offers := sim.OwnOffers(allowMemberChanges)
	return slices.DeleteFunc(all, func(step nemesis.Step) bool {
		if step.Fault == nil {
			return false
		}
		disk, isDisk := step.Fault.(nemesis.Disk)
		corruptsDisk := isDisk && disk.Trouble == cluster.DiskRotten
		return corruptsDisk || offers.Lacks(step.Fault.Needs()...) != nil
	})
}
