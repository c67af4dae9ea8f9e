// Package diskloss describes the data that power cuts took from the nodes' disks.
//
// The JSON names are stored with a run, and must not change (see docs/compatibility.md).
package diskloss

import (
	"fmt"
	"time"

	"senkei/history"
)

// Cut is one node's loss of power, by a power fault or at a crash point.
type Cut struct {
	At   time.Duration  `json:"time"` // on the run's clock, just after the node died
	Node history.NodeID `json:"node"`
	// Point is the crash point that the node had reached, if any, as in "before syncing log".
	Point   string `json:"point,omitempty"`
	Losses  []Loss `json:"losses,omitempty"`  // at most MaxLosses; empty if the cut took nothing
	Omitted int    `json:"omitted,omitempty"` // the number of further losses
}

// MaxLosses is the number of losses that a [Cut] lists.
const MaxLosses = 64

// Kind is the kind of change that a power cut undid.
type Kind string

const (
	Data     Kind = "data"     // writes to a file, or a change of its size
	Creation Kind = "creation" // the file is gone
	Rename   Kind = "rename"   // the file has its old name again
	Removal  Kind = "removal"  // the file is back
)

// Loss is one difference between a disk as the program last saw it, and as the power cut left it.
type Loss struct {
	Kind Kind `json:"kind"`
	// Path is the name by which the program last knew the file, relative to its data directory.
	Path string `json:"path"`
	// OldPath is the name that is back after a Rename. For a Creation, it is the file's first name, if that differs.
	OldPath string `json:"old_path,omitempty"`
	// Bytes counts the lost bytes for Data, and is the file's size otherwise.
	Bytes int64 `json:"bytes"`
	// For Data, Offset is that of the first lost byte. Size and SizeLeft are the file's size before and after the cut.
	Offset   int64 `json:"offset,omitempty"`
	Size     int64 `json:"size,omitempty"`
	SizeLeft int64 `json:"size_left,omitempty"`
	Dir      bool  `json:"directory,omitempty"`
	// Reverted is set for a Creation or a Rename if Path now names the file that had been replaced.
	Reverted bool `json:"reverted,omitempty"`
	// NeverSynced is set if the program created the file, and never began to sync it or the whole disk.
	NeverSynced bool `json:"never_synced,omitempty"`
	// Blank is set if the file held nothing but zeros before the cut, as reserved space does.
	Blank bool `json:"blank,omitempty"`

	// At most one of these two is set, and only if the journals of ext4 and XFS prevent the state that the cut left.
	// CommittedBy names a file whose later sync would have committed the lost change. OvertakenBy names a file whose
	// later change survived, without a sync.
	CommittedBy string `json:"committed_by,omitempty"`
	OvertakenBy string `json:"overtaken_by,omitempty"`
	// Partly is set beside one of them if a journal could still lose the file's newest version, or its data.
	Partly bool `json:"partly,omitempty"`
}

// TookNoData reports whether the loss is only that of an empty file, or of space that was never written.
func (l Loss) TookNoData() bool {
	isEmpty := l.Blank || l.Bytes == 0
	switch l.Kind {
	case Creation:
		return isEmpty && !l.Dir && !l.Reverted
	case Data:
		return isEmpty && l.Size > l.SizeLeft // otherwise the cut may have brought old data back
	default:
		return false
	}
}

// String returns a phrase that can follow "n2 lost", such as "4 KiB of `state.json`, which it never synced".
func (l Loss) String() string {
	var text string
	switch {
	case l.Kind == Removal:
		return fmt.Sprintf("the removal of `%s`", l.Path)
	case l.Kind == Rename:
		return fmt.Sprintf("the rename of `%s` to `%s`, whose directory it had not synced since", l.OldPath, l.Path)
	case l.Dir:
		return fmt.Sprintf("the new directory `%s`", l.Path)
	case l.Kind == Creation && l.Reverted:
		text = fmt.Sprintf("the new version of `%s` (%s)", l.Path, Size(l.Bytes))
	case l.Kind == Creation && l.Bytes == 0:
		text = fmt.Sprintf("the empty file `%s`", l.Path)
	case l.Kind == Creation && l.Blank:
		text = fmt.Sprintf("the blank file `%s` (%s of zeros)", l.Path, Size(l.Bytes))
	case l.Kind == Creation:
		text = fmt.Sprintf("the whole of `%s` (%s)", l.Path, Size(l.Bytes))
	case l.Bytes == 0:
		text = fmt.Sprintf("the resizing of `%s` from %s to %s", l.Path, Size(l.SizeLeft), Size(l.Size))
	default:
		text = fmt.Sprintf("%s of `%s`", Size(l.Bytes), l.Path)
	}
	if l.NeverSynced {
		return text + ", which it never synced"
	}
	return text + ", not yet synced"
}

// Size formats a number of bytes, as in "12 bytes" or "4.5 KiB".
func Size(bytes int64) string {
	if bytes == 1 {
		return "1 byte"
	}
	size := float64(bytes)
	for _, unit := range []string{"bytes", "KiB", "MiB"} {
		if size < 999.5 {
			return fmt.Sprintf("%.3g %s", size, unit)
		}
		size /= 1024
	}
	return fmt.Sprintf("%.1f GiB", size)
}
