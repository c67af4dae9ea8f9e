//go:build linux && !portable

package main

import (
	"debug/buildinfo"
	"path/filepath"
	"slices"

	"senkei/harness/systems/declared"
	"senkei/internal/base/gocmd"
	"senkei/internal/gosim/world"
	"senkei/nemesis"
)

// enableAssertions has the store's own assertions checked if its build has turned them on. It leaves them unchecked under
// a fault that the store need not survive, because stores assert that their disks work.
func enableAssertions(d *declared.Description, programs string, faults nemesis.Schedule) {
	if slices.ContainsFunc(faults, func(s nemesis.Step) bool { return s.Fault != nil && !nemesis.Survivable(s.Fault) }) {
		return
	}
	info, err := buildinfo.ReadFile(filepath.Join(programs, d.Programs()[0]))
	if err == nil && gocmd.HasAssertions(info) { // the node's start reports an error
		d.SetDefaultAssertionFile(world.AssertionFile)
	}
}
