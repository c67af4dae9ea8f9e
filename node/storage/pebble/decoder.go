package pebble

import (
	"encoding/binary"
	"fmt"

	"senkei/node/codec"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
)

// decoder rebuilds a store's contents from its database records. layout.go defines their format.
//
// The database may hold two sets of items and sessions: those of the current state, and those of a partly received
// snapshot (see staging.go). Their keys contain different generation numbers, and one record says which generation
// is current. Add the records in sorted order, so that the decoder sees that record first.
type decoder struct {
	disk       replica.Disk // its Staged field is not used
	generation uint64
	staging    *storage.Staging // nil if nothing is staged
	staged     kv.State         // the staged chunks, which belong to the next generation
}

func newDecoder() *decoder {
	return &decoder{disk: replica.Disk{State: storage.EmptyState()}, staged: storage.EmptyState()}
}

// add decodes one record. An error identifies the record.
func (d *decoder) add(key, value []byte) error {
	switch {
	case len(key) == 0:
		return fmt.Errorf("record with an empty key")
	case key[0] == itemPrefix:
		return d.addItem(key, value)
	case key[0] == sessionPrefix:
		return d.addSession(key, value)
	case key[0] == logPrefix:
		return d.addEntry(key, value)
	case len(key) == 1:
		return d.addSingle(key, value)
	default:
		return unknownKey(key)
	}
}

func unknownKey(key []byte) error {
	return fmt.Errorf("record %q: its key has no known meaning", key)
}

// addSingle decodes a record whose key is a single byte, such as the hard state. The database holds at most
// one record of each such type.
func (d *decoder) addSingle(key, value []byte) (err error) {
	switch key[0] {
	case statePrefix:
		d.generation, d.disk.State.Applied, err = decodeState(value)
		return err
	case basePrefix:
		if err := decode("base of the log", value, &d.disk.Base); err != nil {
			return err
		}
		return validateMeta("base of the log", d.disk.Base)
	case formatPrefix:
		return nil // Open has already checked the format record
	case hardPrefix:
		return decode("hard state", value, &d.disk.Hard)
	case stagingPrefix:
		d.staging = &storage.Staging{}
		if err := decode("staged snapshot", value, d.staging); err != nil {
			return err
		}
		d.staged.Applied = d.staging.Meta.Index
		return validateMeta("staged snapshot", d.staging.Meta)
	default:
		return unknownKey(key)
	}
}

func (d *decoder) addEntry(key, value []byte) error {
	index, err := logIndex(key)
	if err != nil {
		return err
	}
	entry, err := decodeEntry(index, value)
	if err != nil {
		return fmt.Errorf("log entry %d: %w", index, err)
	}
	d.disk.Entries = append(d.disk.Entries, entry)
	return nil
}

func (d *decoder) addItem(key, value []byte) error {
	state, name, err := d.stateOf(key)
	if err != nil {
		return err
	}
	item, err := decodeItem(value)
	if err != nil {
		return fmt.Errorf("key %q: %w", name, err)
	}
	state.Items[name] = item
	return nil
}

func (d *decoder) addSession(key, value []byte) error {
	state, name, err := d.stateOf(key)
	if err != nil {
		return err
	}
	var session kv.Session
	if err := decode(fmt.Sprintf("session of client %q", name), value, &session); err != nil {
		return err
	}
	state.Sessions[name] = session
	return nil
}

// stateOf parses the database key of an item or a session. It returns the state that the record belongs to,
// either live or staged. The returned string is the item's key (such as "x") or the session's client.
func (d *decoder) stateOf(key []byte) (*kv.State, string, error) {
	if len(key) < 9 {
		return nil, "", unknownKey(key)
	}
	generation, name := binary.BigEndian.Uint64(key[1:]), string(key[9:])
	switch {
	case generation == d.generation:
		return &d.disk.State, name, nil
	case generation == d.generation+1 && d.staging != nil:
		return &d.staged, name, nil
	default:
		return nil, "", fmt.Errorf("record %q: it is of generation %d, but the state is of generation %d",
			key, generation, d.generation)
	}
}

// result validates and returns the decoded contents.
func (d *decoder) result() (replica.Disk, error) {
	return storage.Recover(d.disk, d.staging, d.staged)
}

func decode(what string, value []byte, into any) error {
	if err := codec.Unmarshal(value, into); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

func validateMeta(what string, meta raft.SnapshotMeta) error {
	if err := meta.Configuration.Validate(); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}
