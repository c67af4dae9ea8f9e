package report

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"time"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/record/diagnosis"
	recorded "senkei/harness/record/facts"
	"senkei/history"
)

// MaxBytes is the maximum size of a page: 5 MB.
const MaxBytes = 5_000_000

// Report describes one run and its verdict. A field whose value is not known may be left empty, and is then omitted
// from the page.
type Report struct {
	Name     string // the run's name
	System   string // such as "node"
	Runtime  string // such as "docker"
	Workload string // such as "register"
	Nemesis  []string
	Lasting  []string // the kinds of fault whose targets never came back
	Nodes    []history.NodeID
	Clients  int // 0 if unknown, in which case rows are assigned by process
	Seed     uint64
	Bug      string            // the known bug that was built into the node, if any
	Replay   string            // the command that repeats the run, with the same seed
	Again    string            // the command that replays the recorded operations and faults; needs the run's directory
	Replayed string            // how often that replay reproduced the violation, as a sentence
	Files    map[string]string // contents of the files that Replay needs, by path
	Masked   []string          // the keys of Files in whose contents a placeholder stands for a secret
	Binaries []string          // paths of the store's executables that Replay names
	Attached []string          // paths of files that Replay needs and that are private or too long to quote
	Programs []string          // programs of the store that must be in PATH
	Version  string            // Senkei's version
	Store    string            // the version of the system
	Logs     []string          // lines of the nodes' logs from the time of the violation
	Started  time.Time
	Duration time.Duration // of the whole run
	Promise  string        // the system's stated guarantees, as a sentence; may be empty
	Judged   string        // the isolation level checked, as a sentence; may be empty
	Activity string        // the counts of operations and faults, as a sentence for Markdown; may be empty
	NodeArgs []string      // flags that every node was given
	// Snapshots is the number of snapshot installs that were observed. MembershipChanges is the number of committed
	// membership changes that were observed.
	Snapshots, MembershipChanges int

	Verdict checker.Verdict
	// Checkers says in a sentence how far Porcupine and Senkei's checker agree. It may be empty.
	Checkers string
	// PorcupinePicture is the name of the file next to the page that has Porcupine's picture of one key. If the
	// verdict has a violation on a key, it must be that key. It may be empty.
	PorcupinePicture string
	// Consistency holds the verdicts on the weaker consistency models, or is nil if those models were not checked.
	Consistency *consistency.Result
	// Expectations holds the verdicts on the expectations that the fault schedule states. Each has a Reason.
	Expectations []checker.Verdict
	// Situations says what the run has tested. It may be empty.
	Situations []record.Situation
	// NotTested says what it has not. It may be empty.
	NotTested []record.Omission
	History   history.History
	// If History.Ops is only a sample, set All to iterate over every operation of the run, grouped by key.
	// Otherwise leave it nil. The page draws History.Ops, but takes its counts and latencies from All.
	//
	// A sample in History.Ops must be sorted by ID.
	All iter.Seq2[string, []history.Op]
	// Leaderships lists the periods in which each node believed that it was the leader. If the list is empty,
	// the page draws History.Leaders instead.
	Leaderships []Leadership
	// AnsweredPolls lists the status polls that a node answered. A crashed node is drawn as down until it answers a poll
	// or a client again.
	AnsweredPolls []NodePeriod
	// Downtimes lists the periods in which a node was down although no fault kept it down.
	Downtimes []NodePeriod
	// CrashKinds lists the user's own kinds of fault that end their targets' processes.
	CrashKinds []string
	// Diagnosis is the result of "senkei why", or nil.
	Diagnosis *diagnosis.Diagnosis
	// Trace is nil if no messages were traced.
	Trace     *record.Trace
	Notes     []string // warnings for the reader, such as a fault that could not be injected
	Alongside []string // names of files next to the page, which it links to

	// Facts, if not nil, is what a failed run recorded about its failure. Evidence then lists the files to look into, by
	// their paths from the page.
	Facts    *recorded.Facts
	Evidence []string

	// Figures are shown right below a valid verdict, and below the explanation of any other.
	Figures []record.Figure
	// FuncNames replaces the names of the operations, for a system whose users know them by other names.
	FuncNames map[history.Func]string
}

// NodePeriod is a stretch of time that concerns one node.
type NodePeriod struct {
	Node     history.NodeID
	From, To time.Duration
}

// Mark appears near the beginning of every page. It lets Senkei recognize its own earlier output, which is
// safe to overwrite.
const Mark = `<meta name="generator" content="Senkei">`

// Write writes the page. It fails if w does, or if the page would not fit in MaxBytes.
func Write(w io.Writer, r Report) error {
	text, err := render(r)
	if err != nil {
		return err
	}
	_, err = w.Write(text)
	return err
}

// noteBytes is how much of MaxBytes to hold back when choosing which operations to draw. Two things are added
// after that choice: the list of operations to highlight, and a note on how many were left out.
const noteBytes = 8192

// render renders the page twice: first without operations, to measure the remaining space, and then
// with as many operations as fit.
func render(r Report) ([]byte, error) {
	r = r.withFuncNames()
	p := newPage(r)
	bare, err := p.execute()
	if err != nil {
		return nil, err
	}
	p.draw(r, MaxBytes-noteBytes-len(bare))
	text, err := p.execute()
	if err != nil {
		return nil, err
	}
	if len(text) > MaxBytes {
		return nil, fmt.Errorf("report of %d bytes exceeds %d", len(text), MaxBytes)
	}
	return text, nil
}

// traits returns the traits of the run's runtime.
func (r Report) traits() traits.Runtime { return traits.Of(r.Runtime) }

// all returns an iterator over every operation of the run, grouped by key.
func (r Report) all() iter.Seq2[string, []history.Op] {
	if r.All != nil {
		return r.All
	}
	return r.History.ByKey()
}

// execute renders the page as HTML, from the template report.html.
func (p *page) execute() ([]byte, error) {
	var text bytes.Buffer
	if err := pageTemplate().ExecuteTemplate(&text, "report.html", p); err != nil {
		return nil, fmt.Errorf("render report: %w", err)
	}
	return text.Bytes(), nil
}
