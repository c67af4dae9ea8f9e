package description

import (
	"maps"
	"slices"

	"senkei/history"
)

// DeletesReturnRevisions reports whether every rule by which the delete of a register is ok gives a revision. A
// successful delete without one has then said that its key was absent.
func (d *Description) DeletesReturnRevisions() bool {
	register, _ := d.Objects.Get(string(history.OnRegister))
	op, ok := register.Get(string(history.Delete))
	if !ok || d.UsesProgramFor(history.OnRegister) {
		return false
	}

	hasRevision := false
	for _, q := range op.Requests() {
		for _, r := range d.rulesFor(q) {
			if r.Is.text == "ok" && r.Revision.text == "" {
				return false
			}
			hasRevision = hasRevision || r.Is.text == "ok"
		}
	}
	return hasRevision
}

// handleNames returns the values that the function f of an object starts with, each of them empty.
func handleNames(o Object, f Scalar) map[string]string {
	names := map[string]string{}
	if acquire, ok := o.Get(string(history.Acquire)); ok && f.text == string(history.Release) {
		for _, q := range acquire.Requests() {
			maps.Copy(names, q.CaptureDefaults())
		}
	}
	return names
}

// NotLeader is the word with which a rule or a client program says that only the leader serves the request.
const NotLeader = "not-leader"

// hasNotLeaderRule reports whether a rule of some operation says not-leader.
func (d *Description) hasNotLeaderRule() bool {
	for _, o := range d.Objects {
		for i := range o.Value {
			for _, q := range o.Value[i].Value.Requests() {
				if HasVerdict(q.Answers, NotLeader) {
					return true
				}
			}
		}
	}
	return HasVerdict(d.Clients.Answers, NotLeader)
}

// Functions returns the kinds of operation, such as read and write, that the store supports on objects of type
// o. If the client program has objects of that type, it gets all their operations, so only its own functions count.
// Otherwise the result lists those whose requests the YAML file spells out.
func (d *Description) Functions(o history.Object) []history.Func {
	var all []history.Func
	if d.UsesProgramFor(o) {
		words, _ := d.Program.Objects.Get(string(o))
		for _, f := range words {
			all = append(all, history.Func(f.text))
		}
		return all
	}

	object, _ := d.Objects.Get(string(o))
	if _, whole := object.Get(string(history.Txn)); o == history.OnStore && len(object) > 0 && !whole {
		return append(all, history.Txn) // the object's functions are the steps of a transaction
	}
	for _, f := range object {
		all = append(all, history.Func(f.Name.text))
	}
	return all
}

// UsesProgramFor reports whether the client program performs the operations on objects of type o.
func (d *Description) UsesProgramFor(o history.Object) bool {
	return d.Program != nil && slices.Contains(d.Program.Objects.Names(), string(o))
}
