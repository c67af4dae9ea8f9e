package diskloss

import (
	"fmt"
	"path"
	"regexp"
	"slices"
)

// This file tells the losses that real file systems allow from those that only POSIX allows.

// textLog matches the usual names of logs for people.
var textLog = regexp.MustCompile(`^LOG(\.old.*)?$|^(server|debug|info|error|node|app|stdout|stderr)\.log$|\.(out|pid)$`)

// IsTextLog reports whether a file has the name of a log for people, which a store does not read.
func IsTextLog(file string) bool { return textLog.MatchString(path.Base(file)) }

// BreaksOrder reports whether the journals of ext4 and XFS prevent the state that the loss left.
func (l Loss) BreaksOrder() bool { return l.CommittedBy != "" || l.OvertakenBy != "" }

// BreaksOrder reports whether one of the cut's losses does.
func (c Cut) BreaksOrder() bool { return slices.ContainsFunc(c.Losses, Loss.BreaksOrder) }

// IsMinor reports whether the loss is unlikely to harm a store.
func (l Loss) IsMinor() bool {
	isEmptyFileBack := l.Kind == Removal && l.Bytes == 0 && !l.Dir
	return l.TookNoData() || isEmptyFileBack || IsTextLog(l.Path)
}

// DescribeOrder returns a phrase that can follow "ext4 and XFS", on how they prevent the loss. It returns "" if they
// do not.
func (l Loss) DescribeOrder() string {
	lost := fmt.Sprintf("the %s of `%s`", l.Kind, l.Path)
	switch {
	case l.Partly:
		lost = fmt.Sprintf("an earlier change of `%s`", l.Path)
	case l.Kind == Data:
		lost = fmt.Sprintf("the resizing of `%s`", l.Path)
	case l.Kind == Rename:
		lost = fmt.Sprintf("the rename to `%s`", l.Path)
	}

	switch {
	case l.CommittedBy != "":
		return fmt.Sprintf("would have saved %s with the later sync of `%s`", lost, l.CommittedBy)
	case l.OvertakenBy != "":
		return fmt.Sprintf("cannot lose %s and keep a later change of `%s`", lost, l.OvertakenBy)
	}
	return ""
}

// Class says whether the losses of some power cuts could explain a failure on ext4 or XFS.
type Class uint8

const (
	// Ordinary means that a journal allows one of the losses that are not minor.
	Ordinary Class = iota
	// Unordered means that there are such losses, and that a journal prevents them all.
	Unordered
	// Minor means that there are only minor losses, or none.
	Minor
)

// Classify returns the class of the cuts as a whole.
//
// Stores leave spare files and locks unsynced for good, so nearly every cut of theirs breaks a journal's order. Such
// a loss must not make a failure look harmless, and neither must any other while an ordinary loss could be the cause.
func Classify(cuts []Cut) Class {
	class := Minor
	for _, c := range cuts {
		if c.Omitted > 0 {
			return Ordinary
		}
		for _, l := range c.Losses {
			switch {
			case l.IsMinor():
			case l.BreaksOrder() && !l.Partly:
				class = Unordered
			default:
				return Ordinary
			}
		}
	}
	return class
}
