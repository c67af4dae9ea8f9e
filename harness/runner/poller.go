package runner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/polling"
	"senkei/harness/record/recovery"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

const (
	// The checks tell Senkei's own stalls by these two times.
	pollEvery   = polling.Pause
	pollTimeout = polling.Timeout

	// On virtual time, polls would cost more than a light load does. So while the answers stay the same, the pause
	// grows to these limits.
	faultyPollPauseMax = 400 * time.Millisecond
	calmPollPauseMax   = 1600 * time.Millisecond
)

// poller is a loop.Task that polls every node's status and records the leader of each new term.
//
// The results serve three purposes: showing progress, aiming faults at the leader, and checking the
// expectations that the schedule states. They are always slightly stale, so the history is never checked
// against them.
//
// For a leaderless system, the poller learns only which nodes are serving. If the cluster cannot even report
// that, all nodes are assumed to be serving.
//
// In a system with several roles, some nodes can never lead. The poller calls them "supporting" nodes. It
// asks them only whether they are serving, and does not log their answers.
type poller struct {
	cluster  cluster.Cluster
	status   func(ctx context.Context, n history.NodeID) (cluster.Status, error) // nil if nodes cannot be polled
	leaders  bool                                                                // whether polls name a leader
	recorder loop.Recorder
	log      *observationLog
	onPoll   func([]cluster.Status, time.Duration) // called after each poll, with terms that only rise
	pauseMax func() time.Duration                  // how long the next pause may be
	timeout  func() time.Duration                  // of the next poll

	nodes      []history.NodeID // the nodes whose status is polled
	supporting []history.NodeID // the nodes that cannot lead; only asked whether they serve
	prober     cluster.Prober

	terms       syntheticTerms
	tracker     polling.LeaderTracker
	polling     bool
	next        time.Duration
	pause       time.Duration         // between the latest poll and the next
	previous    []polling.Observation // the answers of the poll before
	answers     []polling.Observation // the current poll's answers; do not read until it completes
	unready     []string              // supporting nodes that did not serve in the current poll
	silent      []string              // nodes that did not answer the latest poll
	stillLeads  bool                  // the latest leader claimed to lead in the latest poll
	recoveredAt time.Duration         // start of the latest poll in which all nodes followed one leader, or served
	equalAt     time.Duration         // start of the latest poll in which all logs were equal
	began       time.Duration

	replies map[history.NodeID]*pollReplies // an entry for each polled node
	// crashed lists the nodes that have stopped for good. Their silence is logged, and otherwise ignored.
	crashed []history.NodeID

	// termsMayLag lets a follower report an old term, as etcd does from a snapshot until the next entry. It is set if the
	// run compares replicas, which shows a follower that is really stuck.
	termsMayLag bool
}

// pollReplies describes how one node has replied to the polls.
type pollReplies struct {
	err         error // of the current poll; do not read until it completes
	hasAnswered bool
	answeredAt  time.Duration // start of the latest poll that it answered
	failures    int           // polls since then
	lastErr     error
}

func newPoller(c cluster.Cluster, rec loop.Recorder, log *observationLog) *poller {
	p := &poller{cluster: c, recorder: rec, log: log, recoveredAt: -1, equalAt: -1}
	p.timeout = func() time.Duration { return pollTimeout }
	p.nodes = c.Nodes()
	p.prober, _ = cluster.As[cluster.Prober](c) // nil if the cluster is not a Prober
	if o, err := cluster.As[cluster.Observer](c); err == nil {
		p.status, p.leaders = o.Status, true
		p.nodes = cluster.RolesOf(c).LeaderNodes()
		if p.prober != nil {
			p.supporting = withoutNodes(c.Nodes(), p.nodes)
		}
	} else if p.prober != nil {
		p.status = func(ctx context.Context, n history.NodeID) (cluster.Status, error) {
			return cluster.Status{Node: n}, p.prober.Ready(ctx, n)
		}
	}

	p.replies = map[history.NodeID]*pollReplies{}
	for _, n := range slices.Concat(p.nodes, p.supporting) {
		p.replies[n] = &pollReplies{}
	}
	return p
}

