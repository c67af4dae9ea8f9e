package schedulefile

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml"

	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// This file reads the timing and the expectations of a handwritten step.

func (d *parsedStep) readTiming() {
	mistakes := len(d.file.mistakes)
	for _, name := range []string{"for", "until", "times"} {
		endless := choiceOf("for", d.fields[name].text()) != "" || d.fields[name].value == true
		if endless && (name != "times" || d.has("every")) {
			delete(d.fields, name)
		}
	}
	d.At, d.atSpread = d.rangeField("at")
	d.At += d.atSpread
	d.For, d.forSpread = d.rangeField("for")
	d.For += d.forSpread
	d.Every, d.everySpread = d.rangeField("every")
	if d.kind == "flap" && d.Every > 0 && d.Every < d.For && !d.has("period") { // too short to repeat the step
		d.set("period", d.Every)
		delete(d.fields, "every")
		d.Every, d.everySpread = 0, 0
	}
	d.Begun = d.timeField("begun")
	until := d.timeField("until")
	d.Led = history.NodeID(d.fields["led"].text())
	d.Guess = history.NodeID(d.fields["guess"].text())
	if f, ok := d.fields["times"]; ok {
		var err error
		if d.Times, err = readCount(f.text()); err != nil {
			d.reject(f, err)
		}
	}
	d.readStart()
	d.readEnding()
	d.open = !d.has("for")
	if len(d.file.mistakes) == mistakes {
		d.readUntil(until)
		d.checkRepetition()
	}
	d.timed = len(d.file.mistakes) == mistakes
	if f, ok := d.fields["load"]; ok {
		load, err := readChoice("load", f.text())
		if err != nil {
			d.reject(f, fmt.Errorf("%w; this field steers the clients, except with `fault: cpu`", err))
		}
		d.Load = nemesis.Load(load)
	}
}

// rangeField returns the lower bound and the width of the range of times in a field. A single time has no width.
func (d *parsedStep) rangeField(name string) (low, spread time.Duration) {
	f := d.fields[name]
	if _, isList := f.value.([]any); isList && name == "at" {
		d.reject(f, errors.New("a step has one start: repeat it with `every` and `times`, write a step for each time, "+
			"or write a range such as 2s-5s for a random one"))
		return 0, 0
	}
	low, high, ok := splitTimeRange(f.value, "s")
	if !ok {
		return d.timeField(name), 0
	}
	if name == "for" {
		low = max(low, nemesis.FaultDurationMin)
	}
	if low < 0 || high < low || high > nemesis.TimeMax {
		d.reject(f, fmt.Errorf("write a range within %s with the shorter time first, such as 200ms-900ms", nemesis.TimeMax))
		return 0, 0
	}
	return low, high - low
}

// timeField returns the time in a field, or 0 if there is none. A plain number counts seconds.
func (d *parsedStep) timeField(name string) time.Duration {
	f, ok := d.fields[name]
	if !ok {
		return 0
	}
	text := strings.TrimPrefix(f.text(), "@every ")
	if word := choiceOf(name, text); word != "" {
		text = word
	}
	t, err := readLooseTime(text, "s")
	if err != nil {
		d.reject(f, err)
	} else if err := nemesis.CheckTime(f.name, t); err != nil {
		d.fail(f.key, "%w", err)
	}
	return t
}

