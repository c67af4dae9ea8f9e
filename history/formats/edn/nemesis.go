package edn

import (
	"senkei/history/formats/edn/form"
)

// faultTracker infers from Jepsen's nemesis events when faults were in force. The result is used only in
// explanations, and no verdict depends on it.
//
// One nemesis operation injects a fault and another heals it, such as :start-partition and :stop-partition.
// Jepsen writes two info events for each of these operations: one when it begins, and one when it ends. A
// fault counts as in force from the end of the injecting operation to the beginning of the healing operation, and as
// being injected during the former.
// Jepsen does not record whether the fault really took effect. Even an injection that ends with an error may have hit
// some nodes, so its fault counts too, until the next healing.
//
// The names of the operations follow jepsen.nemesis.combined. To recognize another pair, add it to injections
// and healings.
type faultTracker struct {
	begun      map[string]bool // nemesis operations that have begun but not ended, by function
	injecting  map[string]int  // ID of the fault that is being injected, by kind
	inForce    map[string]int  // ID of the fault in force, by kind
	faultCount int             // faults injected so far
	hasKills   bool            // a :kill has occurred, so :start means a restart
}

// These two maps are keyed by the function (:f) of a nemesis operation. injections gives the kind of fault
// that the operation begins, and healings gives the kind that it ends.
var (
	injections = map[string]string{
		"start-partition": "partition", "start-packet": "packet", "kill": "kill", "pause": "pause",
		"bump-clock": "clock", "start": "fault",
	}
	healings = map[string]string{
		"stop-partition": "partition", "stop-packet": "packet", "start": "kill", "resume": "pause",
		"reset-clock": "clock", "stop": "fault",
	}
)

// observe fills in p.Fault and p.Phase if the nemesis event p starts or ends a fault. It skips events that
// Senkei wrote, which already have those fields.
func (t *faultTracker) observe(p *rawEvent) {
	hasFaultFields := p.Fault != nil || p.Phase != ""
	if hasFaultFields || p.F == "leader" {
		return
	}
	isCompletion := t.begun[p.F] && (p.Type == "ok" || p.Type == "fail")
	if p.Type != "info" && !isCompletion {
		return
	}

	// An error always ends its operation. A healing that failed may have left its fault in force. It does not count as
	// understood, so that the user is told of that.
	_, injects := injections[p.F]
	_, heals := healings[p.F]
	p.Understood = (injects || heals) && !p.hasFailed()
	t.begun[p.F] = !t.begun[p.F] && !p.hasFailed()
	t.hasKills = t.hasKills || p.F == "kill"

	t.inject(p)
	if p.Phase == "" && t.begun[p.F] {
		t.heal(p)
	}
}

// inject marks the nemesis event p as the beginning or the end of an injection, if its :f names a fault, such as :kill.
// It skips p if a fault of that kind is already in force.
//
// A :start normally begins a fault too. But after the file's first :kill, :start means "restart the killed
// nodes".
func (t *faultTracker) inject(p *rawEvent) {
	kind, known := injections[p.F]
	_, already := t.inForce[kind]
	isRestart := p.F == "start" && t.hasKills
	if !known || already || isRestart {
		return
	}

	id, isInjecting := t.injecting[kind]
	if !isInjecting {
		t.faultCount++
		id = t.faultCount
	}
	if t.begun[p.F] {
		t.injecting[kind], p.Phase = id, "begin"
	} else {
		delete(t.injecting, kind)
		t.inForce[kind], p.Phase = id, "inject"
	}

	text := p.F
	if p.value.Line > 0 && p.value.Kind != form.Nil {
		text += " " + excerpt(p.value)
	}
	if p.hasFailed() {
		text += " (ended with an error)"
		p.Error = "" // the Assembler would drop the fault
	}
	p.F, p.Text, p.Fault = kind, text, &id
}

// hasFailed reports whether the nemesis event e ends its operation with an error.
func (e *rawEvent) hasFailed() bool { return e.Error != "" || e.Type == "fail" }

// heal handles a nemesis event p that undoes an earlier fault, as :resume undoes :pause. It gives p the ID of
// that fault and the phase "heal". If p undoes none of the faults in force, it stays unchanged.
func (t *faultTracker) heal(p *rawEvent) {
	kind, known := healings[p.F]
	id, inForce := t.inForce[kind]
	isInjection := p.F == "start" && !t.hasKills
	if !known || !inForce || isInjection {
		return
	}
	delete(t.inForce, kind)
	p.F, p.Fault, p.Phase = kind, &id, "heal"
}
