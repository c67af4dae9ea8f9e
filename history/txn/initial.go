package txn

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"senkei/history"
)

// This file applies the user's initial values to a finished History. The Builder assumes that keys begin
// empty (or at 0, with ZeroInitial). If x really begins at 5, a read of 5 looks like a value that nobody
// wrote. WithInitial corrects such reads.

// nullText is the text of the value that a delete writes.
const nullText = "null"

// WithInitial returns a copy of h in which the keys start with the given values instead of empty. It does not
// change h. initial.Every normally gives one value for all keys. But if it is a JSON object, such as {"x":5}, it
// gives each key its own value.
//
// The checker expects every value that is read to come from some transaction, and initial data does not. So
// WithInitial rewrites the reads as if the keys had started empty. If a list starts as [1,2], a read of [1,2,3]
// becomes a read of [3]. If a register starts at 5, a read of 5 becomes a read of an unwritten register, unless a
// transaction may have written 5 too.
func (h *History) WithInitial(initial history.Initial) (*History, error) {
	if initial.Every == history.Absent && len(initial.Keys) == 0 {
		return h, nil
	}
	values, err := h.initialValues(initial)
	if err != nil {
		return nil, err
	}
	if h.zeroInitial {
		if slices.ContainsFunc(values, func(v history.Value) bool { return v != history.Absent && v != "0" }) {
			return nil, errors.New("in this format every key begins with 0")
		}
		return h, nil
	}
	with := *h
	with.Ops = slices.Clone(h.Ops)
	with.Versions = slices.Clone(h.Versions)
	with.Texts = slices.Clone(h.Texts)
	with.Initial = make([][]int32, len(h.Keys))
	index := newVersionIndex(&with)
	if h.Lists {
		return &with, with.applyInitialLists(values, index)
	}
	with.applyInitialRegisters(values, index)
	return &with, nil
}

// IsInitial reports whether h.Versions[version] holds the value that its register started with.
func (h *History) IsInitial(version int32) bool {
	v := h.Versions[version]
	if h.Initial != nil && h.Initial[v.Key] != nil {
		return h.Initial[v.Key][0] == version
	}
	return h.Show(v.Value) == nullText
}

// initialValues returns the initial value of each key.
func (h *History) initialValues(initial history.Initial) ([]history.Value, error) {
	every, named := initial.Every, map[string]history.Value{}
	if every.IsMap() {
		for key, v := range every.Entries() {
			named[history.KeyOf(key)] = v
		}
		every = history.Absent
	}
	maps.Copy(named, initial.Keys)
	values := slices.Repeat([]history.Value{every}, len(h.Keys))
	for _, name := range slices.Sorted(maps.Keys(named)) {
		keys := h.keysNamed(name)
		if keys == nil {
			return nil, fmt.Errorf("the history has no key %s", history.ShowKey(name))
		}
		for _, k := range keys {
			values[k] = named[name]
		}
	}
	return values, nil
}

// keysNamed returns the indexes of the keys that a user means by a name on the command line. It tries these
// interpretations in order, and stops at the first that matches:
//   - the key with exactly that name;
//   - a string key with that text, so that the name 1 also finds the key "1";
//   - in a history of several independent stores (see [Of]), the key with that name in every store.
func (h *History) keysNamed(name string) (keys []int) {
	spellings := []string{name, history.KeyOf(history.Text(name))}
	for _, spelling := range spellings {
		if k := slices.Index(h.Keys, spelling); k >= 0 {
			return []int{k}
		}
	}
	for k, key := range h.Keys {
		if v := history.KeyValue(key); v.IsList() {
			pair := slices.Collect(v.Elements())
			if len(pair) == 2 && slices.Contains(spellings, history.KeyOf(pair[1])) {
				keys = append(keys, k)
			}
		}
	}
	return keys
}

// applyInitialRegisters records each register's initial value in h.Initial, and updates the reads to match.
//
// A read has the version [Nothing] if it saw the register's initial state. The Builder assumed that registers
// start empty, so it gave that version to the reads of null. If the register really starts at 5, then the reads
// of 5 get that version instead.
func (h *History) applyInitialRegisters(values []history.Value, index versionIndex) {
	for k, v := range values {
		if v != history.Absent {
			h.Initial[k] = []int32{index.version(int32(k), v)}
		}
	}
	for n, op := range h.Ops {
		first := h.Initial[op.Key()]
		if op.Kind() == Write || first == nil {
			continue
		}
		switch op.Version {
		case Nothing: // the read found the register empty, so its initial value must have been deleted
			h.Ops[n].Version = index.version(op.Key(), nullText)
		case first[0]: // the read returned the initial value
			writer := &h.Versions[op.Version].Writer
			writerAborted := *writer >= 0 && h.Txns[*writer].Outcome == Aborted
			if *writer == Nobody || writerAborted {
				h.Ops[n].Version = Nothing
			} else {
				// A transaction may have written this value too, so the read could have seen either source.
				*writer = Several
			}
		}
	}
}

