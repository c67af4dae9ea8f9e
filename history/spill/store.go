// Package spill stores the operations of a history that is too long to keep in memory.
package spill

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"senkei/history"
)

// A Store holds operations, which may be added in any order. Create a Store with [NewStore].
//
// The store groups the operations by key, and packs each operation into about 40 bytes. When the packed data
// exceeds a limit, the store moves ("spills") the data to a temporary file. So memory use grows with the
// number of keys, not with the number of operations.
type Store struct {
	keys             map[string]*packedOps
	names            []string // the keys of the map above; the Keys method sorts them
	bufferedBytes    int      // bytes in memory
	maxBufferedBytes int
	dir              string
	file             *os.File
	size             int64 // size of the file in bytes
}

// packedOps holds the operations on one key, in a compact binary encoding (see deltaBase.pack). The newest ones
// are in memory, and the older ones may be in the Store's temporary file.
type packedOps struct {
	packed  []byte
	spilled []extent // data in the file, which is older than the data in packed
	last    deltaBase
	ops     int
}

type extent struct {
	from int64
	size int
}

// deltaBase holds the ID, the invocation position and the start time of the most recently packed operation.
// The next operation is packed with only its differences from these three numbers, which takes fewer bytes.
type deltaBase struct{ id, invoke, start int }

// spillThreshold is the number of bytes of packed operations that a Store keeps in memory. Beyond that,
// it moves them to its temporary file.
const spillThreshold = 128 << 20

// NewStore returns an empty Store that spills into dir, or into the system's temporary directory if
// dir is empty.
func NewStore(dir string) *Store {
	return &Store{keys: map[string]*packedOps{}, maxBufferedBytes: spillThreshold, dir: dir}
}

// Put adds a copy of op. It returns an error if spilling fails.
func (s *Store) Put(op *history.Op) error {
	k := s.keys[op.In.Key]
	if k == nil {
		k = &packedOps{}
		s.keys[op.In.Key] = k
		s.names = append(s.names, op.In.Key)
	}
	before := len(k.packed)
	k.packed = k.last.pack(k.packed, op)
	k.ops++
	s.bufferedBytes += len(k.packed) - before
	if s.bufferedBytes > s.maxBufferedBytes {
		return s.spill()
	}
	return nil
}

// spill moves all packed data from memory to the temporary file.
func (s *Store) spill() error {
	if s.file == nil {
		f, err := createTempFile(s.dir)
		if err != nil {
			return fmt.Errorf("keep a long history: %w", err)
		}
		s.file = f
	}
	out := bufio.NewWriterSize(s.file, 1<<20)
	for _, name := range s.names {
		if k := s.keys[name]; len(k.packed) > 0 {
			out.Write(k.packed) // Flush reports any error
			k.spilled = append(k.spilled, extent{s.size, len(k.packed)})
			s.size += int64(len(k.packed))
			k.packed = nil
		}
	}
	s.bufferedBytes = 0
	if err := out.Flush(); err != nil {
		return fmt.Errorf("keep a long history in %s: %w", cmp.Or(s.dir, os.TempDir()), err)
	}
	return nil
}

// Keys returns the keys in ascending order.
func (s *Store) Keys() []string {
	if !slices.IsSorted(s.names) {
		slices.Sort(s.names)
	}
	return slices.Clone(s.names)
}

// Len returns the number of operations on one key. The argument is the key's index in the result of Keys, so call Keys
// first.
func (s *Store) Len(key int) int { return s.keys[s.names[key]].ops }

