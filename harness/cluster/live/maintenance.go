package live

import (
	"context"
	"errors"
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

	lostAnswers, err := Gather(requests, func(r cluster.MaintenanceRequest) (lost, failure error) {
		err := sys.Maintain(ctx, r, nodes)
		if errors.Is(err, cluster.ErrUnanswered) {
			return err, nil
		}
		return nil, err
	})
	if err != nil || slices.Contains(lostAnswers, nil) {
		return err
	}
	return errors.Join(lostAnswers...)
}
