package invariants

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file checks the servers' replies to clients. The expected replies come from the "oracle", an
// oracle.Store. It is an independent state machine to which the Checker applies every committed entry.
//
// A command "has a session" if it carries a client ID and a sequence number, which identify the command
// across retries.

// I12, fresh reads: a linearizable read, with or without a lease, reflects every index that was
// acknowledged to any client before the read began (thesis §6.4).
var freshReads = rulebook.ByID("I12")

// I13, true replies: a reply tells the client what really happened (paper §8; thesis §6.3).
//
//   - If a command succeeds, it was committed and took effect, and the reply carries its result.
//   - If a configuration change succeeds, the configuration in the reply was committed.
//   - If a command and all of its retries are answered with "this had no effect", the command never takes effect.
//     This part is checked only for commands with a sequence number, whose retries can be recognized.
//   - A read or a watch, however stale, reflects the state at the server's applied index.
var trueReplies = rulebook.ByID("I13")

// I14, exactly once: if several committed entries have the same client and sequence number, at most one of
// them takes effect on any server (paper §8; thesis §6.3).
//
// One exception: a client's first command opens its session. If the store evicts that session, a retry of the
// command looks like a new client, and may run again.
//
// The check does not trust the server's session table. It tracks evictions in its own copy of the store
// (oracle.Store), and looks only at the state changes that the server writes.
var exactlyOnce = rulebook.ByID("I14")

// openRequest is a request that was not answered yet.
type openRequest struct {
	request replica.Request
	floor   uint64 // Checker.Floor when the client began the operation
	// These fields record the server's state when the request arrived:
	//   - ledTerm is the term that it was leading, or 0 if it was not the leader.
	//   - round is its latest read round (see roundAck).
	//   - configIndex is the log index of its configuration.
	ledTerm, round, configIndex uint64
	sentTimeoutNow              bool // the server had sent TimeoutNow in ledTerm
}

// commandIndex holds the committed commands, so that the Checker can look up the command that a reply refers
// to. A command with a session is keyed by its client and sequence number. Any other command is keyed by its
// hash.
type commandIndex struct {
	byID        map[commandID]*committedCommand
	sessionless map[uint64][]committedCommand // by hash
	attempts    map[commandID]*attempts
}

// attempts counts how often a command was requested, and how many of those requests were definitely refused.
type attempts struct{ asked, refused int }

func (i *commandIndex) attemptsOf(c *kv.Command) *attempts {
	key := commandID{c.Client, c.Seq}
	if i.attempts[key] == nil {
		i.attempts[key] = &attempts{}
	}
	return i.attempts[key]
}

// commandID identifies a command across retries.
type commandID struct {
	client string
	seq    uint64
}

// committedCommand records a command that was committed, and each log index at which the command took effect.
type committedCommand struct {
	command kv.Command
	effects []effect // the executions that the oracle computed; usually one
	applied uint64   // index at which a server last executed the command, or 0
}

// effect records one execution of a command: the log index at which it took effect, and its result.
type effect struct {
	index  uint64
	result kv.Result
}

func newCommandIndex() commandIndex {
	return commandIndex{
		byID: map[commandID]*committedCommand{}, sessionless: map[uint64][]committedCommand{},
		attempts: map[commandID]*attempts{},
	}
}

// recordCommit records that the command c was committed at the given index, in an entry with the given hash. It
// returns the command's record, or nil if c has no session.
//
// result is the correct result of the entry, which the caller gets by applying the entry to its own copy of
// the store. effective is false if the entry had no effect there, for example because it was a duplicate.
func (i *commandIndex) recordCommit(
	index uint64, c *kv.Command, hash uint64, result kv.Result, effective bool,
) *committedCommand {
	if c.Client == "" {
		i.sessionless[hash] = append(i.sessionless[hash], committedCommand{
			command: *c, effects: []effect{{index, result}},
		})
		return nil
	}
	key := commandID{c.Client, c.Seq}
	one := i.byID[key]
	if one == nil {
		one = &committedCommand{command: *c}
		i.byID[key] = one
	}
	if effective {
		one.effects = append(one.effects, effect{index, result})
	}
	return one
}

// tookEffect reports whether a server really executed c.command, instead of skipping it as a duplicate.
//
// The evidence is change, which lists what the command's log entry did to the server's state. Executing a
// command always updates an item or the client's session, so if neither changed, the command was skipped.
func (c *committedCommand) tookEffect(change *kv.Change) bool {
	if len(change.Items) > 0 {
		return true
	}
	session, changed := change.Sessions[c.command.Client]
	if !changed {
		return false
	}
	return session == nil || session.Seq == c.command.Seq // nil: it did not fit, and was evicted at once
}

