package probing

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"senkei/history"
)

// The arguments of some requests choose a part of the data: an offset of a log, two accounts, or a group of keys. One part
// can fail for good while the sample of that form still works. So the probe also repeats the workload's own requests for
// such parts.

// repeatsMax bounds the requests that a probe repeats.
const repeatsMax = 50

// repeatVariants holds the words for a repeated request in a verdict.
var repeatVariants = map[history.Func]string{
	history.Poll: "from a certain offset", history.Transfer: "between certain accounts", history.Batch: "on certain keys",
}

// addRepeat keeps op if the probe should repeat it: each log's latest poll of each outcome from its middle, and the
// transfers and batches that have failed, and not worked since.
func (b *Baseline) addRepeat(op history.Op) {
	var part string
	switch op.In.F {
	case history.Poll:
		offset, _ := strconv.ParseInt(string(op.In.Value), 10, 64)
		if log := b.keys[op.In.Key]; log != nil && 0 < offset && offset < log.length {
			b.repeats[op.In.Key+" "+op.Outcome.String()] = op // a success at a newer offset must not hide a failure
		}
		return
	case history.Transfer:
		m, _ := history.ParseTransfer(op.In.Value)
		part = string(history.List(m.From, m.To))
	case history.Batch:
		part = groupOf(op.In)
	default:
		return
	}

	if op.Outcome == history.OK {
		delete(b.repeats, part)
	} else if !isRoutineRefusal(op) {
		b.repeats[part] = op
	}
}

// beginRepeats sends those requests again, through any node. The ones that failed come first, and then the latest.
func (p *Probe) beginRepeats(time.Duration) {
	b := p.baseline
	rank := map[history.Outcome]int{history.OK: 1}
	ops := slices.SortedFunc(maps.Values(b.repeats), func(x, y history.Op) int {
		return cmp.Or(rank[x.Outcome]-rank[y.Outcome], cmp.Compare(y.Invoke, x.Invoke))
	})

	for _, op := range ops[:min(len(ops), repeatsMax)] {
		f := formOf(op.In)
		if b.samples[f] == nil || f.stores() && b.limitsKeys {
			continue
		}
		f.variant = repeatVariants[f.function]
		p.begin(&script{steps: []step{{form: f, demand: success, repeat: &op.In}}, via: p.updater})
	}
}
