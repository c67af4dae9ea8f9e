package live

import (
	"context"
	"maps"
	"slices"

	"senkei/harness/cluster"
)

// Maintain implements [cluster.Maintainer].
func (s *Shell) Maintain(ctx context.Context, requests ...cluster.MaintenanceRequest) error {
	sys, err := cluster.SystemAs[cluster.Maintainable](s.sys)
	if err != nil {
		return err
	}
	var nodes []cluster.Node
	for _, id := range slices.Sorted(maps.Keys(s.addrs)) {
		n, _ := s.node(id) // it has an address
		nodes = append(nodes, n)
	}
	return SideBySide(requests, func(r cluster.MaintenanceRequest) error { return sys.Maintain(ctx, r, nodes) })
}
