package converge

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/history"
)

// Register returns the property of a register that converges.
//
//   - Every answer obeys [Origins].
//   - The final reads on all nodes must return the same value.
//
// Any write may win, so the property says nothing about lost writes. Package durability finds those.
func Register(o Options) checker.Property {
	return checker.Scanned{Scanner: property{Options: o, noun: "register", update: history.Write, check: checkRegister}}
}

// checkRegister checks one register against the rules of [Register].
func checkRegister(o object) finding {
	if f := (origins{history.OnRegister}).check(o); f.isViolation() {
		f.kind = foreignValue
		return f
	}

	writes := map[history.Value]*history.Op{} // the first write of each value
	end := -1                                 // the position at which the last write ended
	for i := range o.ops {
		if op := &o.ops[i]; isUpdate(op, history.Write) {
			end = max(end, endOf(op).position)
			mayDeleteLate := op.In.F == history.Delete && op.Outcome == history.Unknown
			if writes[op.In.Value] == nil || mayDeleteLate {
				writes[op.In.Value] = op
			}
		}
	}
	if len(writes) == 0 {
		return finding{}
	}
	return checkLastRegisterReads(o, writes, end)
}

// checkLastRegisterReads checks that all replicas ended with the same value. end is the position at which the last
// write ended.
func checkLastRegisterReads(o object, writes map[history.Value]*history.Op, end int) (result finding) {
	mayBeLate := func(read *history.Op) bool {
		write := writes[read.Out.Value]
		return write != nil && write.Outcome == history.Unknown
	}
	last := o.lastReads(o.succeeded(history.Read))
	for _, read := range slices.Backward(last) {
		differ := fmt.Sprintf("%s found %s, and %s found %s",
			o.name(read), show(read.Out.Value), o.name(last[0]), show(last[0].Out.Value))
		switch {
		case read.Invoke < end:
			result.doubt = fmt.Sprintf("%s began before the last write had ended", o.nameLast(read))
		case read.Out.Value == last[0].Out.Value:
		case !o.quiet.isFinal(read) || mayBeLate(read) || mayBeLate(last[0]):
			result.doubt = differ + ", but " + o.quiet.describeWhyInconclusive(read, history.Write)
		default:
			return finding{
				kind: finalValuesDiffer, culprit: last[0], others: []*history.Op{read},
				sentence: o.quiet.describeWait(read, history.Write) + ", " + differ,
			}
		}
	}
	if on, found := o.findNodeWithoutRead(last); found {
		result.doubt = fmt.Sprintf("no read%s%s succeeded, so no difference could show there", o.of(), on)
	}
	return result
}
