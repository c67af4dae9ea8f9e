package program

import (
	"slices"
	"time"

	"senkei/machine"
)

// node is one life of a node. Its program is asked for messages, requests and when its timer runs out. What it
// wants done is done in that order, as if it waited for its disk, while it goes on to take events.
type node struct {
	host    *Host
	process *process
	early   machine.Answer // what it wanted when it began, which the first step passes on
	told    machine.Status // all that it has told of itself, but for the log
	tells   bool           // its term, from the beginning
	writes  uint64         // begun
	durable uint64         // of those
	waiting []step
	timer   time.Duration // how long until it runs out; 0 for none
	ticked  time.Duration // when the latest Tick came, or the life began
}

// tickMax is the most time that passes for a timer from one tick to the next. More means that the node was paused,
// or that its clock has jumped, and it has not waited meanwhile.
const tickMax = 200 * time.Millisecond

func (n *node) since(tick time.Duration) time.Duration { return min(max(tick-n.ticked, 0), tickMax) }

// step is a Send or a Reply that waits for a write.
type step struct {
	after uint64
	do    action
}

func (n *node) begin(s machine.Start) {
	n.ticked = s.Now
	actions := n.ask(startLine(s))
	n.tells = slices.ContainsFunc(actions, func(do action) bool { return do.Status != nil && do.Status.Term.is })
	n.do(s.Now, actions, &n.early)
}

// Step implements machine.Node.
func (n *node) Step(now time.Duration, e machine.Event) machine.Answer {
	a := n.early
	n.early = machine.Answer{}
	switch e := e.(type) {
	case machine.Written:
		n.durable = e.ID
		n.proceed(&a)
		return a
	case machine.Tick:
		if !n.runsOut(now) {
			return a
		}
	}
	n.do(now, n.ask(eventLine(now, e)), &a)
	return a
}

// runsOut lets the timer run, and reports whether its time is over.
func (n *node) runsOut(now time.Duration) bool {
	passed := n.since(now)
	n.ticked = now
	if n.timer == 0 {
		return false
	}
	n.timer = max(0, n.timer-passed)
	return n.timer == 0
}

// ask returns what the program wants after an event.
func (n *node) ask(event []byte) []action {
	answer := n.process.ask(event)
	actions, err := parse(answer)
	if err != nil {
		n.process.fail(event, "answered "+clip(string(answer), 300)+", "+err.Error())
	}
	return actions
}

func (n *node) do(now time.Duration, actions []action, a *machine.Answer) {
	for _, do := range actions {
		switch {
		case do.Write != nil:
			n.writes++
			a.Write = append(a.Write, do.write(n.writes))
		case do.Timer.is:
			n.timer = time.Duration(do.Timer.value)*time.Millisecond + n.since(now)
		case do.Status != nil:
			do.Status.tell(&n.told, a)
		default:
			if do.Send != nil && n.tells && n.writes > 0 {
				do.term, do.vote = n.told.Term, n.told.Vote
			}
			n.waiting = append(n.waiting, step{n.writes, do})
		}
	}
	n.proceed(a)
}

// proceed does what waits for no write any more.
func (n *node) proceed(a *machine.Answer) {
	for len(n.waiting) > 0 && n.waiting[0].after <= n.durable {
		if do := n.waiting[0].do; do.Send != nil {
			a.Send = append(a.Send, do.send())
		} else {
			a.Reply = append(a.Reply, do.reply())
		}
		n.waiting = n.waiting[1:]
	}
}

// Close lends the process to the next node.
func (n *node) Close() error {
	n.host.release(n.process)
	return nil
}
