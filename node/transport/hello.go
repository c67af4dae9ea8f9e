package transport

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/fxamacker/cbor/v2"

	"senkei/node/limits"
	"senkei/node/raft"
)

const (
	protocol        = "senkei-peer"
	protocolVersion = 2
)

var (
	errFrameTooLong       = errors.New("frame too long")
	errTooManyConnections = errors.New("too many connections")
)

// hello is the handshake: the first frame that the dialling server sends on a connection. It is encoded as CBOR (RFC
// 8949). Servers of different versions exchange handshakes, so the field numbers must not change. A receiver ignores
// fields that it does not know, but refuses a different Version.
type hello struct {
	Protocol   string  `cbor:"1,keyasint"`
	Version    uint    `cbor:"2,keyasint"`
	From       raft.ID `cbor:"3,keyasint"`
	To         raft.ID `cbor:"4,keyasint"`
	ClientAddr string  `cbor:"5,keyasint,omitempty"`
	PeerAddr   string  `cbor:"6,keyasint,omitempty"` // the sender's address for peers; may be empty
	Cluster    string  `cbor:"7,keyasint,omitempty"`
	Memory     Memory  `cbor:"8,keyasint,omitzero"`
}

// Memory is the part of a handshake that lets servers notice lost data. It holds what the sender remembers about
// itself and the receiver.
//
// Each server stores a unique name on its disk, so a wiped or replaced disk gets a new name. Suppose that A
// connects to B. A sends its own disk's name, and the name that it remembers for B's disk. If B remembers a
// different name for A's disk, then A has lost its data. If B's own disk now has a different name, then B has.
//
// This package only carries a Memory; package server fills it in and checks it.
type Memory struct {
	Own   string `cbor:"1,keyasint,omitempty"` // the name of the sender's disk
	Yours string `cbor:"2,keyasint,omitempty"` // the first disk name that the receiver reported; may be empty
	// Term and Acknowledged are set only if the sender is the leader. Term is the leader's term. Acknowledged
	// is the highest log index that the receiver has acknowledged during that term.
	Term         uint64 `cbor:"3,keyasint,omitempty"`
	Acknowledged uint64 `cbor:"4,keyasint,omitempty"`
	// Commands is the version number of the newest format of key-value commands that the sender can read. The
	// sender can read all earlier formats too. Older servers leave the field 0. The values are those of
	// kv.Generation.
	Commands uint64 `cbor:"5,keyasint,omitempty"`
	// ClusterID identifies the cluster that the sender's disk belongs to. Older servers leave it empty.
	ClusterID string `cbor:"6,keyasint,omitempty"`
	// Disks is a JSON object with the disk name of each server that the sender knows. It is not a CBOR map, because
	// older servers refuse a handshake with a map of more than 16 pairs. They leave the field empty.
	Disks string `cbor:"7,keyasint,omitempty"`
	// Unlisted means that the receiver is not in the sender's configuration.
	Unlisted bool `cbor:"8,keyasint,omitempty"`
	// AtListedAddr means that the sender advertises the address that its own configuration has for it. A copy of its
	// directory that runs elsewhere does not. Older servers leave the field false.
	AtListedAddr bool `cbor:"9,keyasint,omitempty"`
}

// encodeHello encodes a handshake with the current protocol and version. It fails if decodeHello would
// reject the result, because a string is too long or not UTF-8.
func encodeHello(h hello) ([]byte, error) {
	h.Protocol, h.Version = protocol, protocolVersion
	data, err := cbor.Marshal(h)
	if err != nil {
		return nil, fmt.Errorf("encode handshake: %w", err)
	}
	_, err = decodeHello(data)
	return data, err
}

// decodeHello decodes a handshake and checks the lengths of its strings. The caller must then call hello.check.
func decodeHello(data []byte) (hello, error) {
	if len(data) > limits.HelloBytesMax {
		return hello{}, fmt.Errorf("handshake of %d bytes, more than %d", len(data), limits.HelloBytesMax)
	}
	var h hello
	if err := helloDecoding.Unmarshal(data, &h); err != nil {
		return hello{}, fmt.Errorf("decode handshake: %w", err)
	}
	for _, field := range []struct {
		name     string
		bytes    int
		bytesMax int
	}{
		{"a sender's name", len(h.From), limits.IDBytesMax},
		{"a receiver's name", len(h.To), limits.IDBytesMax},
		{"an address for clients", len(h.ClientAddr), limits.AddressBytesMax},
		{"an address for servers", len(h.PeerAddr), limits.AddressBytesMax},
		{"a cluster's name", len(h.Cluster), limits.IDBytesMax},
		{"a cluster's ID", len(h.Memory.ClusterID), limits.IDBytesMax},
		{"a disk's name", len(h.Memory.Own), limits.IDBytesMax},
		{"a disk's name", len(h.Memory.Yours), limits.IDBytesMax},
	} {
		if field.bytes > field.bytesMax {
			return hello{}, fmt.Errorf("handshake with %s of %d bytes, more than %d", field.name, field.bytes,
				field.bytesMax)
		}
	}
	return h, nil
}

// check returns an error unless the handshake is acceptable to the server "own" in the given cluster. The
// protocol, version, cluster name and receiver must all match, and the sender must identify itself as some
// other server.
func (h hello) check(own raft.ID, cluster string) error {
	switch {
	case h.Protocol != protocol:
		return fmt.Errorf("it speaks %q instead of %q", h.Protocol, protocol)
	case h.Version != protocolVersion:
		return fmt.Errorf("server %q speaks version %d of the protocol instead of %d", h.From, h.Version,
			protocolVersion)
	case h.Cluster != cluster:
		return fmt.Errorf("server %q belongs to the cluster %q, but this is one of %q: "+
			"give all servers of a cluster the same --cluster, and check the addresses in --peers and --join",
			h.From, h.Cluster, cluster)
	case h.To != own:
		return fmt.Errorf("server %q looks for server %q, but this is %q", h.From, h.To, own)
	case h.From == raft.None:
		return errors.New("it does not say which server it is")
	case h.From == own:
		return fmt.Errorf("it says that it is server %q, which is this one", h.From)
	}
	return nil
}

// helloDecoding is the CBOR decoder for handshakes. It ignores unknown fields, so that a handshake of a later
// protocol version still decodes. hello.check can then report that the versions differ, which is clearer than
// a decoding error.
var helloDecoding = func() cbor.DecMode {
	mode, err := cbor.DecOptions{
		DupMapKey:        cbor.DupMapKeyEnforcedAPF,
		IndefLength:      cbor.IndefLengthForbidden,
		TagsMd:           cbor.TagsForbidden,
		MaxMapPairs:      16,
		MaxArrayElements: 16,
		MaxNestedLevels:  4,
	}.DecMode()
	if err != nil {
		panic(fmt.Sprintf("transport: %v", err))
	}
	return mode
}()

// The refusals type remembers why the transport has recently refused connections. Refused peers keep dialling, so
// the transport logs each reason only once.
type refusals struct {
	mu     sync.Mutex
	recent []string // oldest first; one for each server of the largest cluster
}

// add records a reason, and reports whether it is new.
func (r *refusals) add(reason string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	if slices.Contains(r.recent, reason) {
		return false
	}
	if len(r.recent) == limits.ServersMax {
		r.recent = r.recent[1:]
	}
	r.recent = append(r.recent, reason)
	return true
}
