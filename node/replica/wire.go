package replica

import (
	"errors"
	"fmt"

	"senkei/node/codec"
	"senkei/node/kv"
	"senkei/node/raft"
)

// envelope is what replicas send each other; exactly one field is set.
type envelope struct {
	Raft      *raft.Message     `cbor:"1,keyasint,omitempty"`
	Forward   *Forward          `cbor:"2,keyasint,omitempty"`
	Reply     *PeerReply        `cbor:"3,keyasint,omitempty"`
	ReadIndex *ReadIndexRequest `cbor:"4,keyasint,omitempty"`
}

// Errand is a message about a client's request: a *Forward, a *ReadIndexRequest or a *PeerReply.
type Errand interface{ errand() }

func (*Forward) errand()          {}
func (*ReadIndexRequest) errand() {}
func (*PeerReply) errand()        {}

// errand returns nil for a message of Raft.
func (e envelope) errand() Errand {
	switch {
	case e.Forward != nil:
		return e.Forward
	case e.ReadIndex != nil:
		return e.ReadIndex
	case e.Reply != nil:
		return e.Reply
	}
	return nil
}

// Forward passes a client's request on to the leader.
type Forward struct {
	// Nonce is a number that the sender gives only once, in no life twice: it counts on from
	// First, which is drawn at random in each life.
	Nonce   uint64       `cbor:"1,keyasint"`
	Command *kv.Command  `cbor:"2,keyasint,omitempty"`
	Change  *raft.Change `cbor:"3,keyasint,omitempty"`
	First   uint64       `cbor:"4,keyasint"`
	Term    uint64       `cbor:"5,keyasint"` // in which the sender believes that the receiver leads
}

// ReadIndexRequest is sent by a follower that wants to answer reads from its own state: the
// reply says which index that state must have applied (thesis §6.4, "to support reads on
// followers"). One request stands for all reads that waited when it was sent.
type ReadIndexRequest struct {
	Nonce uint64 `cbor:"1,keyasint"`
	Lease bool   `cbor:"2,keyasint,omitempty"`
}

// PeerReply is the leader's reply to a forward or to a ReadIndexRequest, with its Nonce.
type PeerReply struct {
	Nonce         uint64              `cbor:"1,keyasint"`
	Result        kv.Result           `cbor:"2,keyasint"`
	Err           *Error              `cbor:"3,keyasint,omitempty"`
	Configuration *raft.Configuration `cbor:"4,keyasint,omitempty"`
	Index         uint64              `cbor:"5,keyasint,omitempty"` // the read index; 0 in the reply to a forward
}

// OfRaft reports whether an encoded message is one of raft's own, on which the leadership hangs, and not about what a client asks.
func OfRaft(data []byte) bool {
	const mapOfOne, fieldRaft = 0xa1, 0x01 // in CBOR
	return len(data) > 1 && (data[0] == plainAppend || data[0] == plainAppendReply || data[0] == mapOfOne && data[1] == fieldRaft)
}

func encode(e envelope) []byte {
	if plain(e.Raft) {
		return encodePlain(e.Raft)
	}
	return codec.Marshal(e)
}

// decode rejects what is not exactly one message; the sender may be anyone. room is where an Append or its reply goes,
// and names who probably sent it to whom.
func decode(data []byte, room *raft.Message) (envelope, error) {
	var e envelope
	var err error
	if len(data) > 0 && (data[0] == plainAppend || data[0] == plainAppendReply) {
		e.Raft, err = room, decodePlain(data, room)
	} else {
		e, err = decodeCBOR(data)
	}
	if err != nil {
		return envelope{}, fmt.Errorf("decode a peer's message: %w", err)
	}
	return e, nil
}

func decodeCBOR(data []byte) (envelope, error) {
	var e envelope
	if err := codec.Unmarshal(data, &e); err != nil {
		return e, err
	}
	return e, e.validate()
}

func (e envelope) validate() error {
	n := 0
	for _, set := range []bool{e.Raft != nil, e.Forward != nil, e.Reply != nil, e.ReadIndex != nil} {
		if set {
			n++
		}
	}
	switch {
	case n != 1:
		return fmt.Errorf("it holds %d parts instead of one", n)
	case e.Raft != nil && e.Raft.Type == raft.Snapshot:
		chunk, err := kv.DecodeChunk(e.Raft.Data)
		if err == nil && chunk.Last != e.Raft.Last {
			err = errors.New("a chunk and its message disagree on whether it is the last one")
		}
		return err
	case e.Forward != nil && (e.Forward.Command == nil) == (e.Forward.Change == nil):
		return errors.New("a forwarded request is either a command or a change")
	}
	return nil
}