// readStart reads the events that the step waits for, or supplies a missing start.
func (d *parsedStep) readStart() {
	f, waits := d.fields["after"]
	switch {
	case waits:
	case d.has("at"):
		return
	case d.has("every"):
		d.At = d.Every
		return
	case d.number == 1:
		return
	default:
		d.At = d.proposedStart() // the next step's correction builds on it
		d.fail(d.node, "the start is missing: add a time since the run began, such as `at: %s`", d.At)
		return
	}
	if pause, err := readLooseTime(f.text(), "s"); err == nil && pause >= 0 && !d.has("at") {
		d.At, d.afterAsAt = pause, true

		// A heal step's "after" mostly means the fault's length. Counted from the run's start, it would shorten the fault
		// without changing the order of the steps, and so without a note.
		if d.heals && d.previousEnd() > 0 {
			d.At += d.previousEnd()
			d.reject(f, fmt.Errorf("write `at: %s` to count from the start of the run, or `at: %s` to count from the "+
				"previous step", pause, d.At))
		}
		return
	}
	for i, item := range listOf(f.value) {
		event := nemesis.Event(cmp.Or(choiceOf("after", stepyaml.Text(item)), stepyaml.Text(item)))
		if fields, isMapping := item.(yaml.MapSlice); isMapping {
			var err error
			if event, err = d.drawTriggerEvent(fields, i); err != nil {
				d.fail(f.key, "%w", err)
				event = nemesis.Logged(".") // a stand-in, so that the step is not blamed for lacking a trigger too
			}
		}
		d.After = append(d.After, event)
	}
	if err := d.After.Check(); err != nil {
		d.fail(f.key, "%w", err)
	}
	switch {
	case !d.has("at"):
	case d.Times > 1 || d.atSpread > 0:
		d.fail(f.key, "%w", nemesis.ErrTwoStarts)
	case d.At > 0: // the step waits from that time on
		d.After = append(nemesis.Events{nemesis.Event(d.At.String())}, d.After...)
		d.At = 0
	}
}

// readEnding reads the events that end the fault early.
func (d *parsedStep) readEnding() {
	f, ok := d.fields["ends-after"]
	if !ok {
		return
	}
	for _, item := range listOf(f.value) {
		d.EndsAfter = append(d.EndsAfter, nemesis.Event(cmp.Or(choiceOf("after", stepyaml.Text(item)), stepyaml.Text(item))))
	}
	if err := d.EndsAfter.CheckEnding(); err != nil {
		d.fail(f.key, "%w", err)
	}
	if !d.has("for") {
		d.reject(f, errors.New("these events may never come: add a limit, such as `for: 10s`"))
	}
}

// checkEnding reports the events of ends-after that have no meaning for this step.
func (d *parsedStep) checkEnding() {
	for _, e := range d.EndsAfter {
		if n := e.Step(); n > len(d.file.steps) {
			d.fail(d.node, "ends-after: there is no step %d: name another step, counting from 1", n)
		} else if n == d.number {
			d.fail(d.node, "ends-after: step %d is this step: name another one, counting from 1", n)
		}
		if e == nemesis.Takeover && d.Fault != nil && nemesis.TargetsOf(d.Fault).IsZero() {
			d.fail(d.node, "ends-after: a takeover is one from the fault's targets: name them, such as `targets: leader`")
		}
	}
}

// checkLoad reports a load for whose effect an expectation could blame the store.
func (d *parsedStep) checkLoad() {
	if d.Load != nemesis.LateReads && d.Load != nemesis.StrandedWrites {
		return
	}
	if slices.ContainsFunc(d.file.steps, func(other *parsedStep) bool { return len(other.Expect) > 0 }) {
		d.fail(d.node, "load: %s holds back writes, so the store could miss an expectation through no fault of its own: "+
			"omit the load, or each `expect`", d.Load)
	}
}

// drawTriggerEvent is [nemesis.ReadTriggerEvent] for the step's i-th event, whose count may be a range such as 1-20.
func (d *parsedStep) drawTriggerEvent(fields yaml.MapSlice, i int) (nemesis.Event, error) {
	fields = slices.Clone(fields)
	for j, f := range fields {
		ends := rangePattern.FindStringSubmatch(onlyWord(f.Value))
		if f.Key != "count" || ends == nil {
			continue
		}

		low, lowErr := strconv.Atoi(ends[1])
		high, highErr := strconv.Atoi(ends[2])
		if lowErr != nil || highErr != nil || low < 1 || high < low || high > nemesis.OperationsMax {
			return "", fmt.Errorf("after: count: write a range within 1 to %d with the smaller number first, such as 1-20",
				nemesis.OperationsMax)
		}

		// Each event has a random source of its own, so that its count is independent of the step's other draws.
		rng := rand.New(rand.NewPCG(d.file.Seed, uint64(d.number)+uint64(i+1)<<32))
		fields[j].Value = low + rng.IntN(high-low+1)
		d.hasCountRange = true
	}
	return nemesis.ReadTriggerEvent(fields)
}

