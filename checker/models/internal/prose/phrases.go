package prose

import (
	"fmt"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// listedMax is the number of requests that a list names. It counts the others.
const listedMax = 3

// ListedOps returns those of ops that [ListRequests] names.
func ListedOps(ops []history.Op) []history.Op { return ops[max(0, len(ops)-listedMax):] }

// ListRequests lists the operations' requests in prose. Of a long list, it names only the last few.
func ListRequests(ops []history.Op) string {
	var names []string
	for _, op := range ListedOps(ops) {
		names = append(names, op.Request())
	}
	if more := len(ops) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return textfmt.Enumerate(names)
}

// ObjectName names an object in a sentence: "lock k1", or "the lock" if it has no key.
func ObjectName(kind string, op history.Op) string {
	if op.In.Key == "" {
		return "the " + kind
	}
	return kind + " " + history.ShowKey(op.In.Key)
}

// KeyPhrase returns a phrase such as " in k1" for the key of op, or "" if it has none. A model sees only one key, so it
// must not claim that a value was stored nowhere.
func KeyPhrase(preposition string, op history.Op) string {
	if op.In.Key == "" {
		return ""
	}
	return " " + preposition + " " + history.ShowKey(op.In.Key)
}

// DescribeGap describes the gap from a's end to b's start: "312 ms before process 6's read on n2 began".
func DescribeGap(a, b history.Op) string {
	return fmt.Sprintf("%s %s's %s%s began",
		textfmt.RelativeTime(b.Start-a.End, "before"), b.ClientName(), b.In.F.Noun(), b.On())
}

// ListClients names the clients of some operations: "processes 5, 6 and 7", "clients a and b".
func ListClients(ops []history.Op) string {
	var all []string
	for _, op := range ops {
		if name := op.ClientName(); !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	for kind, plural := range map[string]string{"process ": "processes ", "client ": "clients "} {
		var names []string
		for _, name := range all {
			if name, alike := strings.CutPrefix(name, kind); alike {
				names = append(names, name)
			}
		}
		if len(names) == len(all) && len(all) > 1 {
			return plural + textfmt.Enumerate(names)
		}
	}
	return textfmt.Enumerate(all)
}

// DescribeResult returns a clause that says that op observed v, such as "process 6's read on n2 had returned
// 5".
func DescribeResult(op history.Op, v history.Value) string {
	verb := "returned"
	if op.In.F == history.CAS {
		verb = "found"
	}
	return fmt.Sprintf("%s's %s%s had %s %s", op.ClientName(), op.In.F.Noun(), op.On(), verb, v)
}

// DescribeObservation returns a clause stating that op observed v, with the verb that fits op: "returned v",
// "replaced v" or "was refused because it found v".
func DescribeObservation(op history.Op, v history.Value) string {
	subject := op.Subject()
	switch {
	case op.Out.Swapped:
		return fmt.Sprintf("%s replaced %s", subject, v)
	case op.In.F == history.CAS:
		return fmt.Sprintf("%s was refused because it found %s", subject, v)
	default:
		return fmt.Sprintf("%s returned %s", subject, v)
	}
}

// FormatTimes spells out a number of times, such as "twice".
func FormatTimes(times int) string {
	words := []string{"never", "only once", "twice", "three times", "four times", "five times"}
	if times < len(words) {
		return words[times]
	}
	return fmt.Sprintf("%d times", times)
}
