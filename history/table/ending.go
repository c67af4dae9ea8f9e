package table

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"senkei/history"
)

// An operation's outcome stands in a status column, in error columns, or in the result column.

// statusOf reads how an operation ended. HTTP's codes from 200 say that it worked, 404 that there was
// nothing of that name, and others nothing about its effect.
func (l *layout) statusOf(c *cell) (word, error) {
	text := c.text
	if c.says != mute || c.isNull() || c.isEmpty() {
		return c.says, nil
	}
	code, err := strconv.Atoi(text)
	switch isFlag := isFlag(spoken(l.names[status])); {
	case isFlag && truths[text] != mute: // t and f, as PostgreSQL writes them
		return truths[text], nil
	case err == nil && (code == 1 && isFlag || code >= 200 && code < 300):
		return fine, nil
	case err == nil && code == 404:
		return absent, nil
	case err == nil && (code == 0 && isFlag || code >= 400 && code < 600), wentWrong.MatchString(text):
		return doubt, nil
	}
	return mute, fmt.Errorf("the outcome %q is unclear; write ok, fail (it had no effect) or info (unknown)", clip(text))
}

// isFlag reports whether people call a column so that holds 1, or how much was changed, where an operation worked,
// and 0 where it did not.
func isFlag(name string) bool {
	return history.NamesEffect(name) || name == "acked" || name == "acknowledged" || name == "exists"
}

// httpCode matches the codes that HTTP servers answer with.
var httpCode = regexp.MustCompile(`^(?:20[0-8]|30[0-8]|40\d|41\d|42[1-9]|431|451|50\d|51[01])$`)

// noError matches what stands in a column of errors where there was none, and the level of a log.
var noError = regexp.MustCompile(`^(?:[-0.]*|no[ _-]?errors?|""|\[\]|\{\}|info|debug)$`)

// errorOf reads what a column of errors holds, which is not blank. It may be the level of a log, or say that
// the operation worked.
func (l *layout) errorOf(text string) word {
	said := plain(text)
	truth, worked := truths[said], isFlag(spoken(l.names[failure]))
	switch {
	case truth == fine && !worked, (truth == doubt || said == "0") && worked: // there was one
		return doubt
	case truth != mute, worked && isNumber(said):
		return mute
	}
	switch says := endings[said]; {
	case noError.MatchString(said), says == fine:
		return mute
	case says == absent:
		return absent
	}
	return doubt
}

// fail applies a cell of an error column to its row. An operation that succeeded but has an error
// gets an unknown outcome, except in the tables that Encode writes.
func (l *layout) fail(text string, to *row) {
	says := l.errorOf(text)
	if says == mute {
		return
	}
	to.more.failure = cmp.Or(to.more.failure, text)
	if to.status == mute {
		to.status = says
	} else if to.status == fine && !l.positioned() {
		to.status = doubt
	}
}

// worked reports whether the operation of a row counts as acknowledged, or the event as the end of
// one that does.
func (l *layout) worked(row []string) bool {
	cell := func(column int) string {
		if column < 0 || column >= len(row) {
			return ""
		}
		return row[column]
	}
	if l.events() {
		return events[plain(cell(l.at[event]))] == "ok" && !l.isError(cell(l.at[status]))
	}
	ends := cell(max(l.at[end], l.at[duration]))
	if isNothing(ends) || endless.MatchString(ends) || l.isError(cell(l.at[status])) || !l.has(status) && l.isError(cell(l.at[result])) {
		return false
	}
	return !slices.ContainsFunc(append([]int{l.at[failure]}, l.failures...), func(column int) bool {
		return !isNothing(cell(column)) && l.errorOf(cell(column)) != mute
	})
}

// endingOf reads a cell that tells how an operation ended.
func (l *layout) endingOf(text string) (word, error) {
	return l.statusOf(&cell{text: text, value: history.Value(text), says: endings[plain(text)]})
}

// isError reports whether a cell that tells how an operation ended says anything but that it worked.
func (l *layout) isError(text string) bool {
	says, err := l.endingOf(text)
	return err == nil && says != mute && says != fine
}

// isStatus reports whether a cell can stand in a column that tells how operations ended.
func isStatus(text string) bool {
	_, err := (&layout{}).endingOf(text)
	return err == nil && plain(text) != "info"
}

// confirmed returns the functions of which the column of the status, or else of results, says that
// some operations worked. A token says so of an acquire.
func (h *head) confirmed(l *layout) map[history.Func]bool {
	all, at := map[history.Func]bool{}, l.at[status]
	if at < 0 || !h.filled(at) {
		at = l.at[result]
	}
	for _, row := range h.rows {
		if at < 0 || !l.has(function) || max(at, l.at[function]) >= len(row) {
			continue
		}
		f := h.function(row[l.at[function]])
		if says, _ := l.endingOf(row[at]); says == fine || f == history.Acquire && says == mute && !isNothing(row[at]) {
			all[f] = true
		}
	}
	return all
}

// observes reports whether a compare-and-set that was refused tells what it found. Where none does, a word for
// nothing there only fills the column.
func (h *head) observes(l *layout) bool {
	if !l.has(function) || !l.has(status) || !l.has(result) {
		return false
	}
	return slices.ContainsFunc(h.rows, func(row []string) bool {
		if max(l.at[function], l.at[status], l.at[result]) >= len(row) || h.function(row[l.at[function]]) != history.CAS {
			return false
		}
		how, _ := l.endingOf(row[l.at[status]])
		found := row[l.at[result]]
		return (how == refused || how == absent) && !isNothing(found) && found != `""` && endings[plain(found)] == mute && !wentWrong.MatchString(found)
	})
}

// resolve decides what "not found" means for an operation: a read found nothing, a delete
// succeeded, and a write had no effect.
func (o *operation) resolve() {
	if o.how != absent {
		return
	}
	o.told, o.vague = "", false
	switch o.f {
	case history.Read, history.Dequeue, history.Pop:
		o.how, o.told = fine, "null"
	case history.Delete:
		o.how = fine
	case history.Write, history.CAS, history.Append, history.Add, history.Enqueue, history.Push, history.Transfer:
		o.how = refused
	default:
		o.how = doubt
	}
}
