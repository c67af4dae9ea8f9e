package workloads

import (
	"math/rand/v2"
	"strconv"

	"senkei/checker/specs"
	"senkei/history"
)

// Log returns a workload, modeled on Jepsen's Kafka test, in which clients append entries to logs
// and poll from an offset. An append returns its offset. No entry is appended twice in a run.
func Log() Workload {
	return Workload{
		Name:      "log",
		Summary:   "appends that return an offset and polls from one, judged as a linearizable log",
		Object:    history.OnLog,
		Functions: []history.Func{history.Append, history.Poll},
		Property:  specs.Log.Property,
		Phases: func(o Options) Phases {
			last := int64(0)
			k := newKeyed(o, func() keyGenerator { return &log{options: o, last: &last} })
			return k.withFinalPhase(o, history.Input{F: history.Poll, Value: "0"})
		},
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