// Due implements loop.Task. It starts a poll of the nodes if it is time for one, and returns when it should
// be called again.
func (p *poller) Due(now time.Duration) (time.Duration, error) {
	if p.pause > pollEvery { // a fault may have begun meanwhile
		p.next = min(p.next, p.began+p.pauseMax())
	}
	if p.status != nil && !p.polling && now >= p.next {
		p.polling, p.began = true, now
		p.cluster.Act(&cluster.Action{Name: "ask every node", Timeout: p.timeout(), Do: p.poll, Done: p.finishPoll})
	}
	return max(p.next, now+pollEvery), nil
}

// resetBackoff ends a pause that has grown on virtual time, and lets the next ones begin again at pollEvery.
func (p *poller) resetBackoff() {
	p.next = min(p.next, p.began+pollEvery)
	p.previous = nil
}

func (p *poller) poll(ctx context.Context) error {
	answers := make([]polling.Observation, len(p.nodes))
	var wg sync.WaitGroup
	for _, n := range p.supporting {
		wg.Go(func() { p.replies[n].err = p.prober.Ready(ctx, n) })
	}
	for i, n := range p.nodes {
		wg.Go(func() {
			// An error is expected from a node that is down or cut off. Such a node is recorded as silent.
			status, err := p.status(ctx, n)
			if err != nil {
				status = cluster.Status{Node: n}
			}
			p.replies[n].err = err
			answers[i] = polling.Observation{Unresponsive: err != nil, Status: status}
		})
	}
	wg.Wait()
	p.answers, p.unready = answers, nil
	for _, n := range p.supporting {
		if p.replies[n].err != nil {
			p.unready = append(p.unready, string(n))
		}
	}
	return nil
}

// finishPoll processes the nodes' replies to a completed status poll. It logs them, and notes whether the
// cluster has recovered. If a new term has a leader, it adds a leader change to the history.
func (p *poller) finishPoll(error) error {
	now := p.cluster.Now()
	p.polling = false
	for i := range p.answers {
		p.answers[i].SentAt, p.answers[i].ReceivedAt = p.began, now
	}
	for _, replies := range p.replies {
		replies.add(p.began)
	}
	p.terms.fill(p.answers)
	if err := p.log.add(p.answers); err != nil {
		return err
	}
	p.answers = slices.DeleteFunc(p.answers, func(o polling.Observation) bool { return slices.Contains(p.crashed, o.Node) })
	p.unready = slices.DeleteFunc(p.unready, func(n string) bool { return slices.Contains(p.crashed, history.NodeID(n)) })

	isNewLeader := p.tracker.Add(p.answers)
	var newest cluster.Status
	var answers []cluster.Status
	p.silent = slices.Clone(p.unready)
	for _, s := range p.answers {
		if s.Unresponsive {
			p.silent = append(p.silent, string(s.Node))
			continue
		}
		answers = append(answers, p.tracker.WithRisingTerm(s).Status)
		if s.IsLeader && s.Term > newest.Term {
			newest = s.Status
		}
	}
	if p.allFollow(newest) && len(p.unready) == 0 {
		p.recoveredAt = p.began
		if p.logsEqual() {
			p.equalAt = p.began
		}
	}
	p.onPoll(answers, now)
	if slices.EqualFunc(p.answers, p.previous, sameLeadership) && newest.IsLeader == p.leaders {
		p.pause = min(2*p.pause, p.pauseMax())
	} else {
		p.pause = pollEvery
	}
	p.previous, p.next = p.answers, now+p.pause

	leader := p.latestLeader()
	p.stillLeads = slices.ContainsFunc(answers, func(s cluster.Status) bool { return s.Node == leader && s.IsLeader })
	if !isNewLeader {
		return nil
	}
	return p.recorder.Leader(leader, p.storeTerm(), now)
}

// latestLeader returns the node that was last seen to take over. It may be down by now.
func (p *poller) latestLeader() history.NodeID {
	leader, _ := p.tracker.Leader()
	return leader
}

