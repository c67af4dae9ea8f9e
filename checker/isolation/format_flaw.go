package isolation

import (
	"fmt"

	"senkei/history"
	"senkei/history/txn"
)

// describeFlaw describes a flaw in one sentence.
func (fo formatter) describeFlaw(f Flaw) string {
	who, key, found := fo.name(f.Txn), "", ""
	if f.Op != none {
		op := fo.h.OpsOf(f.Txn)[f.Op]
		key = fo.key(op.Key())
		if op.Kind() == txn.Read {
			found = fo.formatRead(f.Txn, f.Op)
		}
	}
	other := ""
	if f.Other != none {
		other = fo.name(f.Other)
	}
	switch f.Anomaly {
	case Garbage:
		// The history may be only the beginning of a run, in which a later transaction does write the value.
		return fmt.Sprintf("%s read %s from %s, but no transaction had written %s there%s.",
			who, found, key, fo.value(f.Versions[0]), fo.similarKeyHint(f.Versions[0]))
	case AbortedRead:
		if fo.h.Lists {
			return fmt.Sprintf("%s read %s from %s, but %s, which had appended %s, was rolled back.",
				who, found, key, other, fo.value(f.Versions[0]))
		}
		return fmt.Sprintf("%s read %s from %s, which %s had written before it was rolled back.",
			who, found, key, other)
	case Misordered:
		return fo.describeMisordered(f)
	case Intermediate:
		if fo.h.Lists {
			return fmt.Sprintf("%s read %s from %s, but %s had appended more after %s before it committed.",
				who, found, key, other, fo.value(f.Versions[0]))
		}
		return fmt.Sprintf("%s read %s from %s, which %s changed again before it committed.", who, found, key, other)
	case Future:
		if fo.h.Lists {
			return fmt.Sprintf("%s read %s from %s before it appended %s there itself.",
				who, found, key, fo.value(f.Versions[0]))
		}
		return fmt.Sprintf("%s read %s from %s before it wrote that there itself.", who, found, key)
	case Internal:
		if fo.h.Lists {
			own := writtenVersions(fo.h.OpsOf(f.Txn)[:f.Op], fo.h.OpsOf(f.Txn)[f.Op].Key())
			return fmt.Sprintf("%s read %s from %s, which should end with %s, because %s had appended that itself.",
				who, fo.formatRead(f.Txn, f.Op), key, fo.formatList(own), who)
		}
		return fmt.Sprintf("%s read %s from %s, not what it had written there itself.", who, found, key)
	case Unrepeatable:
		return fo.describeUnrepeatable(f)
	case LostUpdate:
		return fo.describeLostUpdate(f)
	case Duplicate:
		return fmt.Sprintf("%s found %s twice in %s, although it was appended at most once.",
			who, fo.value(f.Versions[0]), key)
	default:
		if f.Other == none {
			return fmt.Sprintf("%s read %s without its initial element %s.",
				who, key, fo.value(f.Versions[len(f.Versions)-1]))
		}
		return fmt.Sprintf("%s found %s in %s where %s found %s.",
			who, fo.value(f.Versions[0]), key, other, fo.value(f.Versions[1]))
	}
}

// describeUnrepeatable describes a transaction that read a key twice and got different results.
func (fo formatter) describeUnrepeatable(f Flaw) string {
	ops := fo.h.OpsOf(f.Txn)
	op, before := ops[f.Op], f.Op-1
	for ops[before].Kind() != txn.Read || ops[before].Key() != op.Key() || ops[before].Version == op.Version {
		before--
	}
	but := "had not changed that itself in between"
	if own := writtenVersions(ops[before:f.Op], op.Key()); fo.h.Lists && len(own) > 0 {
		but = fmt.Sprintf("had appended only %s itself in between", fo.formatList(own))
	}
	return fmt.Sprintf("%s read %s from %s and then %s, although it %s.",
		fo.name(f.Txn), fo.formatRead(f.Txn, before), fo.key(op.Key()), fo.formatRead(f.Txn, f.Op), but)
}

// describeMisordered describes a Misordered flaw. One transaction appended an element A and then an element B to a
// list, but a read shows B without A before it.
func (fo formatter) describeMisordered(f Flaw) string {
	read, earlier, later := misorderedRead(fo.h, f), fo.value(f.Versions[0]), fo.value(f.Versions[1])
	return fmt.Sprintf("%s read %s from %s, where %s does not follow %s, although %s had appended %s first.",
		fo.name(fo.h.TxnOf(read)), fo.formatReadAt(read), fo.key(fo.h.Ops[read].Key()), later, earlier, fo.name(f.Txn),
		earlier)
}

// describeLostUpdate describes a lost update: two transactions read the same version of a key, and both then
// wrote that key.
func (fo formatter) describeLostUpdate(f Flaw) string {
	key, verb := fo.key(fo.h.Versions[f.Versions[0]].Key), "wrote"
	if fo.h.Lists {
		verb = "appended"
	}
	return fmt.Sprintf("%s read %s before %s %s %s to it, and %s read %s before %s %s %s to it.",
		fo.name(f.Other), key, fo.name(f.Txn), verb, fo.value(f.Versions[1]), fo.name(f.Txn), key, fo.name(f.Other), verb,
		fo.value(f.Versions[0]))
}

// similarKeyHint helps to explain a read of a value that nobody wrote to that key. It checks whether the value
// was written to a look-alike key instead, such as the string "3" rather than the number 3. It returns a phrase
// that names the look-alike key, or "".
func (fo formatter) similarKeyHint(version int32) string {
	v := fo.h.Versions[version]
	name := fo.h.Keys[v.Key]
	twin := history.KeyOf(history.Text(string(history.KeyValue(name))))
	if text, isText := history.KeyValue(name).Text(); isText {
		twin = history.KeyOf(history.Value(text))
	}
	for _, other := range fo.h.Versions {
		if fo.h.Keys[other.Key] == twin && other.Value == v.Value && other.Writer != txn.Nobody {
			return ", only to " + history.ShowKey(twin) + ", which is another key"
		}
	}
	return ""
}
