package kv

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"senkei/node/codec"
	"senkei/node/limits"
)

// Op is the kind of a command.
type Op uint8

const (
	// Put stores Command.Value under the key.
	Put Op = iota + 1
	// Delete removes the key. Deleting an absent key succeeds, and Result.Found is then false.
	Delete
	// CompareAndSet stores Command.Value if the key's current value equals Command.Expect. If
	// Command.ExpectAbsent is set, the key must be absent instead. If the comparison fails, the result holds
	// the key's current value.
	CompareAndSet
	// Append appends Command.Value to the key's value. An absent key counts as "".
	Append
	// Increment adds Command.Delta to the key's value, and returns the sum. The value must be a signed 64-bit
	// decimal integer. An absent key counts as 0.
	Increment
	// Transact executes the transaction in Command.Txn.
	Transact
	// Renew restarts the key's lease if the key's revision still equals Command.Revision. It does not change the
	// revision. Result.Found says whether the lease was renewed.
	Renew
	// Expire removes a key whose lease has run out. Command.Revision is the log index at which that lease was granted
	// or last renewed. If the key was written or renewed after that index, Expire does nothing. Only the leader
	// proposes this command.
	Expire
)

// String returns the operation's name, such as "put".
func (o Op) String() string {
	switch o {
	case Put:
		return "put"
	case Delete:
		return "delete"
	case CompareAndSet:
		return "compare-and-set"
	case Append:
		return "append"
	case Increment:
		return "increment"
	case Transact:
		return "transact"
	case Renew:
		return "renew"
	case Expire:
		return "expire"
	default:
		panic(fmt.Sprintf("kv: operation %d", uint8(o)))
	}
}

// Command is one write in the log. The Client and Seq fields make retries safe. If several commands have the same
// Client and Seq, at most one of them takes effect, and the later ones get its result. A command with an empty Client
// has no such protection.
//
// Commands are stored on disk (see Encode and Decode), so the CBOR field numbers and the values of Op must not change.
type Command struct {
	Op           Op     `cbor:"1,keyasint"`
	Key          string `cbor:"2,keyasint,omitempty"` // empty for Transact
	Value        string `cbor:"3,keyasint,omitempty"`
	Expect       string `cbor:"4,keyasint,omitempty"`
	ExpectAbsent bool   `cbor:"5,keyasint,omitempty"`
	Client       string `cbor:"6,keyasint,omitempty"`
	Seq          uint64 `cbor:"7,keyasint,omitempty"` // from 1, rising with each new command of Client
	Delta        int64  `cbor:"8,keyasint,omitempty"` // used by Increment
	Txn          *Txn   `cbor:"9,keyasint,omitempty"` // used by Transact
	// Lease is the lifetime, in milliseconds, of the value that Put or CompareAndSet stores (see Item.Lease).
	// The lease belongs to that value, so it ends when the key is written again.
	Lease    uint32 `cbor:"10,keyasint,omitempty"`
	Revision uint64 `cbor:"11,keyasint,omitempty"` // used by Renew and Expire
}

// Generation is a version of the command format. A server can read the commands of its own generation and of all
// earlier generations. Servers announce their generation in the handshake of each connection.
//
// A server has to stop if its log holds a command that it cannot read. During a rolling upgrade, the cluster
// therefore refuses commands of a new generation until every server can read them.
//
// If you add an Op or a field of Command:
//  1. Add a Generation.
//  2. Make Command.Needs return that Generation for every command that uses the new Op or field.
type Generation uint64

const (
	// BeforeLeases is the oldest command format, which has no leases on keys. Pre-release builds use it.
	BeforeLeases Generation = iota + 1
	// WithLeases adds the field Command.Lease and the operations Renew and Expire.
	//
	// Senkei's first release uses this format.
	WithLeases
	// Newest is the latest command format that this version of the code can read.
	Newest = WithLeases
)

// Needs returns the oldest Generation whose servers can read the command.
func (c Command) Needs() Generation {
	if c.Lease != 0 || c.Op == Renew || c.Op == Expire {
		return WithLeases
	}
	return BeforeLeases
}

