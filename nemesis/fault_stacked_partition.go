package nemesis

import (
	"context"
	"slices"

	"senkei/harness/cluster"
)

// stackedPartition is a partition that shares links with the one that it replaces, or that replaces it. It cuts and
// mends only the other links.
//
// For example, n5 is isolated, and the new partition separates n1 and n2 from n3, n4 and n5. The new one cuts the links
// from n1 and n2 to n3 and n4. The old one then mends those from n5 to n3 and n4. So n5 never hears n1 or n2.
type stackedPartition struct {
	Partition
	unshared Partition // its Links may be empty
}

// stackPartition is [Stacked] for a partition.
func stackPartition(f Partition, others []Fault) Fault {
	links := f.cutLinks()
	if !slices.ContainsFunc(links, func(l cluster.Link) bool { return isCutBy(others, l) }) {
		return f
	}

	s := stackedPartition{Partition: f, unshared: Partition{Shape: Listed}}
	for _, link := range links {
		if !isCutBy(others, link) {
			s.unshared.Links = append(s.unshared.Links, Link(link))
		}
	}
	return s
}

func (s stackedPartition) Inject(ctx context.Context, c cluster.Cluster) error {
	if len(s.unshared.Links) == 0 {
		return nil
	}
	return s.unshared.Inject(ctx, c)
}

func (s stackedPartition) Heal(ctx context.Context, c cluster.Cluster) error {
	return s.unshared.Heal(ctx, c)
}

func (s stackedPartition) Probe(ctx context.Context, c cluster.Cluster, want Wanted) (string, error) {
	switch {
	case want == InForce:
		return s.Partition.Probe(ctx, c, want)
	case len(s.unshared.Links) == 0:
		return "", nil
	default:
		return s.unshared.Probe(ctx, c, want)
	}
}