// currentLeader returns the latest leader, or "" if it has since stepped down or stopped answering.
func (p *poller) currentLeader() history.NodeID {
	if !p.stillLeads {
		return ""
	}
	return p.latestLeader()
}

func sameLeadership(a, b polling.Observation) bool {
	return a.Unresponsive == b.Unresponsive && a.Leader == b.Leader && a.Term == b.Term
}

// pollPauseMax returns the longest pause between two polls that the run can afford at present.
func (r *run) pollPauseMax() time.Duration {
	switch {
	case !r.test.Traits().SimulatesPrograms() || len(r.outcome.Expect) > 0 || r.injector.NeedsStatus():
		return pollEvery
	case r.injector.Idle():
		return calmPollPauseMax
	}
	return faultyPollPauseMax
}

// pollTimeout returns how long the next poll may take.
func (r *run) pollTimeout() time.Duration {
	if r.outcome.Healed == 0 {
		return pollTimeout
	}
	return r.test.PollTimeoutAfterHealing(r.cluster.Now() - time.Duration(r.outcome.Healed))
}

// storeTerm returns the latest leader's term, or 0 if the store reports none. A counted term is not shown,
// because a reader would look for it in the nodes' logs.
func (p *poller) storeTerm() uint64 {
	_, term := p.tracker.Leader()
	if term == p.terms.number {
		return 0
	}
	return term
}

// allFollow reports whether every node answered the latest poll, and named the same leader and term as
// leaderStatus, the leader's own answer. In a leaderless system, it is enough that every node answered.
func (p *poller) allFollow(leaderStatus cluster.Status) bool {
	return leaderStatus.IsLeader == p.leaders && !slices.ContainsFunc(p.answers, func(o polling.Observation) bool {
		return o.Unresponsive || o.Leader != leaderStatus.Node || o.Term != leaderStatus.Term && !p.termsMayLag
	})
}

// logsEqual reports whether all nodes have identical, fully committed logs.
func (p *poller) logsEqual() bool {
	return !slices.ContainsFunc(p.answers, func(o polling.Observation) bool { return !o.SameLog(p.answers[0].Status) })
}

// hasConverged reports whether the nodes' replicated logs were equal in a poll that began after the given
// time. It returns true if the nodes cannot be polled.
func (p *poller) hasConverged(since time.Duration) bool { return p.status == nil || p.equalAt > since }

// hasRecovered reports whether the cluster was healthy in a poll that began after the given time. Healthy
// means that all nodes follow one leader or, in a leaderless system, that all nodes are serving. It returns
// true if the nodes cannot be polled.
func (p *poller) hasRecovered(since time.Duration) bool {
	return p.status == nil || p.recoveredAt > since
}

// mayBeSilent reports whether node n did not answer the latest poll, or cannot be polled.
func (p *poller) mayBeSilent(n history.NodeID) bool {
	return p.status == nil || slices.Contains(p.silent, string(n))
}

// describeNoRecovery says why hasRecovered is false, as in "the nodes did not agree on a leader".
func (p *poller) describeNoRecovery() string {
	switch {
	case len(p.silent) > 0 && len(p.silent) < len(p.replies)-len(p.crashed):
		return textfmt.Enumerate(p.silent) + " did not answer"
	case p.leaders && len(p.unready) == 0:
		return "the nodes did not agree on a leader"
	default:
		return "not every node served"
	}
}

// namesUnknownLeader reports whether all answers to the latest poll name the same leader, and no node has that name.
func (p *poller) namesUnknownLeader() bool {
	differs := func(o polling.Observation) bool {
		return o.UnknownLeader == "" || o.UnknownLeader != p.previous[0].UnknownLeader
	}
	return p.latestLeader() == "" && len(p.previous) > 0 && !slices.ContainsFunc(p.previous, differs)
}