// Validate returns an error if a store cannot apply the command. Call it before proposing the command. Strings must be
// valid UTF-8, so that they pass unchanged through the log's encoding and through JSON replies.
func (c Command) Validate() error {
	if err := validText("client", c.Client, limits.KeyBytesMax); err != nil {
		return err
	}
	if err := validText("expected value", c.Expect, limits.ValueBytesMax); err != nil {
		return err
	}
	switch {
	case c.Client != "" && c.Seq == 0:
		return errors.New("the sequence number of a client begins with 1")
	case c.Client == "" && c.Seq != 0:
		return fmt.Errorf("sequence number %d without a client", c.Seq)
	case c.ExpectAbsent && c.Expect != "":
		return errors.New("the key is expected to be absent and to hold a value")
	case c.Op != CompareAndSet && (c.ExpectAbsent || c.Expect != ""):
		return errors.New("only a compare-and-set expects something")
	case c.Lease != 0 && c.Op != Put && c.Op != CompareAndSet:
		return errors.New("a lease begins with a put or a compare-and-set")
	case c.Revision != 0 && c.Op != Renew && c.Op != Expire:
		return errors.New("only a renewal names a revision")
	case c.Op == Renew || c.Op == Expire:
		if c.Value != "" || c.Delta != 0 || c.Txn != nil || c.Revision == 0 {
			return errors.New("a renewal has a key and its revision, and nothing else")
		}
		return validKey(c.Key)
	case (c.Op == Transact) != (c.Txn != nil):
		return errors.New("a transaction, and nothing else, has compares and operations")
	case c.Op != Transact:
		return c.write().validate()
	case c.write() != write{op: Transact}:
		return errors.New("the keys of a transaction stand in its operations")
	default:
		return c.Txn.validate()
	}
}

func (c Command) write() write { return write{c.Op, c.Key, c.Value, c.Delta} }

// write is an operation on a single key. It holds the fields that Command and TxnOp have in common, so that
// both can use the same code for validation and execution.
type write struct {
	op         Op
	key, value string
	delta      int64
}

func (w write) validate() error {
	if w.op < Put || w.op > Increment {
		return fmt.Errorf("unknown operation %d", uint8(w.op))
	}
	if err := validKey(w.key); err != nil {
		return err
	}
	if err := validText("value", w.value, limits.ValueBytesMax); err != nil {
		return err
	}
	switch {
	case w.value != "" && (w.op == Delete || w.op == Increment):
		return fmt.Errorf("the operation %q has no value", w.op)
	case w.delta != 0 && w.op != Increment:
		return fmt.Errorf("the operation %q has no number to add", w.op)
	}
	return nil
}

func validKey(key string) error {
	if key == "" {
		return errors.New("the key is empty")
	}
	return validText("key", key, limits.KeyBytesMax)
}

func validText(name, text string, sizeBytesMax int) error {
	if len(text) > sizeBytesMax {
		return fmt.Errorf("the %s has %d bytes, more than %d", name, len(text), sizeBytesMax)
	}
	if !utf8.ValidString(text) {
		return fmt.Errorf("the %s is not UTF-8 text", name)
	}
	return nil
}

// Bytes returns the total length of the command's keys and values, which dominates its encoded size.
func (c Command) Bytes() int {
	size := len(c.Key) + len(c.Value) + len(c.Expect)
	if c.Txn != nil {
		size += c.Txn.bytes()
	}
	return size
}

// Encode returns the command's log encoding: deterministic CBOR (RFC 8949).
func Encode(c Command) []byte {
	return codec.Marshal(c)
}

// Decode reverses Encode. It fails unless data is a valid command.
func Decode(data []byte) (Command, error) {
	if len(data) > limits.CommandBytesMax {
		return Command{}, fmt.Errorf("decode command: %d bytes, more than %d", len(data), limits.CommandBytesMax)
	}
	var c Command
	if err := codec.Unmarshal(data, &c); err != nil {
		return Command{}, fmt.Errorf("decode command: %w", err)
	}
	if err := c.Validate(); err != nil {
		return Command{}, fmt.Errorf("decode command: %w", err)
	}
	return c, nil
}
