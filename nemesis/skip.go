package nemesis

import (
	"errors"
	"slices"
	"strings"
)

// Skip lists kinds of fault and scenes that a drawn schedule must not have. A scene is also
// left out if it has such a fault. A crash point counts as a crash, and as a kill or a power cut.
type Skip []string

// ErrSkipped is the reason why a fault or a scene that a [Skip] covers is not played.
var ErrSkipped = errors.New("it is left out by --skip")

// WithoutRestart ends the name of a scene that plays a crash point in the running store.
const WithoutRestart = ", without a restart"

// Covers reports whether f is left out.
func (s Skip) Covers(f Fault) bool {
	if crash, ok := f.(Crash); ok {
		if s.Covers(crash.Halt()) || crash.Down > 0 && s.Covers(Kill{}) {
			return true
		}
	}
	return slices.Contains(s, f.Kind())
}

// CoversKind reports whether every fault of kind k is left out.
func (s Skip) CoversKind(k Kind) bool {
	_, isCrash := k.zero.(Crash)
	return slices.Contains(s, k.Name()) || isCrash && s.Covers(Kill{}) && s.Covers(Power{})
}

// CoversScene reports whether the scene with this name is left out by name. The name of a crash point also covers the
// same crash point without a restart.
func (s Skip) CoversScene(name string) bool {
	return slices.Contains(s, name) || slices.Contains(s, strings.TrimSuffix(name, WithoutRestart))
}

// Adapt returns a crash point that stops its targets in a way that is not left out, if there is one.
func (s Skip) Adapt(f Crash) Crash {
	if s.Covers(Terminate{}) || s.Covers(Kill{}) {
		f.Terminate = false
	}
	switch {
	case s.Covers(Kill{}):
		f.Power = true
		f.Down = 0
	case s.Covers(Power{}):
		f.Power = false
	}
	return f
}