// applyInitialLists records each list's initial elements in h.Initial, and removes those elements from the front
// of every read and of h.Orders. The checker then sees only elements that transactions appended.
//
// A read that does not start with all the initial elements is impossible, and is added to h.Flaws as Incompatible.
func (h *History) applyInitialLists(values []history.Value, index versionIndex) error {
	for k, list := range values {
		if list != history.Absent && !list.IsList() {
			return fmt.Errorf("the history is of lists, so %s cannot begin with %s; give a list, such as [1,2]",
				history.ShowKey(h.Keys[k]), list)
		}
		for element := range list.Elements() {
			v := index.version(int32(k), element)
			if element == history.Absent || h.Versions[v].Writer != Nobody || slices.Contains(h.Initial[k], v) {
				return fmt.Errorf("the element %s of %s is null or not unique; check such a history with --model store",
					element, history.ShowKey(h.Keys[k]))
			}
			h.Initial[k] = append(h.Initial[k], v)
		}
	}
	// Each list should start with the elements that the user gave as its initial value. matched[k] is how many of
	// those elements the longest read of key k got right. For the initial value [1,2,3] and the read [1,2,9], it
	// is 2.
	matched := make([]int32, len(h.Keys))
	for k, order := range h.Orders {
		for n := 0; n < min(len(order), len(h.Initial[k])) && order[n] == h.Initial[k][n]; n++ {
			matched[k]++
		}
	}
	flawed := map[int32]bool{}
	for _, f := range h.Flaws {
		flawed[f.Op] = true
	}
	h.Flaws = slices.Clone(h.Flaws)
	for n, op := range h.Ops {
		if op.Kind() == Write {
			continue
		}
		first, shown := h.Initial[op.Key()], min(op.Version, matched[op.Key()])
		if int(shown) == len(first) {
			h.Ops[n].Version -= shown
			continue
		}
		if !flawed[int32(n)] {
			f := Flaw{Kind: Incompatible, Op: int32(n), Other: -1, Element: -1, Instead: first[shown]}
			if shown < op.Version {
				f.Element = h.Orders[op.Key()][shown]
				f.IsLast = shown == op.Version-1
			}
			h.Flaws = append(h.Flaws, f)
		}
		h.Ops[n].Version = 0
	}
	h.Orders = slices.Clone(h.Orders)
	for k, order := range h.Orders {
		h.Orders[k] = order[matched[k]:]
		if int(matched[k]) < len(h.Initial[k]) {
			h.Orders[k] = nil
		}
	}
	return nil
}

// versionIndex finds the entry in History.Versions for a given key and value. WithInitial uses it to look up
// initial values in a finished History. It can also add entries, because an initial value may be one that no
// transaction read or wrote.
type versionIndex struct {
	h        *History
	texts    map[string]Value
	versions *versionTable
}

func newVersionIndex(h *History) versionIndex {
	index := versionIndex{h, make(map[string]Value, len(h.Texts)), &versionTable{}}
	for n, text := range h.Texts {
		index.texts[text] = firstTextValue + Value(n)
	}
	for n, v := range h.Versions {
		*index.versions.find(h, v.Key, v.Value) = int32(n + 1)
	}
	return index
}

// version returns the index in History.Versions of the version with this key and value. If there is no such version, it
// adds one whose writer is Nobody.
func (i versionIndex) version(key int32, v history.Value) int32 {
	number, isNumber := parseInt(v)
	value, known := i.texts[string(v)]
	switch {
	case isNumber:
		value = Value(number)
	case !known:
		value = firstTextValue + Value(len(i.h.Texts))
		i.texts[string(v)] = value
		i.h.Texts = append(i.h.Texts, string(v))
	}
	at := i.versions.find(i.h, key, value)
	if *at == 0 {
		i.h.Versions = append(i.h.Versions, Version{Key: key, Writer: Nobody, Value: value})
		*at = int32(len(i.h.Versions))
	}
	return *at - 1
}
