package sim

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"senkei/history"
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
)

// This file records findings. A finding says that a rule in package rulebook was broken. Use World.fail for a
// serious finding, which ends all checking. Use World.warn for a minor one, which lets checking continue.

// Rule describes one property that the simulator checks, such as leader completeness.
type Rule = rulebook.Rule

// RuleClass is the kind of a rule: Safety, Liveness or Design (see below). Use the | operator to combine
// classes into a set.
type RuleClass = rulebook.Class

// The classes of rules. A violation of a Safety or Liveness rule is a bug. A violation of a Design
// rule only shows that a node differs from the reference node's design.
const (
	Safety   = rulebook.Safety
	Liveness = rulebook.Liveness
	Design   = rulebook.Design
)

// Rules returns all rules.
func Rules() []Rule { return rulebook.All() }

// FindRule looks up a rule by its key, which is its ID followed by its name, such as "I3 leader completeness".
// To find the rule that a [Finding] is about, pass Finding.Class.
func FindRule(ruleKey string) (Rule, bool) { return rulebook.Find(ruleKey) }

// ParseRuleClasses reads a set of classes, such as "safety,liveness".
func ParseRuleClasses(text string) (RuleClass, error) { return rulebook.ParseClasses(text) }

// Finding describes a violation of a rule: which rule, at which server, and when.
//
// A Finding is stored in failure.json, so its JSON names must not change (see docs/compatibility.md).
type Finding struct {
	// Class is the broken rule's key, such as "I3 leader completeness" or "panic"; see [FindRule].
	Class  string         `json:"class"`
	Server raft.ID        `json:"server,omitempty"`
	Node   history.NodeID `json:"node,omitempty"` // the node name under which the server runs
	At     time.Duration  `json:"at"`
	Text   string         `json:"text"`
}

// ruleClass returns the class of the rule with this key. A rule that is not in the rulebook counts as a safety rule.
func ruleClass(key string) RuleClass {
	if r, listed := rulebook.Find(key); listed {
		return r.Class
	}
	return Safety
}

// IsDesign reports whether the finding is only a difference from the reference node's design.
func (f Finding) IsDesign() bool { return ruleClass(f.Class) == Design }

// noHarmSeen is the signature's prefix for a finding that is not a bug, but only a deviation from the reference
// node's design.
const noHarmSeen = "differs from the node's design; no harm seen"

// Rule returns the name of the broken rule, such as "durable before sent (I8)". It is the failure's signature, which
// users keep in files of known failures, so it must not change.
//
// Design rules get a different text. They describe the details of Senkei's own Raft implementation, so breaking
// one is not necessarily a bug. Their text begins with "differs from the node's design; no harm seen", and names
// the source files that hold the check.
func (f Finding) Rule() string {
	switch f.Class {
	case "panic":
		return "no node panics"
	case "flood":
		return "no node floods the network"
	case "liveness":
		return "a healed majority recovers"
	}
	if r, _ := rulebook.Find(f.Class); r.Class == Design {
		return fmt.Sprintf("%s (%s %s, in %s)", noHarmSeen, r.ID, r.Name, strings.Join(r.Files, " and "))
	}
	number, name, _ := strings.Cut(f.Class, " ")
	if _, err := strconv.Atoi(strings.TrimPrefix(number, "I")); err != nil {
		return f.Class
	}
	return fmt.Sprintf("%s (%s)", name, number)
}

// String describes the rule, the violation and its time.
func (f Finding) String() string {
	return fmt.Sprintf("%s: %s (at %v)", f.Rule(), f.Text, f.At.Round(time.Millisecond))
}

// findings holds the first finding of each severity. Keeping them apart ensures that an early minor finding
// does not hide a later serious one.
type findings struct {
	broken     *Finding // see World.Broken
	warning    *Finding // see World.Slight
	difference *Finding // see World.Difference
	fatal      *Finding // see World.Died
}

// Broken returns the first violation of a safety or liveness rule, or nil. Minor violations are reported by
// [World.Slight] instead.
//
// Once Broken returns a finding, no more rules are checked. The run still continues, to show how the
// violation affects the clients.
func (w *World) Broken() *Finding { return w.broken }

// Died returns the finding for the first server that panicked or flooded the network, or nil if none did. It
// reports this even if another rule was broken earlier.
func (w *World) Died() *Finding { return w.fatal }

// Slight returns the first minor violation of a safety or liveness rule, or nil if there was none. A violation
// is minor if it does no harm by itself. For example, a server votes for a candidate with a stale log, but the
// candidate loses the election.
//
// The simulator keeps checking rules after a minor violation, whereas it stops after a serious one (see
// [World.Broken]).
func (w *World) Slight() *Finding { return w.warning }

// Difference returns the first occasion on which a node did not behave exactly as Senkei's own Raft
// implementation is designed to, or nil if there was none. Such a difference need not be a bug, so the
// simulator goes on checking safety and liveness afterwards.
func (w *World) Difference() *Finding { return w.difference }

func (w *World) newFinding(ruleKey string, server raft.ID, text string) *Finding {
	return &Finding{Class: ruleKey, Server: server, Node: w.nodeOf(server), At: w.now, Text: text}
}

// fail records that a server has broken a rule, and stops checking rules for the rest of the run. It does
// nothing if Options.Rules excludes the rule. To record a violation and keep checking, use World.warn.
func (w *World) fail(ruleKey string, server raft.ID, text string) {
	if w.opts.Rules.Selects(ruleClass(ruleKey)) {
		w.stopChecks(w.newFinding(ruleKey, server, text))
	}
}

func (w *World) stopChecks(f *Finding) {
	if w.broken != nil {
		return
	}
	w.broken = f
	if w.trace != nil && w.trace.untilBroken {
		w.trace = nil
	}
}

// warn records that a server has broken a rule, but unlike World.fail, it lets the checks continue. It does
// nothing if Options.Rules excludes the rule.
func (w *World) warn(ruleKey string, server raft.ID, text string) {
	of := ruleClass(ruleKey)
	first := &w.warning
	if of == Design {
		first = &w.difference
	}
	if *first == nil && w.opts.Rules.Selects(of) {
		*first = w.newFinding(ruleKey, server, text)
	}
}

// crashWithFinding crashes a server that has panicked or flooded the network. It records a finding with the
// given rule and text. short is a briefer description, for the trace. The history gets the crash too, so that a report
// draws the node as down.
func (w *World) crashWithFinding(s *server, ruleKey, text, short string) {
	f := w.newFinding(ruleKey, s.id, text)
	w.stopChecks(f)
	if w.fatal == nil {
		w.fatal = f
	}
	w.trace.recordMoment(w.now, s, "crash", short)
	w.crash(s, false)
	s.slot.endCrash = w.beginLastingFault(kindCrash, fmt.Sprintf("%s crashed on its own", s.slot.node), s.slot.node)
}

// isChecking reports whether the simulation is checking rules. Checking stops after the first serious
// violation, and Options.Blind turns it off from the start.
func (w *World) isChecking() bool { return !w.opts.Blind && w.broken == nil }

// collectFinding asks the node implementation (w.program) whether its own checks have found a violation. If
// so, it passes the violation to World.fail.
func (w *World) collectFinding() {
	if !w.isChecking() {
		return
	}
	if f := w.program.violation(); f != nil {
		w.fail(f.Class, f.Server, f.Text)
	}
}
