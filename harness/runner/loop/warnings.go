package loop

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/nemesis"
)

// This file words the warnings about faults, from the record of attempts and misses. Nothing here affects a run.

var (
	errRunEnded     = errors.New("the run ended first")
	errPastDeadline = errors.New("`until` came first; injecting and healing take time too, so try a longer `every`")
	errNoSuchCall   = errors.New("no target made that call in time, so they were stopped elsewhere")
	errIdleStall    = errors.New("no target reached the function meanwhile; " + functionAdvice)
	errNoRestart    = errors.New("the store promises only crash-stop, so Senkei did not restart the node")
	errCrashRepeats = fmt.Errorf("%w, so a crash cannot repeat", nemesis.ErrBeyondCrashStop)
)

// Missed describes the steps whose faults could not be injected, with the reasons.
func (inj *Injector) Missed() (texts []string) {
	for _, m := range inj.faults.misses {
		if !errors.Is(m.why, nemesis.ErrBeyondCrashStop) {
			texts = append(texts, m.String())
		}
	}
	return texts
}

// Excess describes the steps that were not injected because they exceeded the crash-stop model.
func (inj *Injector) Excess() (texts []string) {
	for _, m := range inj.faults.misses {
		if errors.Is(m.why, nemesis.ErrBeyondCrashStop) {
			texts = append(texts, fmt.Sprintf("step %d was left out: %v", m.step.writtenNumber(), m.why))
		}
	}
	return texts
}

func (m miss) String() string {
	what := fmt.Sprintf("%s, %s", m.step.label(), m.fault)
	if m.due > 0 {
		what = fmt.Sprintf("%d of %d repetitions of %s", m.due-m.begun, m.due, what)
	}
	if m.part != nil {
		what += fmt.Sprintf(", except for a brief %s of %s", m.part.Kind(), nemesis.Targets{Names: nemesis.HitBy(m.part)})
	}
	return what + ": " + strings.TrimPrefix(m.why.Error(), m.fault.String()+": ")
}

// Unobserved describes the faults that a probe failed to observe while they may have been in force.
func (inj *Injector) Unobserved() (texts []string) {
	described := map[*step]bool{}
	for _, a := range inj.faults.attempts {
		end := min(a.healed, inj.cluster.Now())
		mayHaveLasted := !a.fault.Damage().Momentary && a.injected-a.begun > slownessMax
		switch {
		case a.injectErr != nil && mayHaveLasted:
			texts = append(texts, fmt.Sprintf("Step %d was not confirmed, but may have been in force from %v to %v.",
				a.step.writtenNumber(), a.begun.Round(time.Millisecond), end.Round(time.Millisecond)))
		case a.unobserved.err != nil && !described[a.step]:
			described[a.step] = true
			texts = append(texts, fmt.Sprintf("Step %d may not have held throughout: at %v, %v",
				a.step.writtenNumber(), a.unobserved.at.Round(time.Millisecond), a.unobserved.err))
		}
	}
	return texts
}

// Hidden describes the steps of which no probe has seen any repetition, because other faults hid them.
func (inj *Injector) Hidden() (texts []string) {
	isSettled := map[*step]bool{}
	for _, a := range inj.faults.selectAttempts((*attempt).isSeen) {
		isSettled[a.step] = true
	}

	for _, a := range inj.faults.attempts {
		if a.isUnseen && !isSettled[a.step] {
			isSettled[a.step] = true
			texts = append(texts, fmt.Sprintf("Step %d (%s) does not count as tested: other faults hid it from the probes.",
				a.step.writtenNumber(), a.fault))
		}
	}
	return texts
}

// Vanished describes the faults that disappeared before they were healed.
func (inj *Injector) Vanished() (texts []string) {
	for _, a := range inj.faults.attempts {
		if a.vanished.err != nil {
			texts = append(texts, fmt.Sprintf("step %d: %v. Nobody healed it: it was seen last at %v, and no more at %v",
				a.step.writtenNumber(), a.vanished.err, a.ended.Round(time.Millisecond), a.vanished.at.Round(time.Millisecond)))
		}
	}
	return texts
}

// Unhealed describes the faults whose healing has failed and not succeeded since.
func (inj *Injector) Unhealed() (texts []string) {
	for _, a := range inj.faults.openAttempts() {
		if a.healErr != nil {
			texts = append(texts, fmt.Sprintf("%s was not healed: %v", a.fault, a.healErr))
		}
	}
	return texts
}

// Bypass describes how the nodes have evaded a network fault of a scene. It returns "" if they have not.
func (inj *Injector) Bypass() string {
	for _, a := range slices.Backward(inj.faults.attempts) {
		bypass, ok := errors.AsType[*nemesis.BypassError](cmp.Or(a.injectErr, a.vanished.err))
		if ok && a.step.Scene != "" {
			return bypass.Error()
		}
	}
	return ""
}

// label names the step in a warning, as in "step 2 at 3s".
func (s *step) label() string {
	label := fmt.Sprint("step ", s.writtenNumber())
	if hasTime := len(s.After) == 0 || s.Scene != ""; hasTime {
		label += fmt.Sprint(" at ", s.At)
	}
	return label
}

// writtenNumber returns the number by which the user knows the step.
func (s *step) writtenNumber() int { return cmp.Or(s.Written, s.id) }

// reasonNotBegun returns the reason why the step had not begun by the end of the run.
func (s *step) reasonNotBegun() error {
	if len(s.awaited) == 0 {
		return cmp.Or(s.bindErr, s.injectErr, errRunEnded)
	}
	if s.awaited[0].HasTrigger() {
		return reasonNotTriggered(s.awaited[0])
	}
	if s.Written > 0 { // its event has the number of a step that is not in the user's file
		return errors.New("it waited for an earlier part of the same step, which was skipped or ran out of time")
	}
	advice := ""
	if s.awaited[0] == nemesis.NewLeader {
		advice = "; an earlier step must cause an election, such as `{at: 1s, for: 2s, fault: kill, targets: leader}`"
	}
	return fmt.Errorf("it waited for %q, which did not happen%s", string(s.awaited[0]), advice)
}

// reasonNotTriggered explains that an event with a trigger did not occur.
func reasonNotTriggered(e nemesis.Event) error {
	if _, isLog := e.Log(); isLog {
		return fmt.Errorf("it waited for %s, which no node wrote meanwhile; earlier lines, such as those of the cluster's "+
			"start, do not count. If the nodes' logs have no such line, check the pattern and the store's log level", describeEvent(e))
	}
	return fmt.Errorf("it waited for %s, which no node reached meanwhile; %s", describeEvent(e), functionAdvice)
}

// functionAdvice explains why a function that has run may not have been seen.
const functionAdvice = "a function is seen only when it, or one that it calls, takes a lock, uses a channel, starts a " +
	"goroutine or makes a system call"

// describeEvent names an event that has a trigger, as the object of "wait for".
func describeEvent(e nemesis.Event) string {
	if pattern, ok := e.Log(); ok {
		return fmt.Sprintf("a log line with '%s'", pattern)
	}
	name, count, _ := e.Function()
	if count > 1 {
		return fmt.Sprintf("operation %d in the function %s", count, name)
	}
	return "the function " + name
}
