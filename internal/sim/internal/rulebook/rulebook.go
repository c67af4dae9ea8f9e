// Package rulebook lists every rule that a simulation checks, each with its class. The checks live elsewhere,
// and refer to their rules by ID or name. To add a rule, add a row in table.go.
package rulebook

import (
	"fmt"
	"slices"
	"strings"
)

// Class is the kind of a rule, which determines how serious a violation is. Classes can be combined into a set with the
// | operator.
type Class uint8

const (
	// Safety rules say that nothing wrong happens. The guarantees of Raft and of the store depend on these rules.
	Safety Class = 1 << iota
	// Liveness rules say that the cluster makes progress. Their deadlines are generous.
	Liveness
	// Design is the class of rules that check whether a node behaves exactly as Senkei's own Raft
	// implementation is meant to. Such rules catch many mistakes long before they do any harm. However, a
	// correct node with a different design would break them too.
	Design
)

// classNames holds the name of each class, indexed by the position of the class's bit.
var classNames = []string{"safety", "liveness", "design"}

// ParseClasses reads a set of classes, such as "safety,liveness".
func ParseClasses(text string) (Class, error) {
	var set Class
	for name := range strings.SplitSeq(text, ",") {
		name = strings.TrimSpace(name)
		bit := slices.Index(classNames, strings.ToLower(name))
		if bit < 0 {
			return 0, fmt.Errorf("%q is no class of rules: choose from %s", name, strings.Join(classNames, ", "))
		}
		set |= 1 << bit
	}
	return set, nil
}

// String returns the set in the form that ParseClasses reads.
func (c Class) String() string {
	var names []string
	for bit, name := range classNames {
		if c&(1<<bit) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// Selects reports whether the rules of the given class should be checked. That is so if the set c includes
// the class, or if c is empty, which stands for all classes.
func (c Class) Selects(class Class) bool { return c == 0 || c&class != 0 }

// MarshalText implements encoding.TextMarshaler.
func (c Class) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (c *Class) UnmarshalText(text []byte) (err error) {
	*c, err = ParseClasses(string(text))
	return err
}

// Rule describes one rule that a simulation checks. It is a row of the table in table.go.
type Rule struct {
	// ID is a letter and a number, such as "I8" or "D42". The letter I marks an invariant of the reference node, and D
	// marks a design rule. Rules that apply to users' nodes have no ID.
	ID    string
	Name  string
	Class Class
	Files []string // the files that check the rule, relative to the root of the source tree
}

// Key identifies the rule in findings and stored failures: "I8 durable before sent", or "panic".
func (r Rule) Key() string { return strings.TrimSpace(r.ID + " " + r.Name) }

// All returns all rules, in the order of the table.
func All() []Rule { return slices.Clone(table) }

// Find returns the rule whose [Rule.Key] is the given string, and reports whether there is one.
func Find(key string) (Rule, bool) {
	for _, r := range table {
		if r.Key() == key {
			return r, true
		}
	}
	return Rule{}, false
}

// ByID returns the rule with this ID. It panics if there is none.
func ByID(id string) Rule {
	i := slices.IndexFunc(table, func(r Rule) bool { return r.ID == id })
	if i < 0 {
		panic("rulebook: no rule " + id)
	}
	return table[i]
}

// Succeeds reports whether r is an old rule under a new ID. A replay needs this to recognize failures that earlier
// releases saved. The argument is the rule as it was saved: the old ID, a space and the name.
//
// Only design rules have changed their IDs. Their prefix went from "I" to "D", so the rule that was saved as "I42
// elections follow the rules" is now D42. The name is ignored, because it may have changed too.
func (r Rule) Succeeds(key string) bool {
	number, isDesign := strings.CutPrefix(r.ID, "D")
	return isDesign && strings.HasPrefix(key, "I"+number+" ")
}
