package dockerapi

// These labels mark the containers, networks and volumes that a run creates. "senkei heal" finds the leftovers of
// earlier runs by their labels, so renaming a label would hide the leftovers of older versions of Senkei.
const (
	RunLabel   = "senkei.run"
	OwnerLabel = "senkei.owner"
)
