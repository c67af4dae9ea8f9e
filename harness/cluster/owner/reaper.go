package owner

import (
	"errors"
	"maps"
	"slices"
	"sync"
)

// A Reaper decides which runs to clean up. When it leaves a run alone, it records the reason; see
// [Reaper.Spared].
type Reaper struct {
	// Scope reports whether the Reaper should consider the named run at all. Runs outside the scope are never
	// cleaned up.
	Scope func(run string) bool
	// Over is true if the user has declared that the runs in Scope are over, for example by passing their names
	// to "senkei heal". Such a run is cleaned up even if we cannot tell whether its harness has exited.
	Over bool

	mu     sync.Mutex
	spared map[string]error
}

// Condemns reports whether a run should be cleaned up. owner identifies the process that started the run, in the
// form that Self returns.
//
// A run is cleaned up if that process has certainly exited. If we cannot tell, the run is cleaned up only if the
// user has declared it finished (j.Over). Runs that the j.Scope filter rejects are always left alone.
func (r *Reaper) Condemns(run, owner string) bool {
	if !r.Scope(run) || !isVisible(owner) {
		return false
	}
	why := Gone(owner)
	declaredOver := r.Over && !errors.Is(why, ErrRuns)
	if why == nil || declaredOver {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.spared == nil {
		r.spared = map[string]error{}
	}
	r.spared[run] = why
	return false
}

// Spared describes a run that was not cleaned up: its name, and the reason why it was left alone.
type Spared struct {
	Run string
	Why error
}

// Spared lists the runs that this Reaper has so far refused to clean up because their harness may still be
// running. The list is sorted by name.
func (r *Reaper) Spared() []Spared {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []Spared
	for _, run := range slices.Sorted(maps.Keys(r.spared)) {
		all = append(all, Spared{run, r.spared[run]})
	}
	return all
}