// checkExactlyOnce checks that a server did not execute a command a second time. c is the state change that
// the server wrote when it applied a committed entry.
func (ck *Checker) checkExactlyOnce(sv *server, c *kv.Change) {
	w := ck.chain.entries[c.Applied].write
	if w == nil || !w.tookEffect(c) {
		return
	}
	known := func(e effect) bool { return e.index == c.Applied }
	if w.applied != 0 && w.applied != c.Applied && !slices.ContainsFunc(w.effects, known) {
		ck.fail(exactlyOnce, sv,
			"%s applied command %d of client %q at entry %d, although it had already taken effect at entry %d",
			sv.id, w.command.Seq, w.command.Client, c.Applied, w.applied)
	}
	w.applied = c.Applied
}

// checkReply checks a reply to a recorded request.
func (ck *Checker) checkReply(sv *server, r *replica.Reply) {
	q, open := sv.open[r.ID]
	if !open {
		return
	}
	delete(sv.open, r.ID)
	definite := r.Err != nil && r.Err.Definite
	switch req := &q.request; {
	case r.Err != nil && r.Result.Code >= kv.TooLarge && req.Watch == nil: // the store could not execute the command
		ck.checkWrite(sv, &req.Command, &r.Result)
	case definite && req.Command.Client == "" && req.Command.Op != 0:
		ck.consumeSubmission(sv, &req.Command, hashCommand(&req.Command))
	case definite && req.Command.Client != "":
		a := ck.writes.attemptsOf(&req.Command)
		a.refused++
		if r.Err.Code == replica.SessionExpired || r.Err.Code == replica.StaleSequence {
			a.refused = a.asked // all attempts carry the same sequence number, so all are refused
		}
		ck.checkRefused(sv, &req.Command)
	case r.Err != nil || req.Transfer != nil:
	case req.Change != nil:
		ck.checkChange(sv, r)
	case req.Watch != nil:
		ck.checkWatch(sv, req.Watch, &r.Result)
	case req.Read != nil:
		ck.checkRead(sv, req.Read, q.floor, &r.Result)
		ck.checkConfirmed(sv, &q)
	default:
		ck.checkWrite(sv, &req.Command, &r.Result)
	}
}

func (ck *Checker) checkRead(sv *server, read *replica.Read, floor uint64, result *kv.Result) {
	if read.Consistency != replica.Stale {
		if sv.applied < floor {
			ck.fail(freshReads, sv, "%s answered a %s read from its state at entry %d, "+
				"but entry %d had been acknowledged before the read began",
				sv.id, read.Consistency, sv.applied, floor)
		}
		ck.floor = max(ck.floor, sv.applied)
	}
	if want := ck.chain.store.Read(read.Query, sv.applied); !sameResult(&want, result) {
		mistake := "gave a wrong answer to a read"
		if want.More && !result.More && slices.Equal(want.Items, result.Items) {
			mistake = "cut a range read short without saying that more keys follow"
		}
		ck.fail(trueReplies, sv, "%s %s: the read of %s got %s instead of %s, the state at entry %d",
			sv.id, mistake, formatFields(read.Query), formatFields(*result), formatFields(want), sv.applied)
	}
}

// checkWatch checks that a watch returned exactly the changes after w.After, up to result.Revision.
func (ck *Checker) checkWatch(sv *server, w *kv.Watch, result *kv.Result) {
	if result.Revision < w.After || result.Revision > max(w.After, sv.applied) {
		ck.fail(trueReplies, sv,
			"%s told a watch that had reached revision %d to go on from revision %d, with its own state at entry %d",
			sv.id, w.After, result.Revision, sv.applied)
	}
	if want := ck.chain.store.Changes(*w, min(result.Revision, sv.applied)); !slices.Equal(want, result.Events) {
		sent := "the wrong changes"
		if len(result.Events) != len(want) {
			sent = fmt.Sprintf("%s instead of %d", textfmt.Count(len(result.Events), "change"), len(want))
		}
		ck.fail(trueReplies, sv, "%s sent a watch %s: up to entry %d, the watch of %s got %+v instead of %+v",
			sv.id, sent, result.Revision, formatFields(w.Query), result.Events, want)
	}
}

// D35, watch delivery: when a server applies a change that a watch is waiting for, the server answers the watch in the
// same step (the contract of package replica).
var promptWatches = rulebook.ByID("D35")

