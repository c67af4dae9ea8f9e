package sim

import (
	"time"

	"senkei/history"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file defines the interfaces between the simulator and the code that it simulates. Each interface has
// two implementations: one for Senkei's own Raft node (the reference node), in reference_*.go, and one for a
// node that a user wrote, in user_*.go.

// program is the software that the simulated servers run. It defines how a server starts, how clients talk to
// the server, and which rules are checked.
//
// There are two implementations: referenceProgram runs Senkei's own node, and userProgram runs a user's node.
type program interface {
	// newStorage returns empty storage for the disk of a new server.
	newStorage() diskStorage
	// bootstrap writes the initial state to the disk of one of the cluster's original servers.
	bootstrap(s *server) error
	// start starts a new incarnation of s, which recovers its state from the server's disk. It also sets
	// s.status.
	start(s *server, now time.Duration) (incarnation, error)
	// firstRequest returns the first request of an operation, or an error if the operation is unsupported.
	firstRequest(p history.Process, in history.Input) (clientRequest, error)

	// These two methods remove s from the cluster and add s to it. They block until the change succeeds or
	// fails, so call them only inside World.Do.
	leave(s *server) error
	join(s *server) error

	// checkLiveness checks the liveness rules, if the program has any. It runs just before each tick of s.
	checkLiveness(s *server)
	// violation returns the first rule violation that the program's checks have found, or nil. Only the
	// fields Class, Server and Text are set.
	violation() *Finding
	// configurations returns every cluster configuration that some server may be using. That includes the
	// older configurations to which a server would revert if its log were truncated.
	configurations() []raft.Configuration
	// commitProbe returns a write request for the given leader. World.Write sends it at the end of a run, to
	// prove that the healed cluster can still commit.
	commitProbe(leader *server) clientRequest
	// describeDivergence says how the given nodes still disagree, or returns "" if they have converged.
	// core is the majority of nodes that World.Settle has healed.
	describeDivergence(core []history.NodeID) string
	// recoveredState returns the state that a stopped server would recover from its disk.
	recoveredState(s *server) (replica.Status, replica.Inside)
}

// incarnation is one run of a server's program, from a start to the next crash.
type incarnation interface {
	// step processes a batch of inputs and sets the server's status. This is the only method that runs the node's own
	// code.
	step(now time.Duration, inputs []input)
	// applyEffects carries out the sends, writes and replies of the latest step.
	applyEffects()
	// internalState returns the node's internal state, for display.
	internalState() replica.Inside
	// end is called when the incarnation stops.
	end()
}

// input is an event in a server's inbox.
type input struct {
	kind    inputKind
	from    *server // inputPacket: the sender
	data    []byte  // inputPacket: the payload; message or rpc holds its decoded form
	message *raft.Message
	rpc     replica.PeerRPC
	number  uint64 // inputDurable: the ID of the write
	request any    // inputRequest: the result of clientRequest.build
}

type inputKind uint8

const (
	inputTick inputKind = iota
	inputPacket
	inputDurable
	inputRequest
	inputTimeOut // the election timer is forced to fire
)

// clientRequest is one request of an operation. Most operations consist of a single request.
type clientRequest interface {
	// begin prepares the request, for example by giving a write its sequence number. It is called once,
	// before the first attempt to send the request.
	begin()
	// build converts the request into an input for the node that runs on s. The node's reply will carry the
	// given id. Request IDs are unique only within one incarnation of s.
	build(s *server, id uint64) any
	// isRetrySafe reports whether a retry is safe even if an earlier attempt took effect.
	isRetrySafe() bool
	// The method "after" takes the successful reply r, and returns the operation's next request. If the
	// operation is finished, "next" is nil, and out and err hold the result. It has no side effects.
	after(r reply) (next clientRequest, out history.Output, err error)
	// failure converts the error of a failed request into the operation's error. definite is true if the
	// request certainly had no effect.
	failure(err error, definite bool) error
}

// reply is a node's response to a client or an administrator.
type reply struct {
	err    *replica.Error // nil on success
	result kv.Result      // set by the reference node
	output history.Output // set by a user's node
	// redirect is the node that the client should try next, if err names one. Otherwise it is nil.
	redirect *slot
}

// diskStorage holds the contents of a simulated disk. The disk type decides when writes happen, and diskStorage
// stores them, in whatever format the simulated node uses.
type diskStorage interface {
	// write applies the writes in order. It calls durable with the ID of each write that has become
	// durable.
	write(writes []any, durable func(number uint64)) error
	// unsynced returns the number of recent writes that are stored but not yet synced.
	unsynced() int
	// powerLoss simulates a power cut. Of the unsynced writes, the oldest kept survive, and the rest are
	// discarded.
	powerLoss(kept int)
}