// previousEnd returns the end of the previous step, or its start if it has no duration. It passes over steps whose
// times could not be read.
func (d *parsedStep) previousEnd() time.Duration {
	for _, previous := range slices.Backward(d.file.steps[:d.number-1]) {
		if at, _ := previous.start(); at+previous.For > 0 || !previous.broken {
			return at + previous.For
		}
	}
	return 0
}

// proposedStart returns the time that a correction proposes for a step without a start.
func (d *parsedStep) proposedStart() time.Duration {
	if previous := d.file.steps[d.number-2]; previous.sleeps {
		return d.previousEnd()
	}
	return d.previousEnd() + time.Second
}

// refuseSleep reports a step such as {sleep: 2s}. It keeps the step's times for the correction of the next step.
func (d *parsedStep) refuseSleep(f field) {
	d.sleeps = true
	d.At = d.previousEnd()
	d.For, _ = readLooseTime(f.text(), "s") // the step is refused anyway
	d.reject(f, fmt.Errorf("each step has its own start: omit this one, and give the next one `at: %s`", d.End()))
}

// readUntil applies the field "until", which ends the repetitions if there are any, and otherwise the fault.
func (d *parsedStep) readUntil(until time.Duration) {
	f, ok := d.fields["until"]
	switch {
	case !ok:
	case len(d.After) > 0:
		d.reject(f, errors.New("a step that waits for events has no fixed end: write a duration, such as `for: 2s`"))
	case until <= d.At:
		d.reject(f, fmt.Errorf("%s is not after the start at %s: write a later time", until, d.At))
	case d.Every > 0 && d.Times == 0:
		d.Times = int((until-d.At-1)/d.Every) + 1
		d.BeginBefore = until
	case d.has("for") || d.Every > 0:
		d.reject(f, errors.New("`for` or `times` already says when the step ends: omit one"))
	case d.atSpread > 0:
		d.reject(f, errors.New("a step with a random start has no fixed end: write a duration, such as `for: 2s`"))
	default:
		d.For = until - d.At
		d.FixedEnd = true
		d.open = false
	}
}

// deadline returns [nemesis.Step.BeginBefore] for one of the plain steps of d.
func (d *parsedStep) deadline(s nemesis.Step) time.Duration {
	// A clock jumps back by a step of its own, which would not notice that the jump was skipped.
	jumpsBack := isClockJump(s.Fault) && s.For > 0
	if d.BeginBefore == 0 || jumpsBack {
		return 0
	}

	// A round that begins in time gets the time for its other turns.
	var round time.Duration
	for _, v := range d.variants() {
		round = max(round, time.Duration(len(v.turns)-1)*v.stagger)
	}
	return min(d.BeginBefore+round, nemesis.TimeMax)
}

func (d *parsedStep) checkRepetition() {
	period := max(2*d.For, 2*time.Second)
	switch every, periodic := d.fields["every"]; {
	case periodic && (d.Every == 0 || d.Every < d.For):
		d.reject(every, fmt.Errorf("%s is too short for a fault that lasts %s: write `every: %s`, or shorten `for`",
			d.Every, d.For, period))
	case !periodic && d.Times > 1 && len(d.After) == 0:
		d.reject(d.fields["times"], fmt.Errorf("the period is missing: add `every: %s`", period))
	default:
		if err := d.CheckTiming(); err != nil {
			d.fail(d.node, "%w", err)
		}
	}
}

func (d *parsedStep) readExpectations() {
	f, ok := d.fields["expect"]
	if !ok {
		return
	}
	items, _ := f.value.(yaml.MapSlice)
	if len(items) == 0 {
		d.reject(f, errors.New("omit it, or write what is expected, such as {available: true}"))
	}
	for _, item := range items {
		e := nemesis.Expectation{Of: nemesis.Observable(normalize(stepyaml.Text(item.Key))), Is: stepyaml.Text(item.Value)}
		if within, err := readLooseTime(e.Is, "s"); err == nil && e.Of == nemesis.ExpectRecovery {
			e.Is = within.String()
		}
		if err := e.Check(); err != nil {
			d.fail(f.key, "%w", err)
		}
		d.Expect = append(d.Expect, e)
	}
}