// checkWatches checks that no open watch has missed a change. It runs after a step that received a
// watch or applied an entry.
func (ck *Checker) checkWatches(sv *server) {
	sv.hasWatch, sv.newWatch = false, false
	// If several watches missed a change, report the lowest ID, so that map order cannot affect the message.
	firstID, firstMissed := uint64(0), 0
	for id, q := range sv.open {
		sv.hasWatch = sv.hasWatch || q.request.Watch != nil
		if q.request.Watch == nil || q.request.Watch.After >= sv.applied {
			continue
		}
		missed := len(ck.chain.store.Changes(*q.request.Watch, sv.applied))
		if missed > 0 && (firstMissed == 0 || id < firstID) {
			firstID, firstMissed = id, missed
		}
	}
	if firstMissed == 0 {
		return
	}

	cause := "applied entry"
	if sv.hasInstalled {
		cause = "installed a snapshot of entry"
	}
	ck.recordDesignDifference(promptWatches, sv, "%s %s %d, but did not tell a waiting watch (request %d) of %s",
		sv.id, cause, sv.applied, firstID, textfmt.Count(firstMissed, "change"))
}

// checkChange checks the successful reply to a membership change. The configuration in the reply must have
// been committed.
func (ck *Checker) checkChange(sv *server, r *replica.Reply) {
	for i := len(ck.chain.configs) - 1; i >= 0; i-- {
		if p := &ck.chain.configs[i]; sameServers(p.configuration, r.Configuration) {
			ck.floor = max(ck.floor, p.index)
			return
		}
	}
	ck.fail(trueReplies, sv, "%s answered a change of the members with the configuration (%v), which was never committed",
		sv.id, r.Configuration)
}

// checkWrite checks the result that a server returned for the command c, by comparing it with the correct
// result of c's committed entry. If the client retried c within a session, the log may hold several entries for
// c. checkWrite then uses the entry that was executed, and ignores the duplicates.
func (ck *Checker) checkWrite(sv *server, c *kv.Command, result *kv.Result) {
	if c.Client == "" {
		ck.checkSessionlessWrite(sv, c, result)
		return
	}
	w := ck.writes.byID[commandID{c.Client, c.Seq}]
	switch {
	case w == nil:
		ck.fail(trueReplies, sv, "%s confirmed command %d of client %q, which was never committed",
			sv.id, c.Seq, c.Client)
	case !sameCommand(&w.command, c):
		ck.fail(trueReplies, sv,
			"%s confirmed command %d of client %q, but a different command was committed under that number",
			sv.id, c.Seq, c.Client)
	case len(w.effects) == 0:
		ck.fail(trueReplies, sv, "%s confirmed command %d of client %q, which had no effect", sv.id, c.Seq, c.Client)
	case w.applied == 0:
		ck.fail(trueReplies, sv, "%s answered command %d of client %q, but did not record it in the client's session: "+
			"the result was %s", sv.id, c.Seq, c.Client, formatFields(*result))
	default:
		ck.checkResult(sv, c, w, result)
	}
}

// checkRefused checks that a refused command did not take effect. The command counts as refused if every
// attempt to submit it got a definite error, one that promises no effect.
func (ck *Checker) checkRefused(sv *server, c *kv.Command) {
	w, a := ck.writes.byID[commandID{c.Client, c.Seq}], ck.writes.attemptsOf(c)
	if w == nil || a.asked == 0 || a.refused < a.asked {
		return
	}
	for _, e := range w.effects {
		if e.result.Code == kv.Done {
			ck.fail(trueReplies, sv, "%s told client %q that its command %d had no effect, but it took effect at entry %d",
				sv.id, c.Client, c.Seq, e.index)
		}
	}
}

// checkResult checks that a reply's result is the one that the oracle computed for c. If c took effect more
// than once (see exactlyOnce), any of its results is accepted.
func (ck *Checker) checkResult(sv *server, c *kv.Command, w *committedCommand, result *kv.Result) {
	for i := range w.effects {
		if e := &w.effects[i]; sameResult(&e.result, result) {
			ck.floor = max(ck.floor, e.index)
			return
		}
	}
	e := w.effects[0]
	ck.fail(trueReplies, sv, "%s gave a wrong result for a client's %s: command %d of client %q got %s instead of %s, "+
		"its result at entry %d",
		sv.id, describeCommand(c), c.Seq, c.Client, formatFields(*result), formatFields(e.result), e.index)
}

