package loop

import (
	"math"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file adapts a workload's requests to the faults. Clients that write all the time hide two kinds of bug. A write
// covers up the loss of the value before it, and a pending write makes a deposed leader notice that it has lost its
// majority. So the steering replaces some writes with reads of the same key, which every keyed workload allows.

const (
	// burstMax bounds the open operations of a burst. The cost of a check grows quickly with their number. Each client
	// gets an equal share, so that a node that hangs cannot take them all.
	burstMax = 40
	// oldKeysMax is how many of the latest keys are read again after a recovery.
	oldKeysMax = 200
	// Paced clients send so few requests that those reads would outnumber them. So they read only the keys that have
	// changed since the previous recovery, and the latest pacedOldKeysMin.
	pacedOldKeysMin = 10
	// oldKeyRetriesMax is how often a read of such a key is repeated if it gets no answer.
	oldKeyRetriesMax = 3
	// Clients that do not wait for answers can keep a store from working off its backlog for ever. So if it has not
	// served within reliefDelay after a scene, they slow down by reliefFactor while it owes them an answer. Otherwise they
	// keep their pace, because it takes a request to learn that the store serves again.
	reliefDelay, reliefFactor = 2 * time.Second, 20
)

// steering is a generator that applies the steps' loads (see nemesis.Load) to the requests of another one. After each
// recovery of a node, it also reads the recent keys before anything overwrites them.
type steering struct {
	workloads.Generator
	loop  *Loop
	loads *loads
	// hasNotServedFor reports whether the store has acknowledged no change for so long after the latest scene.
	hasNotServedFor func(time.Duration) bool

	canRead  bool // the workload reads single keys
	canBurst bool
	isPaced  bool    // the clients do not wait for answers
	surge    float64 // see Loop.Steer

	updatedAt   time.Duration            // when the latest update was issued to a node that is up
	hasRepeated map[history.Process]bool // those whose latest operation succeeded at another node

	// The wrapped generator has a clock of its own. It read "clock" at the time askedAt, and has run at "speed" since.
	clock, askedAt time.Duration
	speed          float64
	// In a flood, each success lets that clock skip to the next request. So the store's answers set the pace.
	maySkip bool

	open    map[history.Process]steeredRequest
	changed []string        // the latest keys with an acknowledged change, oldest first
	isNew   map[string]bool // those of them that have changed since the latest recovery began
	resting map[string]int  // by key: the slot of the client that is silent under nemesis.IdleSessions
	unread  map[string]bool // keys that no client has read since the latest recovery began
	// oldKeys are the keys to read as soon as the store answers reads again, whether or not the workload still
	// uses them.
	oldKeys     []string
	recoveredAt time.Duration  // when the latest recovery began
	answeredBy  history.NodeID // the node that answered the latest read since then; "" if none has
	retries     map[string]int // by key: the repeated reads since then
}

// steeredRequest is an open request.
type steeredRequest struct {
	slot  int
	extra bool // the wrapped generator knows nothing of it
}

// Steer wraps g, the main phase of workload w, so that its requests follow the faults of inj. The generator must name
// its keys by itself, and not repeat a recorded run. If the clients are paced, they go "surge" times as fast at the start
// of a [nemesis.Burst].
func (l *Loop) Steer(g workloads.Generator, w workloads.Workload, inj *Injector, surge float64) workloads.Generator {
	if w.Object != history.OnRegister {
		surge = 1 // the other checks cannot afford so many open operations
	}
	return &steering{
		Generator: g, loop: l, loads: inj.loads, hasNotServedFor: inj.hasNotServedFor, surge: surge, speed: 1,
		canRead:  slices.Contains(w.Functions, history.Read),
		canBurst: w.Object == history.OnRegister && l.starter == nil,
		isPaced:  l.clients.overlap > 0,
		open:     map[history.Process]steeredRequest{}, resting: map[string]int{}, unread: map[string]bool{},
		isNew: map[string]bool{}, hasRepeated: map[history.Process]bool{},
	}
}

// Next implements workloads.Generator.
func (s *steering) Next(v workloads.View) workloads.Next {
	s.followFaults(v.Now)
	if len(s.resting) > 0 {
		v.Free = slices.DeleteFunc(slices.Clone(v.Free), s.isResting)
	}
	if s.loads.hasLoad(nemesis.LateReads, v.Now) || s.loads.hasLoad(nemesis.StrandedWrites, v.Now) {
		isHeldBack := func(c workloads.Client) bool { return s.loads.admission(c.Node, v.Now) == noRequests }
		v.Free = slices.DeleteFunc(slices.Clone(v.Free), isHeldBack)

		// Paced clients would make up for this time all at once, so their clock stops. That of other clients must not,
		// because it ends their back-off, which begins on the run's clock.
		if s.isPaced && len(v.Free) == 0 {
			s.askedAt = v.Now
			return workloads.Next{Status: workloads.Pending}
		}
	}
	if s.isBursting(v.Now) {
		share := s.burstShare(v.Now)
		v.Free = slices.DeleteFunc(slices.Clone(v.Free), func(c workloads.Client) bool { return s.openRequests(c) >= share })
	}
	if next, ok := s.readOldKey(v); ok {
		return next
	}
	v.NeedsWrite = s.loads.isTestingPromise()
	next := s.nextAtStoresPace(v)
	if next.Status != workloads.Ready {
		return next
	}
	s.open[next.Client.Process] = steeredRequest{slot: next.Client.Slot}
	switch {
	case next.Input.F.IsRead():
	case s.canRead && s.mustRead(next, v.Now):
		next.Input = s.readInPlaceOf(next.Input)
	case next.Input.F == history.Txn && s.mustOnlyRead(next, v.Now):
		next.Input = withOnlyReads(next.Input)
	default:
		// A dead node refuses at once, so its clients would use up all of the fewWrites.
		if !s.loads.isDown(next.Client.Node) {
			s.updatedAt = v.Now
		}
		next.Fallback = s.drawFallback(next.Client, v)
	}
	return next
}

// mustRead reports whether an update has to give way to a read.
func (s *steering) mustRead(update workloads.Next, now time.Duration) bool {
	// The store is judged by these writes, so none is held back.
	if s.loads.isTestingMajority() {
		return false
	}

	admission := s.loads.admission(update.Client.Node, now)
	if s.unread[update.Input.Key] || admission >= onlyReads {
		return true
	}
	return admission == fewWrites && now < s.updatedAt+fewWritesInterval
}

// mustOnlyRead is [steering.mustRead] for a transaction that has just begun. An update would hang on a deposed leader,
// which might then never be asked to read. A client's further open transactions stay as they are, so that such a leader
// gets updates too.
func (s *steering) mustOnlyRead(txn workloads.Next, now time.Duration) bool {
	return s.openRequests(txn.Client) == 1 && s.mustRead(txn, now)
}

// withOnlyReads returns a transaction that reads the keys of txn.
func withOnlyReads(txn history.Input) history.Input {
	var reads []history.Micro
	for m := range txn.Value.Micros() {
		reads = append(reads, history.Micro{F: history.Read, Key: m.Key})
	}
	return history.Input{F: history.Txn, Value: history.Transaction(reads...)}
}

// drawFallback lets every second update, at random, be repeated at another node if its own is slow to answer. The other
// updates wait, so that late answers are tested too.
func (s *steering) drawFallback(c workloads.Client, v workloads.View) history.NodeID {
	// A repetition would take a stranded write to the other side.
	if s.loop.repeater == nil || s.loads.hasLoad(nemesis.StrandedWrites, v.Now) {
		return ""
	}
	// A client that has just had to repeat an update does so again. Its later updates then overtake the first copy.
	if !s.hasRepeated[c.Process] && v.Rand.IntN(2) == 0 {
		return ""
	}

	others := slices.DeleteFunc(slices.Clone(s.loop.cluster.Nodes()), func(n history.NodeID) bool {
		return n == c.Node || s.loads.admission(n, v.Now) >= onlyReads
	})
	if len(others) == 0 {
		return ""
	}
	return others[v.Rand.IntN(len(others))]
}

// readInPlaceOf returns a read of the key of an update. A batch has no single key, so it becomes a read of one that has
// changed. It stays if there is none yet.
func (s *steering) readInPlaceOf(update history.Input) history.Input {
	switch {
	case !update.F.SpansKeys():
		return history.Input{F: history.Read, Key: update.Key}
	case len(s.changed) > 0:
		return history.Input{F: history.Read, Key: s.changed[len(s.changed)-1]}
	default:
		return update
	}
}

// nextAtStoresPace asks the wrapped generator, whose clock runs fast in a surge or a flood, and slowly while the store
// struggles to recover.
func (s *steering) nextAtStoresPace(v workloads.View) workloads.Next {
	now := v.Now
	s.clock += time.Duration(float64(now-s.askedAt) * s.speed)
	s.askedAt, s.speed = now, s.speedAt(now)
	v.Now = s.clock
	next := s.Generator.Next(v)
	if s.maySkip && next.Status == workloads.Pending && next.At > s.clock {
		s.maySkip = false
		s.clock = next.At
		v.Now = s.clock
		next = s.Generator.Next(v)
	}
	if next.At > 0 {
		next.At = now + time.Duration(math.Ceil(float64(next.At-s.clock)/s.speed))
	}
	return next
}

func (s *steering) speedAt(now time.Duration) float64 {
	switch {
	case !s.isPaced:
		return 1
	case len(s.open) > 0 && s.hasNotServedFor(reliefDelay):
		return 1.0 / reliefFactor
	case s.loads.isSurging(now):
		return s.surge
	}
	return 1
}

// isBursting reports whether the clients send several requests at once, as fast as the store answers. Paced clients do so
// only in a [nemesis.Flood].
func (s *steering) isBursting(now time.Duration) bool {
	if !s.canBurst {
		return false
	}
	if s.loads.hasLoad(nemesis.Flood, now) {
		return true
	}
	hasBurst := s.loads.hasLoad(nemesis.Burst, now) || s.loads.hasLoad(nemesis.StrandedWrites, now)
	return hasBurst && !s.isPaced
}

// followFaults brings the steering up to date with the loads.
func (s *steering) followFaults(now time.Duration) {
	if s.canBurst && !s.isPaced {
		s.loop.clients.overlap = 0
		if s.isBursting(now) {
			s.loop.clients.overlap = max(burstMax, len(s.loop.clients.bySlot))
		}
	}
	if !s.loads.hasLoad(nemesis.IdleSessions, now) {
		clear(s.resting)
	}
	if s.canRead && s.loads.recoveryBegan > s.recoveredAt {
		s.recoveredAt, s.answeredBy, s.retries = s.loads.recoveryBegan, "", map[string]int{}
		s.oldKeys = s.keysToReread()
		clear(s.isNew)
		for _, key := range s.changed {
			s.unread[key] = true
		}
	}
}

// keysToReread returns the keys to read after a recovery that has just begun, oldest first.
func (s *steering) keysToReread() (keys []string) {
	for i, key := range s.changed {
		isRecent := s.isNew[key] || len(s.changed)-i <= pacedOldKeysMin
		isOverdue := slices.Contains(s.oldKeys, key) // the previous recovery was interrupted before its read
		if !s.isPaced || isRecent || isOverdue {
			keys = append(keys, key)
		}
	}
	return keys
}

func (s *steering) isResting(c workloads.Client) bool {
	for _, slot := range s.resting {
		if slot == c.Slot {
			return true
		}
	}
	return false
}

// burstShare returns how many open requests a burst allows one client.
func (s *steering) burstShare(now time.Duration) int {
	share := burstMax / len(s.loop.clients.bySlot)

	// The links of a partition are not cut at the same instant, so the first writes that get stuck may still reach a node
	// on the other side. Half of the stranded writes therefore come a moment later.
	if s.loads.isCuttingLinks(now) {
		share /= 2
	}
	return max(share, 1)
}

func (s *steering) openRequests(c workloads.Client) int {
	open := 0
	for _, request := range s.open {
		if request.slot == c.Slot {
			open++
		}
	}
	return open
}

// readOldKey returns a read of the newest of s.oldKeys, if the store answers reads and a client is free. The first read
// of a key goes to any node. A repeated one goes to a node that answers, because in some stores only the leader does.
func (s *steering) readOldKey(v workloads.View) (_ workloads.Next, ok bool) {
	last := len(s.oldKeys) - 1
	if last < 0 || s.answeredBy == "" {
		return workloads.Next{}, false
	}
	key, free := s.oldKeys[last], v.Free
	if s.retries[key] > 0 {
		free = slices.DeleteFunc(slices.Clone(free), func(c workloads.Client) bool { return c.Node != s.answeredBy })
	}
	if len(free) == 0 {
		return workloads.Next{}, false
	}
	client := free[v.Rand.IntN(len(free))]
	s.oldKeys = s.oldKeys[:last]
	s.open[client.Process] = steeredRequest{slot: client.Slot, extra: true}
	return workloads.Next{Status: workloads.Ready, Client: client, Input: history.Input{F: history.Read, Key: key}}, true
}

// Done implements workloads.Generator.
func (s *steering) Done(op history.Op) {
	request := s.open[op.Process]
	delete(s.open, op.Process)
	delete(s.hasRepeated, op.Process)
	if op.Outcome == history.OK && op.Node != s.loop.clients.bySlot[request.slot].Node {
		s.hasRepeated[op.Process] = true
	}

	// An answer that was not understood counts too, or a mistake in a description would stop all writes.
	answered := op.Outcome == history.OK || cluster.Marked(op, cluster.ErrMayServe)
	if op.In.F == history.Read && answered && op.Start >= s.recoveredAt {
		s.answeredBy = op.Node
		delete(s.unread, op.In.Key)
	}
	if request.extra && s.unread[op.In.Key] && s.retries[op.In.Key] < oldKeyRetriesMax {
		s.retries[op.In.Key]++
		s.oldKeys = slices.Insert(s.oldKeys, 0, op.In.Key)
	}
	if op.Outcome == history.OK {
		s.maySkip = s.isPaced && s.isBursting(op.End)
	}
	if op.Changed() && !op.In.F.SpansKeys() {
		s.noteChange(op, request.slot)
	}
	if !request.extra {
		s.Generator.Done(op)
	}
}

// noteChange records an acknowledged change by the client in the given slot.
func (s *steering) noteChange(op history.Op, slot int) {
	key := op.In.Key
	if !slices.Contains(s.changed, key) {
		s.changed = append(s.changed, key)
	}
	s.isNew[key] = true
	if len(s.changed) > oldKeysMax {
		delete(s.unread, s.changed[0])
		delete(s.isNew, s.changed[0])
		s.changed = s.changed[1:]
	}

	if op.In.F == history.Release || !s.loads.hasLoad(nemesis.IdleSessions, op.End) {
		return
	}
	_, hasResting := s.resting[key]
	leavesMost := 2*(len(s.resting)+1) <= len(s.loop.clients.bySlot)
	if !hasResting && leavesMost {
		s.resting[key] = slot
	}
}
