package declared

import (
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
	s := SystemOf(sys)
	if s == nil {
		return Origin{}
	}
	return Origin{Description: s.d, Options: s.o, Source: s.d.Source(), Set: s.d.Overrides()}
}

// SystemOf returns the [System] behind a result of [New], or nil for any other system.
func SystemOf(sys cluster.System) *System {
	if l, ok := sys.(leaderSystem); ok {
		return l.System
	}
	s, _ := sys.(*System)
	return s
}
