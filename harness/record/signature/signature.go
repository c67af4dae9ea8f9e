// Package signature tells failures apart. A [Signature] holds only facts that do not depend on the seed, the node, the
// key or a line number, so the runs that one bug breaks share few signatures. It describes a symptom and not a cause:
// two bugs may share one.
package signature

import (
	"slices"
	"strings"
)

// Signature identifies a kind of failure. The zero value means that there is none.
//
// It is stored in result.json, and users keep its String in files of known failures. So neither the JSON names nor the
// words of this package may change (see docs/compatibility.md).
type Signature struct {
	Property string `json:"property"`
	Symptom  string `json:"symptom,omitempty"`
	// Place is the function that panicked, or the store's own message without its variable parts.
	Place string `json:"place,omitempty"`
	// Fault is the harshest crash across which data went missing, or before a node failed. It is empty if the
	// crashes are not known, and for other symptoms unless they need an UnorderedPowerCut.
	Fault Fault `json:"fault,omitempty"`
	// Detail is a clause that tells apart the causes of one symptom, such as the rename that a power cut undid.
	Detail string `json:"detail,omitempty"`
}

// Fault is a class of faults that stop a node.
type Fault string

const (
	NoCrash  Fault = "no crash"
	Kill     Fault = "kill"      // the node keeps all that it wrote
	PowerCut Fault = "power cut" // it loses what it has not synced
	DiskLoss Fault = "disk loss" // it loses synced data too

	// UnorderedPowerCut is a power cut that left a state which the journals of ext4 and XFS prevent.
	UnorderedPowerCut Fault = "power cut that broke a journal's order"
)

// The properties that stand for several checks.
const (
	Durability      = "durability"
	Linearizability = "linearizability"
	Node            = "node"
	Recovery        = "recovery"     // something that worked before the faults does not work after them
	Expectations    = "expectations" // of the run's schedule
)

// AnswerRules is the property of the verdicts on how well a description's rules fit the store's answers.
const AnswerRules = "rules for answers"

// The symptoms that are not the summary of a verdict.
const (
	StaleRead       = "stale read"
	NeverWritten    = "read of a value that nobody wrote"
	RefusedWrite    = "a refused write took effect"
	MissingWrites   = "missing writes"
	DataGone        = "data gone" // the store itself says so
	Panic           = "panic"
	ForbiddenLine   = "forbidden line"
	FailedAssertion = "failed assertion"
	NoStart         = "does not start"
	NoService       = "never recovers"
	Exit            = "exit" // proves no violation
	Down            = "down at the end"
	Undecided       = "undecided" // a check is unknown in a run that has failed otherwise
)

// Unchecked accompanies the failures of a run that may have more, because the run or its check ended early.
var Unchecked = Signature{Property: "run", Symptom: "not checked to its end"}

// IsZero reports whether s stands for no failure.
func (s Signature) IsZero() bool { return s == Signature{} }

// IsOf reports whether s has one of this package's properties, such as [Node].
func (s Signature) IsOf(property string) bool { return s.Property == property }

// IsViolation reports whether the failure makes a run invalid, and not only undecided.
func (s Signature) IsViolation() bool {
	return !s.IsZero() && s != Unchecked && !slices.Contains([]string{Exit, Down, Undecided}, s.Symptom)
}

// IsOfStore reports whether s is a symptom of the store, which a user may want to list as known. The others call for a
// complete run, or for another rule in the description.
func (s Signature) IsOfStore() bool { return s != Unchecked && !s.IsOf(AnswerRules) }

// WithoutCause returns s without its fault and its detail.
func (s Signature) WithoutCause() Signature {
	s.Fault, s.Detail = "", ""
	return s
}

// SameSymptom reports whether the signatures are equal apart from their faults and details.
func (s Signature) SameSymptom(other Signature) bool { return s.WithoutCause() == other.WithoutCause() }

// String returns one line, such as "durability: missing writes, across a power cut" or
// "node: panic: main.(*log).at, after a kill".
func (s Signature) String() string {
	name := joinNonEmpty(": ", s.Property, s.Symptom, s.Place)
	return joinNonEmpty(", ", name, s.describeFault(), s.Detail)
}

func (s Signature) describeFault() string {
	switch {
	case s.Fault == "":
		return ""
	case s.IsOf(Node) && s.Fault == NoCrash:
		return "with no crash before"
	case s.IsOf(Node):
		return "after a " + string(s.Fault)
	case s.Fault == NoCrash:
		return "with no crash between"
	default:
		return "across a " + string(s.Fault)
	}
}