// explainUnseenLeader says why no poll has shown a leader, if the latest poll shows that the polls are at fault and not
// the election. Otherwise it returns "". It advises changes to the description only if that is the user's own.
func (p *poller) explainUnseenLeader(ownsDescription bool) string {
	if !p.leaders || p.latestLeader() != "" {
		return ""
	}

	for _, o := range p.previous {
		if o.UnknownLeader == "" {
			continue
		}
		advice := "Configure the servers to go by the names or addresses of their nodes, such as " + string(o.Node)
		if ownsDescription {
			advice = "Let `leader` in the description read a node's name or address, or add `self` to it"
		}
		return fmt.Sprintf("%s calls its leader %q, which Senkei cannot match to a node. %s", o.Node, o.UnknownLeader, advice)
	}

	for _, n := range withoutNodes(p.nodes, p.crashed) {
		if timeout, ok := errors.AsType[net.Error](p.replies[n].lastErr); p.replies[n].failures > 0 && ok && timeout.Timeout() {
			why := fmt.Sprintf("the status polls of %s timed out after %v", n, pollTimeout)
			if ownsDescription {
				why += ". Let `leader` in the description use a quicker request, or remove it"
			}
			return why
		}
	}
	return ""
}

// add takes in the node's reply to the poll that began at the given time.
func (r *pollReplies) add(began time.Duration) {
	if r.err == nil {
		r.hasAnswered, r.answeredAt, r.failures = true, began, 0
	} else {
		r.failures, r.lastErr = r.failures+1, r.err
	}
}

// silentSince returns the nodes that have answered a poll, but none that began at the given time or later.
func (p *poller) silentSince(t time.Duration) (silent []history.NodeID) {
	for _, n := range withoutNodes(p.cluster.Nodes(), p.crashed) {
		if replies := p.replies[n]; replies != nil && replies.hasAnswered && replies.answeredAt < t {
			silent = append(silent, n)
		}
	}
	return silent
}

// gapOf describes the silence of node n.
func (p *poller) gapOf(n history.NodeID) recovery.Gap {
	replies := p.replies[n]
	cause := fmt.Sprintf("it last answered at %.1f s", replies.answeredAt.Seconds())
	if replies.lastErr != nil {
		cause += ", and the last poll ended with: " + textfmt.Truncate(replies.lastErr.Error(), record.ExitRunes)
	}
	return recovery.Gap{
		Kind: recovery.Unresponsive, Nodes: []history.NodeID{n}, Failures: replies.failures, Cause: cause, Until: p.cluster.Now(),
		Unclear:    errors.Is(replies.lastErr, cluster.ErrMayServe),
		Conclusive: errors.As(replies.lastErr, new(net.Error)), // a timeout or a broken connection, and not an answer
	}
}

// syntheticTerms makes up term numbers for a system that has leaders but no terms. A new term begins when a
// new node claims to lead and a majority names it as the leader. The claim alone is not enough, because a
// deposed leader may keep claiming to lead for a long time, as in Redis with Sentinel.
type syntheticTerms struct {
	leader history.NodeID
	number uint64 // the current term, starting at 1
}

// fill supplies term numbers for a system that has no terms. The first leader gets term 1, and the number goes
// up by one whenever the majority follows a different leader. Given the nodes' answers from one round of
// polling, fill sets Term in each answer that names the majority's leader.
//
// It does nothing if any answer already has a term.
func (t *syntheticTerms) fill(answers []polling.Observation) {
	for _, a := range answers {
		if a.Term != 0 {
			return
		}
	}
	followed := t.majorityLeader(answers)
	if followed == "" {
		return
	}
	if followed != t.leader {
		t.leader = followed
		t.number++
	}
	for i, a := range answers {
		deposed := a.IsLeader && a.Node != followed // an old leader that has not stepped down yet
		if a.Leader == followed && !deposed {
			answers[i].Term, answers[i].Counted = t.number, true
		}
	}
}

// majorityLeader returns the leader that most nodes agree on, or "" if there is none. That node must claim to
// lead, and must be named in more than half of the answers. Answers with no leader do not count.
func (t *syntheticTerms) majorityLeader(answers []polling.Observation) history.NodeID {
	names, naming := map[history.NodeID]int{}, 0
	for _, a := range answers {
		if !a.Unresponsive && a.Leader != "" {
			names[a.Leader]++
			naming++
		}
	}
	for _, a := range answers {
		if a.IsLeader && 2*names[a.Node] > naming {
			return a.Node
		}
	}
	return ""
}
