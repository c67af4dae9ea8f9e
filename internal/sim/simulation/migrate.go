package simulation

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// HasOtherRules reports whether p was recorded under rules that played it differently. Its failure may then be out of
// reach, so a pass confirms no fix.
//
// Version 1 did not coordinate a partition with a packet fault, or a cut of the clients with another kind of fault. Steps
// may wait for events, so any two are taken to overlap.
func (p Plan) HasOtherRules() bool {
	if p.Version == planVersion {
		return false
	}

	var cutsLinks, shapesLinks, cutsClients bool
	for _, step := range p.Faults {
		switch step.Fault.(type) {
		case nil:
		case nemesis.Partition, nemesis.Flap:
			cutsLinks = true
		case nemesis.Clients:
			cutsClients = true
		default:
			shapesLinks = shapesLinks || slices.Contains(step.Fault.Needs(), cluster.CanTestLinks)
		}
	}
	hasSeveralKinds := len(nemesis.Schedule(p.Faults).Kinds()) > 1
	return (cutsLinks && shapesLinks) || (cutsClients && hasSeveralKinds)
}
