package description

import (
	"fmt"
	"maps"
	"sync"

	"senkei/harness/systems/declared/known"
)

// Known returns the built-in descriptions in the order of known.Names. They are parsed once.
var Known = sync.OnceValue(func() []*Description {
	var all []*Description
	for _, name := range known.Names() {
		d, err := ReadKnown(name, nil)
		if err != nil || d.System.text != name {
			panic(fmt.Sprintf("description: known/%s.yaml: the system is not named so, or %v", name, err))
		}
		all = append(all, d)
	}
	return all
})

// ReadKnown reads a built-in description. The set map overrides the default values of the description's
// variables.
func ReadKnown(name string, set map[string]string) (*Description, error) {
	text, err := known.Source(name)
	if err != nil {
		return nil, err
	}
	d := &Description{folder: ".", source: name, overrides: maps.Clone(set), isKnown: true}
	return d.read(text, name, set)
}