// Ops returns the operations on one key, sorted by Invoke. The argument is the key's index in the result of Keys, so
// call Keys first. Concurrent calls of Ops are safe.
func (s *Store) Ops(key int) ([]history.Op, error) {
	k, name := s.keys[s.names[key]], s.names[key]
	size := len(k.packed)
	for _, e := range k.spilled {
		size += e.size
	}
	text := make([]byte, 0, size)
	for _, e := range k.spilled {
		at := len(text)
		text = text[:at+e.size]
		if _, err := s.file.ReadAt(text[at:], e.from); err != nil && err != io.EOF {
			return nil, fmt.Errorf("read what was kept of a long history: %w", err)
		}
	}
	text = append(text, k.packed...)
	packed, ops, last := unpacker{rest: string(text)}, make([]history.Op, k.ops), deltaBase{}
	for i := range ops {
		last.unpack(&packed, &ops[i])
		ops[i].In.Key = name
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return ops, nil
}

// Close releases the temporary file.
func (s *Store) Close() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// A packed operation has one byte of flags. These constants select its bits.
const (
	outcomeMask   = 3
	flagSwapped   = 4
	flagHasClient = 8
	errKindShift  = 4
)

// pack appends a compact encoding of op to the buffer "to", leaving out op's key. It then updates b, so that
// the next operation is encoded relative to op.
//
// deltaBase.unpack must read the same fields in the same order. Packed data never outlives the process, so
// the format can change freely as long as both methods change together.
func (b *deltaBase) pack(to []byte, op *history.Op) []byte {
	to = binary.AppendVarint(to, int64(op.ID-b.id))
	to = binary.AppendVarint(to, int64(op.Process))
	to = binary.AppendVarint(to, int64(op.Invoke-b.invoke))
	span := uint64(0)
	if op.Complete != history.Never {
		span = uint64(op.Complete - op.Invoke)
	}
	to = binary.AppendUvarint(to, span)
	to = binary.AppendVarint(to, int64(op.Start)-int64(b.start))
	to = binary.AppendVarint(to, int64(op.End-op.Start))
	flags := byte(op.Outcome) | byte(op.ErrKind)<<errKindShift
	if op.Out.Swapped {
		flags |= flagSwapped
	}
	if op.Client == "" {
		to = append(to, flags)
	} else {
		to = appendLengthPrefixed(append(to, flags|flagHasClient), op.Client)
	}
	to = binary.AppendUvarint(to, op.Out.Revision)
	for _, text := range []string{string(op.In.F), string(op.Node), string(op.In.Value), string(op.In.Expect),
		string(op.Out.Value), op.Err} {
		to = appendLengthPrefixed(to, text)
	}
	*b = deltaBase{op.ID, op.Invoke, int(op.Start)}
	return to
}

func appendLengthPrefixed(to []byte, text string) []byte {
	return append(binary.AppendUvarint(to, uint64(len(text))), text...)
}

// unpack decodes the next packed operation into op. It is the inverse of deltaBase.pack.
func (b *deltaBase) unpack(from *unpacker, op *history.Op) {
	op.ID = b.id + int(from.signed())
	op.Process = history.Process(from.signed())
	op.Invoke = b.invoke + int(from.signed())
	op.Complete = history.Never
	if ended := from.unsigned(); ended > 0 {
		op.Complete = op.Invoke + int(ended)
	}
	op.Start = time.Duration(b.start) + time.Duration(from.signed())
	op.End = op.Start + time.Duration(from.signed())
	flags := from.rest[0]
	from.rest = from.rest[1:]
	op.Outcome, op.ErrKind = history.Outcome(flags&outcomeMask), history.ErrorKind(flags>>errKindShift)
	op.Out.Swapped = flags&flagSwapped != 0
	if flags&flagHasClient != 0 {
		op.Client = from.text()
	}
	op.Out.Revision = from.unsigned()
	op.In.F, op.Node = history.Func(from.text()), history.NodeID(from.text())
	op.In.Value, op.In.Expect, op.Out.Value = history.Value(from.text()), history.Value(from.text()), history.Value(from.text())
	op.Err = from.text()
	*b = deltaBase{op.ID, op.Invoke, int(op.Start)}
}

// unpacker decodes packed operations. It assumes that the data is well formed.
type unpacker struct{ rest string }

func (u *unpacker) unsigned() uint64 {
	var n uint64
	for i := 0; ; i++ {
		c := u.rest[i]
		n |= uint64(c&0x7f) << (7 * i)
		if c < 0x80 {
			u.rest = u.rest[i+1:]
			return n
		}
	}
}

func (u *unpacker) signed() int64 {
	n := u.unsigned()
	return int64(n>>1) ^ -int64(n&1)
}

func (u *unpacker) text() string {
	n := u.unsigned()
	text := u.rest[:n]
	u.rest = u.rest[n:]
	return text
}
