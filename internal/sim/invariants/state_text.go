package invariants

import (
	"fmt"
	"maps"
	"slices"

	"senkei/internal/base/textfmt"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file puts a server's wrong state into words.

// describeWrongState returns a sentence without its subject, the server. It names the first key that the step's effects
// get wrong. If there is none, the difference is known only from the state's hash.
func (ck *Checker) describeWrongState(sv *server, effects []replica.Effect) string {
	for _, e := range effects {
		apply, is := e.(replica.Apply)
		if !is {
			continue
		}
		if wrong := ck.describeWrongItem(&apply.Change); wrong != "" {
			return fmt.Sprintf("applied %s incorrectly: %s", ck.describeEntry(apply.Change.Applied), wrong)
		}
	}
	return fmt.Sprintf("has a wrong state after %s: its keys, leases or client sessions differ from "+
		"the result of the log up to entry %d", ck.describeStateChange(sv), sv.applied)
}

// describeWrongItem describes the first key that c leaves in another state than the oracle, or returns "".
func (ck *Checker) describeWrongItem(c *kv.Change) string {
	for _, key := range slices.Sorted(maps.Keys(c.Items)) {
		got, want := describeItem(c.Items[key]), describeItem(ck.chain.item(key, c.Applied))
		if got != want {
			return fmt.Sprintf("key %s is now %s, but should be %s", quote(key), got, want)
		}
	}

	for _, due := range ck.chain.store.Changes(kv.Watch{Query: kv.Query{Range: true}, After: c.Applied - 1}, c.Applied) {
		if _, changed := c.Items[due.Key]; !changed {
			return fmt.Sprintf("key %s is unchanged, but should be %s",
				quote(due.Key), describeItem(ck.chain.item(due.Key, c.Applied)))
		}
	}
	return ""
}

// item returns what a key holds after the entry at index, or nil. Only a range read returns the item's lease.
func (c *chain) item(key string, index uint64) *kv.Item {
	items := c.store.Read(kv.Query{Key: key, Range: true, End: key + "\x00"}, index).Items
	if len(items) == 0 {
		return nil
	}
	return &items[0].Item
}

func describeItem(item *kv.Item) string {
	switch {
	case item == nil:
		return "absent"
	case item.Lease == 0:
		return quote(item.Value)
	case item.Renewed == 0:
		return quote(item.Value) + " with a lease"
	default:
		return fmt.Sprintf("%s with a lease that entry %d renewed", quote(item.Value), item.Renewed)
	}
}

// quote quotes a key or a value, which may be very long.
func quote(text string) string { return fmt.Sprintf("%q", textfmt.Truncate(text, 40)) }

// describeStateChange says where a server's state has come from since it was last checked, as in "it installed a snapshot".
func (ck *Checker) describeStateChange(sv *server) string {
	switch {
	case sv.hasInstalled:
		return "it installed a snapshot"
	case sv.hasRestarted:
		return "it restarted from its disk"
	case sv.firstApplied > sv.applied:
		return "a step in which it applied nothing"
	case sv.firstApplied < sv.applied:
		return fmt.Sprintf("it applied entries %d to %d", sv.firstApplied, sv.applied)
	default:
		return "it applied " + ck.describeEntry(sv.applied)
	}
}

// describeEntry names a committed entry, as in `entry 4 (put of key "k")`.
func (ck *Checker) describeEntry(index uint64) string {
	text, committed := fmt.Sprintf("entry %d", index), ck.chain.entries[index]
	content := ck.seen.find(index, committed.term)
	if command, err := kv.Decode(content.Data); err == nil && content.Kind == raft.Command {
		text += " (" + describeCommand(&command) + committed.remark + ")"
	}
	return text
}

// describeOutcome returns a clause to append to a command's name if its correct result is not the plain one.
func describeOutcome(c *kv.Command, result *kv.Result, effective bool) string {
	switch {
	case !effective:
		return ", which must be skipped"
	case result.Code != kv.Done:
		return ", which must fail without effect"
	case c.Op == kv.Transact && !result.Succeeded, c.Op == kv.CompareAndSet && !result.Swapped:
		return ", whose comparison is false"
	default:
		return ""
	}
}

// describeCommand names a command in a few words, such as `put of key "k"`.
func describeCommand(c *kv.Command) string {
	if c.Op == kv.Transact {
		return "transaction"
	}
	return fmt.Sprintf("%s of key %q", c.Op, c.Key)
}