func joinNonEmpty(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// Matches reports whether a line that a user has kept stands for s. Besides the String of s, these do:
//
//   - the line for an ordinary power cut, if s needs one that broke a journal's order. The reverse would hide a
//     failure that real disks allow;
//   - the line that an earlier release printed for s.
func (s Signature) Matches(line string) bool {
	if s.String() == line || s.hadLine(line) {
		return true
	}
	if s.Fault != UnorderedPowerCut {
		return false
	}

	s.Fault = s.ordinaryFault()
	return s.Matches(line)
}

// ordinaryFault returns the fault that s has after an ordinary power cut. Most symptoms name none.
func (s Signature) ordinaryFault() Fault {
	if s.IsOf(Durability) || s.IsOf(Node) {
		return PowerCut
	}
	return ""
}

// MayNeedBrokenOrder reports whether s can get the fault [UnorderedPowerCut], if an experiment shows that it needs one.
func (s Signature) MayNeedBrokenOrder() bool {
	return s.Fault == PowerCut || s.IsViolation() && s.Fault == s.ordinaryFault()
}

// Failure is one of the distinct failures of a run.
type Failure struct {
	Signature Signature `json:"signature"`
	Reason    string    `json:"reason,omitempty"` // describes one instance
	// Secondary is set if the failure may well follow from another of the run, as an outage does from a panic.
	Secondary bool `json:"incidental,omitempty"`
	// Former is the line of an earlier release, if that release gave the failure another property or symptom.
	Former string `json:"former,omitempty"`
}

// matches reports whether a line that a user has kept stands for f.
func (f Failure) matches(line string) bool {
	return f.Signature.Matches(line) || f.Former != "" && f.Former == line
}

// Failures lists the failures of one run, each signature once. The first is the one that the verdict explains.
type Failures []Failure

// First returns the signature of the first failure, or zero.
func (all Failures) First() Signature {
	if len(all) == 0 {
		return Signature{}
	}
	return all[0].Signature
}

// Has reports whether one of the failures has the signature s.
func (all Failures) Has(s Signature) bool {
	return slices.ContainsFunc(all, func(f Failure) bool { return f.Signature == s })
}

// Find returns the first failure for which a user's line stands; see [Signature.Matches].
func (all Failures) Find(line string) (_ Failure, found bool) {
	i := slices.IndexFunc(all, func(f Failure) bool { return f.matches(line) })
	if i < 0 {
		return Failure{}, false
	}
	return all[i], true
}

// HasSymptom is like Has, but ignores the class of fault and the detail. s may come from an earlier release.
func (all Failures) HasSymptom(s Signature) bool {
	return slices.ContainsFunc(all, func(f Failure) bool { return f.Signature.SameSymptom(s) || f.matches(s.String()) })
}

// With appends those of more whose signatures are new.
func (all Failures) With(more ...Failure) Failures {
	for _, f := range more {
		i := slices.IndexFunc(all, func(other Failure) bool { return other.Signature == f.Signature })
		if i < 0 {
			all = append(all, f)
			continue
		}

		if all[i].Former == "" || f.Former == "" { // the former line of one never covered the other
			all[i].Former, f.Former = "", ""
		}
		if all[i].Secondary && !f.Secondary {
			all[i] = f
		}
	}
	return all
}

// NeedBrokenOrder reports whether there are violations that stand on their own, and all of them need a power cut that
// broke a journal's order.
func (all Failures) NeedBrokenOrder() (need bool) {
	for _, f := range all {
		switch {
		case f.Signature.Fault == PowerCut: // even an incidental one may be a bug of its own
			return false
		case f.Secondary || !f.Signature.IsViolation():
		case f.Signature.Fault == UnorderedPowerCut:
			need = true
		default:
			return false
		}
	}
	return need
}

// Others returns the failures apart from s that stand on their own.
func (all Failures) Others(s Signature) Failures {
	return slices.DeleteFunc(slices.Clone(all), func(f Failure) bool { return f.Secondary || f.Signature == s })
}

// Beyond returns the failures that stand on their own, and whose symptoms are not among those seen.
func (all Failures) Beyond(seen Failures) Failures {
	return slices.DeleteFunc(slices.Clone(all), func(f Failure) bool { return f.Secondary || seen.HasSymptom(f.Signature) })
}

// After returns the incidental failures that directly follow the one with the signature s.
func (all Failures) After(s Signature) Failures {
	rest := all[slices.IndexFunc(all, func(f Failure) bool { return f.Signature == s })+1:]
	if end := slices.IndexFunc(rest, func(f Failure) bool { return !f.Secondary }); end >= 0 {
		return rest[:end]
	}
	return rest
}
