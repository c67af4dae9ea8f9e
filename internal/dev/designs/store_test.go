//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"text/template"
	"time"
)

// The workloads, by their names in senkei.
const (
	registers   = "register" // the default workload, which has some deletes too
	txnRegister = "txn-register"
	txnAppend   = "txn-append"
	queue       = "queue"
	locks       = "lock"
)

var (
	workloads        = []string{registers, txnRegister, txnAppend, queue, locks}
	readingWorkloads = []string{registers, txnRegister, txnAppend}

	// A client releases its lock at once, and a failed release proves nothing. So a lost lock hardly ever shows.
	dataWorkloads = []string{registers, txnRegister, txnAppend, queue}
)

// A deleteHabit says how a store treats deletes, and how they are described.
type deleteHabit struct {
	name, flag    string
	isDescribed   bool
	hasDeniedRule bool // a rule says that a denied delete has failed
}

var (
	deletesWork        = deleteHabit{name: "deletes-work", flag: "work", isDescribed: true}
	deletesUndescribed = deleteHabit{name: "deletes-undescribed", flag: "work"}
	deletesFail        = deleteHabit{name: "deletes-fail", flag: "denied", isDescribed: true, hasDeniedRule: true}

	// No rule names the denial, nor the answer to a read of a tombstone.
	deletesUnclear   = deleteHabit{name: "deletes-unclear", flag: "denied", isDescribed: true}
	deletesTombstone = deleteHabit{name: "deletes-tombstone", flag: "tombstone", isDescribed: true}
	deletesGone      = deleteHabit{name: "deletes-gone", flag: "gone", isDescribed: true}
)

// A store is a cell with its habits, and with the settings of its user. An empty setting leaves senkei's default.
type store struct {
	cell
	drawSeed uint64 // the argument of [drawStore]; 0 in the table

	// emptyValue is the JSON value that a refused cas reports for an empty key. If there is none, the store has an
	// answer of its own for that, and the description has a rule that says absent.
	emptyValue string
	deletes    deleteHabit
	// dropsWrites is set if a follower never answers a write that it cannot forward.
	dropsWrites bool
	// exit is "status" or "signal" if one node ends once, for a reason outside the store.
	exit string

	workload           string
	promisesMajority   bool
	recover, opTimeout time.Duration
	rate               string
}

// breaksPromise reports whether the store deserves the verdict INVALID.
func (s store) breaksPromise() bool {
	return s.defectBreaksDesign() || s.breaksAvailability()
}

func (s store) defectBreaksDesign() bool {
	if s.design == fixedDesign {
		return s.defect.breaksFixed
	}
	return s.defect.breaksElecting
}

func (s store) breaksAvailability() bool {
	return s.promisesMajority && (s.design == fixedDesign || s.defect.needsAllNodes)
}

// mayBeUnknown reports whether a run may lack the evidence that the store is correct. That is so if a node has exited,
// or if the writers may wait for dropped writes during much of the time to recover.
func (s store) mayBeUnknown() bool {
	return s.exit != "" || (s.dropsWrites && 2*s.opTimeout >= cmp.Or(s.recover, time.Minute))
}

// isHiddenBy reports whether the omission bears on a way in which the store is broken. Nearly every run leaves some
// scenes unfinished, so that omission counts only if it names a scene that aims at the defect.
func (s store) isHiddenBy(o omission) bool {
	var causes []string
	if s.defectBreaksDesign() {
		causes = append(causes, s.defect.hiddenBy...)
	}
	if s.breaksAvailability() {
		causes = append(causes, noBareMajority...)
	}
	if s.breaksAvailability() && s.design == fixedDesign { // it breaks its promise only when it loses its primary
		causes = append(causes, "failover")
	}

	names := []string{o.Name}
	if o.Name == "scenes" {
		names = strings.FieldsFunc(o.Remedy, func(r rune) bool { return strings.ContainsRune(" ,.", r) })
	}
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(causes, name) })
}

// traits returns a word for each choice that was drawn.
func (s store) traits() []string {
	traits := append(s.cell.traits(), s.workload)
	addIf := func(condition bool, trait string) {
		if condition {
			traits = append(traits, trait)
		}
	}

	addIf(s.workload == registers, "empty="+cmp.Or(s.emptyValue, "absent"))
	addIf(s.workload == registers, s.deletes.name)
	addIf(s.dropsWrites, "drops-writes")
	addIf(s.exit != "", "exit="+s.exit)

	addIf(s.promisesMajority, "available")
	addIf(s.recover != 0, fmt.Sprint("recover=", s.recover))
	addIf(s.opTimeout != 0, fmt.Sprint("op-timeout=", s.opTimeout))
	addIf(s.rate != "", "rate="+s.rate)
	return traits
}

func (s store) String() string {
	if s.drawSeed == 0 {
		return s.cell.String()
	}
	return fmt.Sprint("store-", s.drawSeed, ",", strings.Join(s.traits(), ","))
}

// repeatCommand returns the command that runs this store alone, and keeps its runs.
func (s store) repeatCommand() string {
	command := fmt.Sprint("make test-designs KEEP=store STORES=", s.drawSeed)
	if s.drawSeed == 0 {
		command = fmt.Sprint("make test-designs KEEP=store CELLS=", s.cell)
	}

	if *executable != "" {
		command += " EXECUTABLE=" + *executable
	}
	return command
}

// description returns the store's YAML description. It has only fields that the last two releases know.
func (s store) description() ([]byte, error) {
	// The description has templates of its own, with the usual delimiters.
	t, err := template.New("chameleon.yaml.tmpl").Delims("<%", "%>").ParseFiles("testdata/chameleon.yaml.tmpl")
	if err != nil {
		return nil, err
	}

	var text strings.Builder
	err = t.Execute(&text, map[string]any{
		"Nodes":             s.nodes,
		"Flags":             s.nodeFlags(),
		"PromisesMajority":  s.promisesMajority,
		"Recover":           s.recover,
		"HasLeader":         s.hasLeader,
		"ClientsFindLeader": s.clientsFindLeader(),
		"HasAbsentRule":     s.emptyValue == "",
		"HasDelete":         s.deletes.isDescribed,
		"HasDeniedRule":     s.deletes.hasDeniedRule,
	})
	return []byte(text.String()), err
}

// clientsFindLeader reports whether clients ask only the leader, as the guide advises for followers that refuse.
func (s store) clientsFindLeader() bool { return s.design == "refuse" && s.hasLeader }

func (s store) nodeFlags() []string {
	return []string{
		"-design=" + s.design,
		"-defect=" + s.defect.name,
		"-election=" + cmp.Or(s.election, "300ms"),
		"-empty-value=" + s.emptyValue,
		"-deletes=" + s.deletes.flag,
		fmt.Sprint("-drops-writes=", s.dropsWrites),
		"-exit=" + s.exit,
	}
}

// runFlags returns the flags of "senkei run" that the store's user gives.
func (s store) runFlags() (flags []string) {
	if s.workload != registers {
		flags = append(flags, "--workload="+s.workload)
	}
	if s.opTimeout != 0 {
		flags = append(flags, fmt.Sprint("--op-timeout=", s.opTimeout))
	}
	if s.rate != "" {
		flags = append(flags, "--rate="+s.rate)
	}
	return flags
}

// runSeed derives the seed of the store's run from that of the test. With a shared seed, all stores would get much the
// same faults.
func (s store) runSeed(seed uint64) uint32 {
	return crc32.ChecksumIEEE(fmt.Append(nil, s, seed))
}
