package sim

import (
	"time"

	"senkei/history"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// program is the code that a world's servers run. It knows how to start a server, how clients talk to it, and
// which rules it must keep. There are two: reference runs Senkei's node, and own runs a user's node.
type program interface {
	// medium returns an empty one for the disk of a new server.
	medium() medium
	// found prepares the disk of a server that belongs to the cluster from the beginning.
	found(s *server) error
	// start begins a life of a server with what its disk holds, and sets the server's status.
	start(s *server, now time.Duration) (code, error)
	// ask returns what an operation asks a node first. An error means that nodes know no such operation.
	ask(p history.Process, in history.Input) (question, error)

	// leave and join have an administrator change who is a member, and return once he is told that it is done.
	leave(s *server) error
	join(s *server) error

	// attend judges what a server owes, whose clock ticks.
	attend(s *server)
	// broken returns the first rule that a server broke, or nil: its class, the server and what happened.
	broken() *Finding
	// configurations returns those that may be in force.
	configurations() []raft.Configuration
	// last is what a leader of the healed cluster must commit in the end.
	last(leader *server) question
	// disagreement says in what way the servers of these nodes, which a leader may lead, do not agree yet.
	disagreement(core []history.NodeID) string
	// rest returns what a stopped server would find on its disk if it restarted.
	rest(s *server) (replica.Status, replica.Inside)
}

// code is what runs on a server in one of its lives.
type code interface {
	// step handles what has arrived, and sets the server's status. Only here does the node's own code run.
	step(now time.Duration, inputs []input)
	// act has the world do what the node wants after a step.
	act()
	// inside is what the node holds, for people who watch.
	inside() replica.Inside
	// end comes when the life is over.
	end()
}

// input is something that a server's code reacts to.
type input struct {
	kind    inputKind
	from    *server // of a packet
	data    []byte  // of a packet, and what it holds
	message *raft.Message
	errand  replica.Errand
	number  uint64 // of the write that is durable
	asked   any    // of a request, as question.put returns it
}

type inputKind uint8

const (
	isTick inputKind = iota
	isPacket
	isDurable
	isRequest
	isTimeOut // it has waited long enough for a leader
)

// question is one request of an operation. Most operations have one.
type question interface {
	// begin comes once, before it is asked.
	begin()
	// put words the request for a server, under a number that it has not had in this life.
	put(s *server, id uint64) any
	// harmless reports whether it may be asked again although it may have been carried out.
	harmless() bool
	// after returns the next question after a successful answer, or the operation's result if there is no next
	// question. It changes nothing.
	after(r reply) (next question, out history.Output, err error)
	// failure is how the operation ends where the request failed. Definite says that it has had no effect.
	failure(err error, definite bool) error
}

// reply is a node's, to a client or to an administrator.
type reply struct {
	err    *replica.Error // nil where the request was carried out
	result kv.Result      // of the reference node
	output history.Output // of any other
	// instead is whom to ask after an error, nil where that is not told.
	instead *slot
}

// medium is what a disk holds, in the words of the program.
type medium interface {
	// write carries out writes in order, and tells durable the numbers of those that no crash takes away any more.
	write(writes []any, durable func(number uint64)) error
	// unsynced is how many of the latest writes a loss of power may take, and powerLoss takes all of them but the first.
	unsynced() int
	powerLoss(kept int)
}