// checkSessionlessWrite checks the result that a server returned for a command without a session. Such a
// command has no ID, so its committed entry is found by content. Each entry can account for only one reply.
func (ck *Checker) checkSessionlessWrite(sv *server, c *kv.Command, result *kv.Result) {
	key := hashCommand(c)
	fitting := ck.writes.sessionless[key]
	for i := range fitting {
		if w := &fitting[i]; sameCommand(&w.command, c) && sameResult(&w.effects[0].result, result) {
			ck.floor = max(ck.floor, w.effects[0].index)
			ck.writes.sessionless[key] = append(fitting[:i], fitting[i+1:]...)
			return
		}
	}
	if len(fitting) == 0 {
		ck.fail(trueReplies, sv, "%s acknowledged a client's %s, although no entry for it was committed: the result was %s",
			sv.id, describeCommand(c), formatFields(*result))
	}
	ck.fail(trueReplies, sv, "%s acknowledged a client's %s with a result that no committed entry explains: the result was %s",
		sv.id, describeCommand(c), formatFields(*result))
}

// hashCommand returns the hash of an entry that holds the command.
func hashCommand(c *kv.Command) uint64 {
	return hashEntry(&raft.Entry{Kind: raft.Command, Data: kv.Encode(*c)})
}

// sameCommand reports whether two valid commands are the same.
func sameCommand(a, b *kv.Command) bool {
	x, y := *a, *b
	x.Txn, y.Txn = nil, nil
	if x != y {
		return false
	}
	if a.Txn == nil || b.Txn == nil {
		return a.Txn == b.Txn
	}
	return sameTxn(a.Txn, b.Txn)
}

func sameTxn(a, b *kv.Txn) bool {
	return slices.Equal(a.Compares, b.Compares) && slices.EqualFunc(a.Then, b.Then, sameOp) &&
		slices.EqualFunc(a.Else, b.Else, sameOp)
}

func sameOp(a, b kv.TxnOp) bool {
	if a.Query == nil || b.Query == nil {
		return a == b
	}
	return *a.Query == *b.Query
}

// sameResult reports whether two results are equal. Nil and empty slices count as equal.
func sameResult(a, b *kv.Result) bool {
	sameOutcome := a.Code == b.Code && a.Succeeded == b.Succeeded && a.FailedOp == b.FailedOp
	sameValue := a.Value == b.Value && a.Found == b.Found && a.Swapped == b.Swapped
	samePage := a.More == b.More && slices.Equal(a.Items, b.Items) && slices.Equal(a.Events, b.Events)
	if !sameOutcome || !sameValue || !samePage {
		return false
	}
	return a.Revision == b.Revision &&
		slices.EqualFunc(a.Results, b.Results, func(a, b kv.Result) bool { return sameResult(&a, &b) })
}

// formatFields formats the non-zero fields of a query, result or event, as in {Code: done, Value: "w"}.
func formatFields(v any) string {
	var set []string
	for field, value := range reflect.ValueOf(v).Fields() {
		if !value.IsZero() {
			format := "%s: %+v"
			if value.Kind() == reflect.String {
				format = "%s: %q"
			}
			set = append(set, fmt.Sprintf(format, field.Name, value))
		}
	}
	return "{" + strings.Join(set, ", ") + "}"
}

// I32, no extra commits: a command that clients submitted n times is committed at most n times, even if the
// network duplicates messages (paper §8). Commands that expire leases are exempt, because the leader proposes them
// itself.
//
// A refused attempt does not count towards n. If clients submit a command three times, and one attempt gets an
// error that promises "no effect", then only two commits are allowed. This part applies only to commands without a
// session. Rule I13 (trueReplies) covers the refusal of a command that has a session.
var noExtraCommits = rulebook.ByID("I32")

// consumeSubmission checks the rule noExtraCommits for the command c, whose hash (see hashCommand) is hash. It is
// called when c is committed. If c has no session, it is also called when c is definitely refused.
//
// ck.pending counts how often clients have submitted each command. Each call uses up one submission, so the rule is
// broken if the count drops below zero. That is only a warning, and the other checks continue. A kv.Expire command
// is exempt, because the leader proposes it without a client.
func (ck *Checker) consumeSubmission(sv *server, c *kv.Command, hash uint64) {
	if c.Op == kv.Expire {
		return
	}
	ck.pending[hash]--
	if ck.pending[hash] < 0 {
		ck.warn(noExtraCommits, sv, "%s committed or refused a %s of key %q once more than clients had asked for it",
			sv.id, c.Op, c.Key)
	}
}
