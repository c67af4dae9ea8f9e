package table

import (
	"cmp"
	"slices"

	"senkei/history"
	"senkei/history/instant"
)

// This file checks tables that have a timestamp and a duration instead of a start and an end. Such a table can be
// ambiguous in two ways. The timestamps may use a different unit from the durations, and they may be either start times
// or end times.
//
// The checks assume that each client runs one operation at a time. An interpretation is therefore suspect if it makes a
// client's operations overlap.

// timedRow is the timestamp and the duration of one client operation.
type timedRow struct {
	client       string
	at, duration instant.Time
}

// checkTimestamps checks a table that has a timestamp and a duration for each operation. It returns an error
// if the unit of the timestamps is unclear, or if they seem to be end times. For a table without durations,
// it returns nil.
func (s *sample) checkTimestamps(t *table, comma bool) error {
	if !t.clock.hasDurations {
		return nil
	}
	rows := s.timedRows(t.layout, comma)
	times, durations := *t.clock.start, *t.clock.end // copies, so that the clock stays as it is
	for _, r := range rows {
		times.See(r.at)
		durations.See(r.duration)
	}
	return cmp.Or(s.checkTimestampUnit(t, rows, times, durations), s.checkTimestampMeaning(t, rows, times, durations))
}

// checkTimestampUnit returns an error if the unit of numeric timestamps cannot be determined.
//
// A wrong unit would distort the history. If milliseconds were read as nanoseconds, the operations would seem
// to start almost together while keeping their durations, so they would all overlap.
func (s *sample) checkTimestampUnit(t *table, rows []timedRow, times, durations instant.Scale) error {
	l := t.layout
	if t.clock.start.Unit != instant.Detect || !s.some(l.column[roleStart], isNumber) {
		return nil
	}
	unit := instant.Second
	if times.Plain() {
		unit = instant.Nanosecond
	}
	if times.Dated() || unit == durations.Unit {
		return nil
	}
	// The table gives no unit for its timestamps, so we have guessed one: nanoseconds for integers, and seconds
	// for fractions. We test the guess on pairs of consecutive operations of one client. With the right unit,
	// no pair should overlap.
	count := func(unit instant.Unit) (pairs, at int) {
		return countOverlaps(rows, instant.Scale{Unit: unit}, durations, l.startHoldsEnd)
	}
	pairs, overlapping := count(unit)
	isClear := pairs > 0 && overlapping == 0
	if unit == instant.Second {
		// The timestamps have fractions, so we guessed that they are in seconds. But they might instead have
		// the same unit as the durations. A client runs one operation at a time, so the more of its operations
		// overlap, the worse a unit fits. Accept seconds only if they are clearly better: the other unit makes
		// all pairs overlap, and seconds make at most half of them overlap.
		_, others := count(cmp.Or(durations.Unit, instant.Millisecond))
		isClear = pairs > 0 && others == pairs && 2*overlapping <= pairs
	}
	if isClear {
		return nil
	}
	if unit == instant.Second && slices.ContainsFunc(rows, isSpreadsheetDay) {
		return history.NewLineError(0, "the column %s may count days, as spreadsheets do; "+
			"format it as yyyy-mm-dd hh:mm:ss.000, or pass --time-unit s if it counts seconds", l.names[roleStart])
	}
	return unknownUnitError(l.names[roleStart])
}

// isSpreadsheetDay reports whether the timestamp of r may be a spreadsheet's date in the years 2000 to 2099.
// Spreadsheets store a date as the number of days since 1900.
func isSpreadsheetDay(r timedRow) bool {
	at, err := (&instant.Scale{Unit: instant.Second}).At(r.at)
	return err == nil && at >= 36526*int64(instant.Second) && at < 73051*int64(instant.Second)
}

// unknownUnitError returns the error for a numeric column of unknown unit.
func unknownUnitError(column string) error {
	return history.NewLineError(0, "the unit of the column %[1]s is unknown; "+
		"name it %[1]s_ms or %[1]s_s, or pass --time-unit", column)
}

// checkTimestampMeaning returns an error if the timestamps appear to be end times, as when a program logs each
// operation on completion. If the evidence is inconclusive, it adds a note.
func (s *sample) checkTimestampMeaning(t *table, rows []timedRow, times, durations instant.Scale) error {
	l := t.layout
	name := l.names[roleStart]
	isJMeter := name == "timeStamp"
	if l.startHoldsEnd || isJMeter || s.isUserAssigned(roleStart) {
		return nil
	}
	if !slices.Contains(commonNames[roleTime], s.canonicalName(l.column[roleStart])) {
		return nil // the name says that these are start times
	}
	_, overlapsAsStarts := countOverlaps(rows, times, durations, false)
	_, overlapsAsEnds := countOverlaps(rows, times, durations, true)
	if overlapsAsStarts > overlapsAsEnds {
		return history.NewLineError(0, "the column %[1]s may tell when operations ended, "+
			"because clients would do several things at once if it told when they began; "+
			"pass --columns end=%[1]s if it does, or --columns start=%[1]s", name)
	}
	if overlapsAsStarts == overlapsAsEnds {
		t.assembler.Note("The column %[1]s counts as when operations began. "+
			"If it tells when they ended, pass --columns end=%[1]s.", name)
	}
	return nil
}

// timedRows returns the sample rows that have a valid timestamp and duration.
func (s *sample) timedRows(l *layout, comma bool) (all []timedRow) {
	for _, row := range s.rows {
		at, timeErr := parseTime([]byte(l.cell(row, roleStart)), comma)
		length, durationErr := parseTime([]byte(l.cell(row, roleDuration)), comma)
		if timeErr == nil && durationErr == nil {
			all = append(all, timedRow{client: l.cell(row, roleClient), at: at, duration: length})
		}
	}
	return all
}

// countOverlaps measures how well the given units for times and durations fit a table. A client runs one
// operation at a time, so with the right units, its consecutive operations should not overlap. countOverlaps
// returns the number of consecutive pairs, and how many of those overlap. It skips rows without a client.
//
// Set atEnd if each row's timestamp is the end of its operation, rather than the start.
func countOverlaps(rows []timedRow, times, durations instant.Scale, atEnd bool) (pairs, overlapping int) {
	type span struct{ from, to int64 }
	spans := map[string][]span{}
	for _, r := range rows {
		at, timeErr := times.At(r.at)
		length, durationErr := durations.At(r.duration)
		if r.client == "" || timeErr != nil || durationErr != nil {
			continue
		}
		if atEnd {
			at -= length
		}
		spans[r.client] = append(spans[r.client], span{at, at + length})
	}
	for _, of := range spans {
		slices.SortFunc(of, func(a, b span) int { return cmp.Compare(a.from, b.from) })
		for i := range of[1:] {
			pairs++
			if of[i+1].from < of[i].to {
				overlapping++
			}
		}
	}
	return pairs, overlapping
}
