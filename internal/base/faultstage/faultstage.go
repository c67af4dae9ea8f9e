// Package faultstage names the stages of a fault in a run that is going on. The terminal learns them from the run itself,
// and the web server from its files. Both show them in the words of this package.
package faultstage

// Stage is how far a fault has come.
type Stage uint8

const (
	Injecting Stage = iota // it has begun, but is not yet confirmed
	InForce
	Healing // it should have ended, but is not known to be healed
)

// Describe returns the text of a fault, such as "kill n1", as a live display shows it in the stage s.
func (s Stage) Describe(fault string) string {
	switch s {
	case Injecting:
		return fault + " (under way)"
	case Healing:
		return "healing " + fault
	default:
		return fault
	}
}
