package hunt

import (
	"fmt"

	"senkei/harness/record"
	"senkei/harness/record/signature"
)

// phase says what the violations so far mean for the hunt.
//
//	searching ──► searchingOnJournal
//	    │                 │
//	    └────► found ◄────┘
//
// Invariant: with [Settings.KeepGoing], the phase stays searching. Known failures never change it.
type phase uint8

const (
	// searching means that no new violation has been found.
	searching phase = iota
	// searchingOnJournal means that each violation so far needs a power cut that ext4 and XFS prevent. The hunt has set
	// those aside, and goes on with their kind of disk, on which such a violation cannot hide another.
	searchingOnJournal
	// found means that a violation has ended the hunt. No run begins any more.
	found
)

func (p phase) String() string { return [...]string{"searching", "searching on a journal", "found"}[p] }

// noteViolation advances the phase after a run with a new violation. It reports whether the violation was set aside.
func (h *Hunt) noteViolation(failures signature.Failures) (isSetAside bool) {
	if h.KeepGoing || h.phase == found { // seeds that were under way are still counted
		return false
	}

	// A user who names a model of the disks wants the violations that it allows.
	mayChangeDisks := h.Setup.Disk == ""
	if mayChangeDisks && h.Known.New(failures).NeedBrokenOrder() {
		h.becomeSearchingOnJournal()
		return true
	}
	h.becomeFound()
	return false
}

// becomeSearchingOnJournal changes the disks of all further runs. It may be called again for a run that was under way.
func (h *Hunt) becomeSearchingOnJournal() {
	if h.phase == found {
		panic(illegalTransition("the hunt", h.phase, searchingOnJournal))
	}
	h.phase = searchingOnJournal
	h.disk = record.JournalDisk
	h.Progress("only POSIX allows that violation, so the hunt goes on with --disk journal")
}

func (h *Hunt) becomeFound() {
	if h.phase != searching && h.phase != searchingOnJournal {
		panic(illegalTransition("the hunt", h.phase, found))
	}
	h.phase = found
}

// illegalTransition returns the message with which the state machines of this package panic.
func illegalTransition(subject string, from, to any) string {
	return fmt.Sprintf("hunt: %s cannot go from %q to %q", subject, from, to)
}
