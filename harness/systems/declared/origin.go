package declared

import (
	"maps"
	"slices"

	"senkei/harness/cluster"
)

// Origin says how a system was made, so that another process can make it again.
type Origin struct {
	Description *Description
	Options     Options
	// Source is the path of the description's file, or the name of a built-in description. It is empty if the
	// description was read from memory.
	Source string
	Set    []string // the variables that were overridden, as NAME=VALUE
}

// OriginOf returns the origin of a result of [New]. For any other system, it returns the zero value.
func OriginOf(sys cluster.System) Origin {
	if l, ok := sys.(leaderSystem); ok {
		sys = l.System
	}
	s, ok := sys.(*System)
	if !ok {
		return Origin{}
	}
	origin := Origin{Description: s.d, Options: s.o, Source: s.d.source}
	for _, name := range slices.Sorted(maps.Keys(s.d.overrides)) {
		origin.Set = append(origin.Set, name+"="+s.d.overrides[name])
	}
	return origin
}
