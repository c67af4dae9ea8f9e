package workloads

import (
	"math/rand/v2"
	"strconv"

	"senkei/checker/observed"
	"senkei/checker/specs"
	"senkei/history"
)

// Log returns a workload, modeled on Jepsen's Kafka test, in which clients append entries to logs
// and poll from an offset. An append returns its offset. No entry is appended twice in a run. A poll may return
// only a page of the log, so the final phase polls on until it has covered every entry that a client was told of.
func Log() Workload {
	return Workload{
		Name:      "log",
		Summary:   "appends that return an offset and polls from one, checked as a linearizable log",
		Object:    history.OnLog,
		Functions: []history.Func{history.Append, history.Poll},
		Property:  specs.Log.Property,
		Phases:    logPhases,
	}
}

func logPhases(o Options) Phases {
	last := int64(0)
	k := newKeyed(o, func() keyGenerator { return &log{options: o, last: &last} })
	ends := &logEnds{Generator: k, logs: map[string]logEnd{}}
	firstPage := history.Input{F: history.Poll, Value: "0"}

	return Phases{
		Main: Timed(ends, o),
		Final: func() Generator {
			return finalRequests(k.keys(), firstPage, untilLength(ends.lengths(k.keys()), o.OpsPerKey))
		},
		FinalAfter: func(issued []history.Input) Generator {
			// The answers to these requests are not known, so each append may have added an entry.
			lengths := ends.lengths(k.keys())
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
	logs map[string]logEnd
}

type logEnd struct {
	appends int64 // requests so far
	open    int   // requests of any kind without an answer
	told    int64 // no answer has shown an entry at this offset or beyond
}

func (e *logEnds) Next(v View) Next {
	next := e.Generator.Next(v)
	if next.Status != Ready {
		return next
	}

	end := e.logs[next.Input.Key]
	end.open++
	if next.Input.F == history.Append {
		end.appends++
	}
	e.logs[next.Input.Key] = end
	return next
}

func (e *logEnds) Done(op history.Op) {
	e.Generator.Done(op)

	end := e.logs[op.In.Key]
	end.open--
	switch offset, err := strconv.ParseInt(string(op.Out.Value), 10, 64); {
	case op.Outcome != history.OK:
	case op.In.F == history.Poll:
		end.told = max(end.told, observed.PageEnd(op))
	case err == nil:
		end.told = max(end.told, offset+1)
	default: // the store returns no offsets
		end.told = max(end.told, end.appends)
	}
	e.logs[op.In.Key] = end
}

// lengths returns how far to read each of the logs.
func (e *logEnds) lengths(keys []string) map[string]int64 {
	lengths := map[string]int64{}
	for _, key := range keys {
		end := e.logs[key]
		lengths[key] = end.told

		// The main phase does not hear of the answers that come after its end.
		if end.open != 0 {
			lengths[key] = max(end.told, end.appends)
		}
	}
	return lengths
}

// untilLength polls on, page by page, until a page is empty or reaches the log's given length.
func untilLength(lengths map[string]int64, requests int) continuation {
	return func(poll history.Op, pages int) (history.Input, bool) {
		end := observed.PageEnd(poll)
		next := history.Input{F: history.Poll, Key: poll.In.Key, Value: history.Int(end)}
		return next, 0 < end && end < lengths[poll.In.Key] && pages < partsMax(requests)
	}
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
