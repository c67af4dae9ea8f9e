package invariants

import (
	"fmt"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// Disk gives the checks access to a server's durable data. That is the data that the server read at startup,
// plus the writes that have become durable since then.
type Disk interface {
	// DurableHard returns Raft's hard state: the term and the vote that are stored on disk.
	DurableHard() raft.HardState
	// DurableTerm returns the term of the stored log entry at the given index. It also accepts the index that
	// DurableBase returns, although the log no longer holds that entry. For any other index outside the log,
	// ok is false.
	DurableTerm(index uint64) (term uint64, ok bool)
	// DurableBase returns the index at which the log on disk was last compacted. The first entry on disk has
	// the next index.
	DurableBase() uint64
}

// Checker accumulates the state needed to check the invariants of one run. It never discards a log entry, and
// needs a few megabytes for a few thousand entries. A Checker is not safe for concurrent use.
//
// This file holds the Checker's state and the events that drive it. The rules are in the other files, by
// topic. Stepped runs their checks in a fixed order, because later checks use the log and the indexes
// that earlier checks update.
type Checker struct {
	margin  uint64
	bounds  limits.Bounds
	servers []*server // in order of first start; few enough for a linear search
	ballots []ballot  // votes, in the order given
	// voteRequests holds the vote requests that candidates have sent.
	voteRequests []candidacy
	// permits holds the messages that allow a server to campaign: granted pre-votes and TimeoutNow messages.
	permits     []campaignPermit
	pending     map[uint64]int // unused submissions, by command hash; see consumeSubmission
	leaders     []leadership   // in ascending order of terms
	termCommits []termCommit   // in ascending order of terms
	seen        entryIndex
	chain       chain
	writes      commandIndex
	floor       uint64
	broken      *Violation
	warning     *Violation
	difference  *Violation
}

// server is the Checker's record of one server, across restarts.
type server struct {
	id           raft.ID
	alive        bool
	incarnations int
	disk         Disk // nil once it was wiped
	log          logCopy
	writtenIndex uint64 // highest log index that the server has handed to its disk
	promised     promises
	hard         raft.HardState         // the latest vote that it wrote, with its term
	round        uint64                 // its latest read round in this incarnation
	roundAcks    []roundAck             // by ascending term
	open         map[uint64]openRequest // by Request.ID, in this incarnation
	// hasWatch is true if the server may have an unanswered watch request. newWatch is true if a watch
	// request has arrived since the server's latest step.
	hasWatch, newWatch bool

	// The server's state after its latest step:
	role            raft.Role
	ledTerm         uint64 // the latest term that it led
	transferTerm    uint64 // the latest term in which it sent TimeoutNow
	commit, applied uint64
	maxApplied      uint64 // highest applied index over all incarnations
	configIndex     uint64 // index of the latest configuration in its log
	sentSnapshot    uint64 // index of the latest snapshot that it sent and that was checked
	hasRestarted    bool   // it has taken no step since a restart

	// The following fields describe only the current step, and are reset for each step.
	truncatedAt  uint64         // lowest index whose entry was removed or replaced, or maxIndex
	changes      []configChange // configuration entries that this server created
	lastProposal uint64         // index of the latest command that it appended as leader, or 0
	firstApplied uint64         // index of the next entry to apply when the step began
	hasInstalled bool           // it replaced its state with a snapshot
}

const maxIndex = ^uint64(0)

// Violation is a broken invariant.
type Violation struct {
	Invariant string // the rule's ID, such as "I1"
	Name      string // such as "election safety"
	Server    raft.ID
	Text      string // one sentence without its full stop: who did what, with indexes and terms
}

// String returns the whole violation in one line.
func (v Violation) String() string { return fmt.Sprintf("%s (%s): %s", v.Name, v.Invariant, v.Text) }

func newViolation(r rulebook.Rule, sv *server, format string, args ...any) *Violation {
	return &Violation{Invariant: r.ID, Name: r.Name, Server: sv.id, Text: fmt.Sprintf(format, args...)}
}

// warn records a violation of a safety rule, and lets the checks continue. If later checks assume that the
// rule holds, call Checker.fail instead, which stops them.
func (ck *Checker) warn(r rulebook.Rule, sv *server, format string, args ...any) {
	if ck.warning == nil {
		ck.warning = newViolation(r, sv, format, args...)
	}
}

// recordDesignDifference records that a server did not behave exactly as Senkei's Raft implementation is
// designed to. Such a difference need not be a bug, so all checks continue.
func (ck *Checker) recordDesignDifference(r rulebook.Rule, sv *server, format string, args ...any) {
	if ck.difference == nil {
		ck.difference = newViolation(r, sv, format, args...)
	}
}

// New returns a Checker for a new cluster whose initial configuration is founding. margin and bounds must be
// the servers' Config.SnapshotMargin and Config.Bounds.
//
// The Checker has to see the cluster's whole life. So when a server starts for the first time, its disk must either
// be blank, or be the initial disk of an original member, as returned by replica.Founding.
func New(founding raft.Configuration, margin uint64, bounds limits.Bounds) *Checker {
	margin = replica.Config{SnapshotMargin: margin}.WithDefaults().SnapshotMargin
	l := &Checker{margin: margin, bounds: bounds.WithDefaults(), writes: newCommandIndex(), pending: map[uint64]int{}}
	first := raft.Entry{Index: 1, Term: 1, Kind: raft.Reconfigure, Configuration: &founding}
	l.seen.add(&first, 0, hashEntry(&first))
	l.chain = newChain(&first, l.bounds)
	return l
}

// Broken returns the first broken invariant, or nil. Nothing is checked once an invariant is broken.
func (ck *Checker) Broken() *Violation { return ck.broken }

// Slight returns the first slight violation of a safety rule, or nil if there was none. A violation is slight
// if it has done no harm yet. For example, a server votes for a candidate with a stale log, but the candidate
// loses. The checks continue after such a violation.
func (ck *Checker) Slight() *Violation { return ck.warning }

// Difference returns the first occasion on which a server did not behave exactly as Senkei's Raft
// implementation is designed to, or nil if there was none. Such a difference need not be a bug, so it does not
// stop the checks.
func (ck *Checker) Difference() *Violation { return ck.difference }

// Floor returns the highest log index that has been acknowledged to any client. A linearizable read that
// begins now must reflect at least this index.
//
// A reply to a write or a membership change acknowledges the index of its entry. A reply to a linearizable read
// acknowledges the server's applied index.
func (ck *Checker) Floor() uint64 { return ck.floor }

// Expired returns the index of the latest entry that expired a lease, or 0.
func (ck *Checker) Expired() uint64 { return ck.chain.expired }

// Started records that a server has started or restarted, and checks the state found on its disk.
func (ck *Checker) Started(id raft.ID, found replica.Disk, disk Disk) {
	sv := ck.find(id)
	if sv == nil {
		sv = &server{id: id}
		ck.servers = append(ck.servers, sv)
	}
	sv.alive = true
	sv.disk = disk
	sv.role = raft.Follower
	sv.open = map[uint64]openRequest{}
	sv.incarnations = sv.incarnations + 1
	sv.hasRestarted = sv.incarnations > 1
	sv.sentSnapshot = 0
	sv.round = 0
	sv.hard = found.Hard
	ck.runChecks(func() {
		ck.checkRecovered(sv, &found)
		ck.recoverLog(sv, &found)
		ck.recoverState(sv, &found)
	})
}

// Stopped records that a server has crashed. Its disk survives.
func (ck *Checker) Stopped(id raft.ID) { ck.mustBeRunning(id).alive = false }

// Wiped records that a server's disk is permanently lost. The server must not start again under the same ID,
// because it would have forgotten votes and acknowledgements that other servers still rely on.
func (ck *Checker) Wiped(id raft.ID) {
	if sv := ck.find(id); sv != nil {
		sv.alive, sv.disk = false, nil
	}
}

// Requested records that a client's request, or a retry of it, has reached a server. A reply is checked only
// if its request was recorded this way.
//
// floor is the log index that a linearizable read must reflect. Pass the value that [Checker.Floor] returned
// when the client began the operation.
func (ck *Checker) Requested(id raft.ID, r replica.Request, floor uint64) {
	sv := ck.mustBeRunning(id)
	q := openRequest{request: r, floor: floor, round: sv.round, configIndex: sv.configIndex}
	if sv.role == raft.Leader {
		q.ledTerm, q.sentTimeoutNow = sv.ledTerm, sv.transferTerm == sv.ledTerm
	}
	sv.open[r.ID] = q
	if r.Watch != nil {
		sv.hasWatch, sv.newWatch = true, true
	}
	isQuery := r.Read != nil || r.Watch != nil
	isAdmin := r.Change != nil || r.Transfer != nil
	if !isQuery && !isAdmin {
		ck.pending[hashCommand(&r.Command)]++
		if r.Command.Client != "" {
			ck.writes.attemptsOf(&r.Command).asked++
		}
	}
}

// Stepped checks one step of a server, given the step's effects and the server's status after the step. It
// must be called before any of the effects is carried out.
//
// log is the server's in-memory log after the step, and starts at index s.FirstIndex. The server may hand these entries
// to its disk in a later step. If log is nil, Stepped learns about entries only from the server's disk writes, and so
// assumes that a server starts writing an entry in the step that appends it.
func (ck *Checker) Stepped(id raft.ID, effects []replica.Effect, s replica.Status, log []raft.Entry) {
	sv := ck.mustBeRunning(id)
	ck.runChecks(func() {
		sv.truncatedAt = maxIndex
		sv.changes = sv.changes[:0]
		sv.lastProposal = 0
		sv.firstApplied, sv.hasInstalled = sv.applied+1, false
		led, end := sv.ledTerm, sv.log.last()
		more := ck.checkSent(sv, effects, &s)
		ck.copyUnwrittenEntries(sv, log)
		ck.checkLog(sv, &s)
		ck.checkAppendOnly(sv, &s, led, end)
		ck.checkCommit(sv, &s)
		if more {
			ck.checkCommittedEffects(sv, effects)
		}
		ck.checkState(sv, &s, effects)
		ck.checkGrowth(sv, &s)
		watchMayBeDue := sv.applied >= sv.firstApplied || sv.newWatch
		if sv.hasWatch && watchMayBeDue {
			ck.checkWatches(sv)
		}
		sv.role, sv.configIndex = s.Role, s.ConfigurationIndex
		sv.hasRestarted = false
	})
}

// runChecks calls the given function, unless an invariant is already broken. If a check in that function
// fails, Checker.fail panics to skip the remaining checks. runChecks recovers from that panic.
func (ck *Checker) runChecks(checks func()) {
	if ck.broken != nil {
		return
	}
	defer func() {
		if ck.broken != nil {
			_ = recover() // the panic came from ck.fail; any other panic propagates
		}
	}()
	checks()
}

// checkSent checks the messages that a server sent and the disk writes that it issued in a step, in order.
//
// This is the first of two passes over the step's effects. The result reports whether there is any work for
// the second pass, checkCommittedEffects.
func (ck *Checker) checkSent(sv *server, effects []replica.Effect, s *replica.Status) (more bool) {
	for _, e := range effects {
		switch e := e.(type) {
		case replica.Send:
			if e.Message != nil {
				ck.checkMessage(sv, e.Message, s.Term)
				more = more || e.Message.Type == raft.Snapshot
			}
		case replica.Persist:
			ck.checkPersist(sv, &e)
			more = more || e.Install != nil
		case replica.Apply, replica.Reply, replica.Compact:
			more = true
		}
	}
	return more
}

// checkCommittedEffects compares a step's snapshots, applied changes, replies and compactions with the
// committed entries. It is the second pass over the step's effects, after checkSent.
//
// The caller must first record the server's new commit index, so that the Checker knows the entries that were
// committed in this step.
func (ck *Checker) checkCommittedEffects(sv *server, effects []replica.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case replica.Send:
			if e.Message != nil && e.Message.Type == raft.Snapshot {
				ck.checkSentSnapshot(sv, e.Message.Meta)
			}
		case replica.Persist:
			if e.Install != nil {
				sv.applied, sv.hasInstalled = e.Install.Meta.Index, true
			}
		case replica.Apply:
			ck.checkApply(sv, &e.Change)
		case replica.Reply:
			ck.checkReply(sv, &e)
		case replica.Compact:
			ck.checkCompaction(sv, &e.Meta)
		}
	}
}

// find returns the server with this ID, or nil if it never started.
func (ck *Checker) find(id raft.ID) *server {
	for _, sv := range ck.servers {
		if sv.id == id {
			return sv
		}
	}
	return nil
}

// mustBeRunning returns the server with this ID, and panics if it is not running.
func (ck *Checker) mustBeRunning(id raft.ID) *server {
	sv := ck.find(id)
	if sv == nil || !sv.alive {
		panic(fmt.Sprintf("invariants: the server %q was not started", id))
	}
	return sv
}

// fail records a violation and aborts the checks with a panic that runChecks recovers. It never returns,
// so the code after a check can assume that the rule holds.
func (ck *Checker) fail(r rulebook.Rule, sv *server, format string, args ...any) {
	ck.broken = newViolation(r, sv, format, args...)
	panic(ck.broken)
}
