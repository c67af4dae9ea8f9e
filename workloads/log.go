package workloads

import (
	"maps"
	"math/rand/v2"
	"strconv"

	"senkei/checker/specs"
	"senkei/history"
)

// Log returns a workload, modeled on Jepsen's Kafka test, in which clients append entries to logs
// and poll from an offset. An append returns its offset. No entry is appended twice in a run. A poll may return
// only a page of the log, so the final phase polls on until it has covered every entry that a client was told of.
func Log() Workload {
	return Workload{
		Name:      "log",
		Summary:   "appends that return an offset and polls from one, judged as a linearizable log",
		Object:    history.OnLog,
		Functions: []history.Func{history.Append, history.Poll},
		Property:  specs.Log.Property,
		Phases:    logPhases,
	}
}

func logPhases(o Options) Phases {
	last := int64(0)
	k := newKeyed(o, func() keyGenerator { return &log{options: o, last: &last} })
	ends := &logEnds{Generator: k, appends: map[string]int64{}, lengths: map[string]int64{}}
	firstPage := history.Input{F: history.Poll, Value: "0"}

	return Phases{
		Main:  Timed(ends, o),
		Final: func() Generator { return finalRequests(k.keys(), firstPage, untilLength(ends.lengths, o.OpsPerKey)) },
		FinalAfter: func(issued []history.Input) Generator {
			// The answers to these requests are not known, so each append may have added an entry.
			lengths := maps.Clone(ends.lengths)
			for _, in := range issued {
				if in.F == history.Append {
					lengths[in.Key]++
				}
			}
			return finalRequests(keysOf(issued), firstPage, untilLength(lengths, max(o.OpsPerKey, len(issued))))
		},
		Retired: k.isRetired,
	}
}

// logEnds wraps the main phase, and learns from its answers how far the final phase must read each log.
type logEnds struct {
	Generator
	appends map[string]int64 // requests so far, by key
	lengths map[string]int64 // no client was told of an entry at this offset or beyond
}

func (e *logEnds) Next(v View) Next {
	next := e.Generator.Next(v)
	if next.Status == Ready && next.Input.F == history.Append {
		e.appends[next.Input.Key]++
	}
	return next
}

func (e *logEnds) Done(op history.Op) {
	e.Generator.Done(op)
	if op.Outcome != history.OK {
		return
	}

	length := e.appends[op.In.Key] // the bound for an append that returns no offset
	if op.In.F == history.Poll {
		length = pageEnd(op)
	} else if offset, err := strconv.ParseInt(string(op.Out.Value), 10, 64); err == nil {
		length = offset + 1
	}
	e.lengths[op.In.Key] = max(e.lengths[op.In.Key], length)
}

// untilLength polls on, page by page, until a page is empty or reaches the log's given length.
func untilLength(lengths map[string]int64, requests int) continuation {
	return func(poll history.Op, pages int) (history.Input, bool) {
		end := pageEnd(poll)
		next := history.Input{F: history.Poll, Key: poll.In.Key, Value: history.Int(end)}
		return next, 0 < end && end < lengths[poll.In.Key] && pages < partsMax(requests)
	}
}

// pageEnd returns the offset after the last entry that a poll returned, or 0 if it returned none.
func pageEnd(poll history.Op) (end int64) {
	offset, _ := strconv.ParseInt(string(poll.In.Value), 10, 64)
	for range poll.Out.Value.Elements() {
		offset++
		end = offset
	}
	return end
}

// log generates the operations on one log.
type log struct {
	options   Options
	last      *int64 // last entry generated, shared by all logs
	maxOffset int64  // highest offset that an append returned
}

// recentOffsets is the number of offsets at the end of the log that count as recent. Three polls in four start
// at one of these offsets, and the others start anywhere in the log.
const recentOffsets = 4

func (l *log) next(rng *rand.Rand, _ Client, readShare readFraction) history.Input {
	if !readShare.drawRead(rng) {
		*l.last++
		return history.Input{F: history.Append, Value: l.options.value(*l.last)}
	}
	from := max(0, l.maxOffset-rng.Int64N(recentOffsets))
	if rng.IntN(4) == 0 {
		from = rng.Int64N(l.maxOffset + 1)
	}
	return history.Input{F: history.Poll, Value: history.Int(from)}
}

func (l *log) done(op history.Op) {
	if op.In.F != history.Append || op.Outcome != history.OK {
		return
	}
	if offset, err := strconv.ParseInt(string(op.Out.Value), 10, 64); err == nil {
		l.maxOffset = max(l.maxOffset, offset)
	}
}
