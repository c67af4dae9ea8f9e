package record

import (
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/replicas"
	"senkei/harness/cluster"
	"senkei/harness/record/recovery"
)

// This file defines the kinds of notes, and decides which notes of a result are warnings. The terminal, the reports,
// hunts and sweeps all take their warnings from the Result, so a rule here holds for all of them.

// Note is a message about a run that its history does not hold. Its text is only for people: its effect follows from
// the other fields. Notes are stored in test.json, so the JSON names and the kinds' values must not change.
type Note struct {
	Kind NoteKind `json:"kind"`
	Text string   `json:"text"`
	// Exits holds the statements of Text that report the exit of a node. Each counts as a symptom.
	Exits []cluster.ExitError `json:"exits,omitempty"`
}

// NoteKind says how a note bears on the verdict, and whether the user is warned of it.
//
//	kind        the run can be valid   shown as a warning
//	problem     no                     yes
//	symptom     no                     unless the verdict says that a node or the service stopped
//	early-stop  no                     no
//	warning     yes                    yes
//	remark      yes                    no
type NoteKind string

const (
	ProblemNote   NoteKind = "problem"
	SymptomNote   NoteKind = "symptom"
	EarlyStopNote NoteKind = "early-stop"
	WarningNote   NoteKind = "warning"
	RemarkNote    NoteKind = "remark"
)

// EarlyStopText is the note of a run that [Test.FailFast] has ended.
const EarlyStopText = "the run was stopped at the first violation, so what is recorded is only its beginning"

func (k NoteKind) isProblem() bool { return k != WarningNote && k != RemarkNote }

func (k NoteKind) isRemark() bool { return k == RemarkNote || k == EarlyStopNote }

// NewNote returns a note of the given kind on a run of t. A problem loses the lines that it repeats.
func (t Test) NewNote(kind NoteKind, text string) Note {
	if kind.isProblem() {
		text = dedupeLines(text, t.Nodes)
	}
	return Note{Kind: kind, Text: text}
}

// NewProblem returns the note for err, along with the exits of nodes that it reports.
func (t Test) NewProblem(err error) Note {
	problem := t.NewNote(ProblemNote, err.Error())
	problem.Exits = t.exitsIn(problem.Text, err)
	return problem
}

// WithNotes returns t with the notes added to NoteKinds, and their texts to the lists for their kinds.
func (t Record) WithNotes(notes []Note) Record {
	t.NoteKinds = slices.Concat(t.NoteKinds, notes)
	for _, n := range notes {
		if n.Kind.isProblem() {
			t.Problems = append(t.Problems, n.Text)
		} else {
			t.Notes = append(t.Notes, n.Text)
		}

		if n.Kind.isRemark() {
			t.Remarks = append(t.Remarks, n.Text)
		} else if n.Kind == SymptomNote {
			t.Symptoms = append(t.Symptoms, n.Text)
		}
	}
	return t
}

// SortNotes removes the notes that repeat another note or the verdict's reason, and sets r.Remarks. Those notes stay
// remarks that were before. t is the run's test.
func (r *Result) SortNotes(t Record) {
	remarks := slices.Clone(r.Remarks)
	for _, v := range r.Expectations {
		if v.Status == checker.Valid {
			remarks = append(remarks, v.Reason)
		}
	}
	for _, v := range r.Checks.Parts {
		if v.Kind == PromptUnknowns {
			remarks = append(remarks, v.Reason)
		}
	}

	// If a node or the service stopped, the run stumbles over that many times. The verdict has said it once.
	hasStopped := r.hasStopped()
	for _, n := range t.TypedNotes() {
		switch {
		case n.Kind.isRemark():
			remarks = append(remarks, n.Text)
		case hasStopped && n.Kind == SymptomNote:
			remarks = append(remarks, splitStatements(n.Text)...)
		case hasStopped:
			for _, exit := range n.Exits {
				remarks = append(remarks, splitStatements(exit.Text)...)
			}
		}
	}

	notes := r.Notes
	r.Notes, r.Remarks = nil, nil
	for _, note := range notes {
		if slices.Contains(r.Notes, note) || r.reasonQuotes(note) {
			continue
		}
		r.Notes = append(r.Notes, note)
		if slices.Contains(remarks, note) || hasStopped && t.isUntypedExit(note) {
			r.Remarks = append(r.Remarks, note)
		}
	}
}

// hasStopped reports whether a check found that a node, a replica or the whole service stopped.
func (r Result) hasStopped() bool {
	return r.NodeFailed() || slices.ContainsFunc(r.Checks.Parts, func(v checker.Verdict) bool {
		return v.Status == checker.Invalid && IsOutage(v.Kind)
	})
}

// IsOutage reports whether a violation of the given kind means that the service, or a part of it, has stopped.
func IsOutage(k checker.Kind) bool {
	return k == recovery.NoService || k == recovery.ReadOnly || k == replicas.Stuck || recovery.IsGap(k)
}

// reasonQuotes reports whether the reason of a verdict that is not valid contains the whole note. A long reason does
// not count, because it is shown abridged.
func (r Result) reasonQuotes(note string) bool {
	if r.Checks.Status == checker.Valid || len(r.Checks.Reason) > ReasonBytesMax {
		return false
	}
	normalize := func(text string) string {
		return strings.ToLower(strings.TrimSuffix(strings.Join(strings.Fields(text), " "), "."))
	}
	return strings.Contains(normalize(r.Checks.Reason), normalize(note))
}

// Warnings returns the Notes that are not among the Remarks.
func (r Result) Warnings() []string {
	return slices.DeleteFunc(slices.Clone(r.Notes), func(note string) bool { return slices.Contains(r.Remarks, note) })
}

// SearchWarnings is [Result.Warnings] for one run of many. It adds the omissions that no other run makes up for.
func (r Result) SearchWarnings() []string {
	return append(r.Warnings(), SearchNotes(r.NotTested)...)
}

// TypedNotes returns the run's notes with their kinds. These are t.NoteKinds, unless only the lists of texts were written,
// or those were edited. Each entry of Problems, Symptoms and Remarks then yields a note of that list's kind.
func (t Record) TypedNotes() (all []Note) {
	lists := func(t Record) [][]string { return [][]string{t.Problems, t.Notes, t.Symptoms, t.Remarks} }
	isUnedited := slices.EqualFunc(lists(t), lists(Record{}.WithNotes(t.NoteKinds)), slices.Equal)
	if len(t.NoteKinds) > 0 && isUnedited {
		return t.NoteKinds
	}

	for _, text := range t.Problems {
		problem := Note{Kind: ProblemNote, Text: text, Exits: t.exitsIn(text, nil)}
		if i := slices.IndexFunc(t.NoteKinds, func(n Note) bool { return n.Text == text }); i >= 0 {
			problem.Exits = t.NoteKinds[i].Exits // the edit was elsewhere
		}
		all = append(all, problem)
	}
	for _, text := range t.Symptoms {
		all = append(all, Note{Kind: SymptomNote, Text: text})
	}
	for _, text := range t.Remarks {
		all = append(all, Note{Kind: RemarkNote, Text: text})
	}
	return all
}

// isUntypedExit reports whether a note of the run's result says that a node exited, and has no kind that could tell.
func (t Record) isUntypedExit(text string) bool {
	isSource := func(n Note) bool { return slices.Contains(splitStatements(n.Text), text) }
	return t.parseExit(text) != "" && !slices.ContainsFunc(t.NoteKinds, isSource)
}
