package blackbox

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/anishathalye/porcupine"
)

// ErrBrokenContract means that the model's Step is not a pure function. A search that finds no linearization then
// proves nothing, so checks return this error in place of porcupine.Illegal.
var ErrBrokenContract = errors.New("the model breaks Porcupine's contract")

var errUnrepeatable = fmt.Errorf("%w: Step accepts an order of the operations once, and refuses it the next time; it "+
	"must not change its state or depend on anything but its arguments, and hints must be true", ErrBrokenContract)

const (
	// probedOpsMin is how many operations a contractProbe tries however long that takes.
	probedOpsMin = 4
	// probedExtraOps is how many operations a contractProbe tries beyond the point where a search has failed.
	probedExtraOps = 16
)

// contractProbe looks for a Step that changes states. It walks through an order with two copies of the state that
// share no memory, and steps only one of them at a time. If the copies are equal before a step and differ after
// it, Step has written to one. A write that Equal cannot see, such as one to a cache, does not count.
type contractProbe struct {
	ctx         context.Context
	model       *Model
	ops         []porcupine.Operation
	order       []int32 // the operations still to be tried
	state, twin any
	err         error
}

// probeFailure probes the model after a search has ruled out every linearization. It follows an order that got
// furthest, and then tries the open operations that return next. Those that are called later cannot have caused the
// failure, and may be slow.
func (p *partitionCheck) probeFailure(furthest func() progress) error {
	initial := p.model.Init()
	if initial != nil && isImmutable(reflect.TypeOf(initial)) {
		return nil
	}
	pr := furthest()
	order := pr.order(pr.ends[0].id)
	for _, op := range p.timeline.returns[pr.nextReturn:min(int(pr.nextReturn)+probedExtraOps, len(p.ops))] {
		isCalled := p.timeline.info[op].returnsBeforeCall <= pr.nextReturn
		if isCalled && !slices.Contains(order, op) {
			order = append(order, op)
		}
	}
	return p.probe(initial, order)
}

// explainFailedReplay returns the error for an order that a search found legal, and that the replay did not.
func (p *partitionCheck) explainFailedReplay(order []int32) error {
	if err := p.probe(p.model.Init(), order); err != nil {
		return err
	}
	return errUnrepeatable
}

// probe returns an error that wraps ErrBrokenContract if it sees Step change a state. It follows the order for as
// long as its share of the time allows. initial must be a new result of Init.
func (p *partitionCheck) probe(initial any, order []int32) error {
	m := p.model.refusingOnPanic()
	c := &contractProbe{ctx: p.ctx, model: m, ops: p.ops, order: order, state: initial, twin: m.Init()}
	if _, ended := c.run(probedOpsMin); !ended {
		new(meter).run(c, p.probeAllowance(), len(order))
	}
	return c.err
}

// run implements [task]. Its unit of work is one operation.
func (c *contractProbe) run(work int) (done int, ended bool) {
	for ; done < work; done++ {
		if len(c.order) == 0 || c.ctx.Err() != nil || !c.tryNext() {
			return done, true
		}
	}
	return done, false
}

// tryNext steps both copies with the next operation, and reports whether the probe can go on.
func (c *contractProbe) tryNext() bool {
	op := &c.ops[c.order[0]]
	c.order = c.order[1:]
	if !c.equal(c.state, c.twin) {
		return false // Equal tells copies apart, perhaps by a pointer, so a difference would be no evidence
	}
	ok, next := c.model.step(c.ctx, c.state, op)
	if !c.equal(c.state, c.twin) {
		c.err = fmt.Errorf("%w: the step %s changes the state that it is given, from %s to %s; change a copy instead",
			ErrBrokenContract, c.model.OperationText(*op), c.model.StateText(c.twin), c.model.StateText(c.state))
		return false
	}
	if !ok {
		return true
	}
	_, twinNext := c.model.step(c.ctx, c.twin, op)
	if len(c.order) > 0 && c.equal(next, twinNext) && c.equal(c.state, c.twin) {
		// Two appends to a slice with spare capacity write to the same element.
		sibling := &c.ops[c.order[0]]
		c.model.step(c.ctx, c.state, sibling)
		if !c.equal(next, twinNext) {
			c.err = fmt.Errorf("%w: the step %s changes the state that %s has returned; copy a map or a slice "+
				"before you change it or append to it",
				ErrBrokenContract, c.model.OperationText(*sibling), c.model.OperationText(*op))
			return false
		}
	}
	c.state, c.twin = next, twinNext
	return true
}

// equal is Model.equal, except that it follows pointers if the model has no Equal.
func (c *contractProbe) equal(a, b any) bool {
	if c.model.Equal == nil {
		return deepEqual(a, b)
	}
	return c.model.equal(a, b)
}

// isImmutable reports whether a value of type t refers to no memory that Step could write to.
func isImmutable(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			if !isImmutable(t.Field(i).Type) {
				return false
			}
		}
		return true
	case reflect.Array:
		return isImmutable(t.Elem())
	case reflect.Pointer, reflect.UnsafePointer, reflect.Slice, reflect.Map, reflect.Interface:
		return false
	default:
		return true
	}
}
