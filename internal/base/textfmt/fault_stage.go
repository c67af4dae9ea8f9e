package textfmt

// This file names the stages of a fault in a run that is going on. The terminal learns them from the run itself,
// and the web server from its files. Both show them in the words of this package.

// FaultStage is how far a fault has come.
type FaultStage uint8

const (
	FaultInjecting FaultStage = iota // it has begun, but is not yet confirmed
	FaultInForce
	FaultHealing // it should have ended, but is not known to be healed
)

// Describe returns the text of a fault, such as "kill n1", as a live display shows it in the stage s.
func (s FaultStage) Describe(fault string) string {
	switch s {
	case FaultInjecting:
		return fault + " (under way)"
	case FaultHealing:
		return "healing " + fault
	default:
		return fault
	}
}
