package description

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// addedVariables lists, by known store, the variables that its description got after it had been released, with the
// values that the store understands. An older description that is like the store may have its own variable of such a name.
// A variable that accepts any value needs no entry.
var addedVariables = map[string]map[string]*regexp.Regexp{
	"etcd": {
		"version":           versionPattern,
		"level":             regexp.MustCompile(`(?i)^(debug|info|warn|warning|error|dpanic|panic|fatal)$`),
		"progress_interval": regexp.MustCompile(`^[-+]?(0|([\d.]+([nuµμm]?s|m|h))+)$`),
	},
}

// variablesForBase returns the variables with which to decode the base of d. These are vars, except that the base keeps
// its default where d defines one of the addedVariables with a value that the store would refuse. That gets a warning,
// unless the variable is among those that d itself has used.
func (d *Description) variablesForBase(vars, defaults variables, used []string) variables {
	vars = maps.Clone(vars)
	for _, name := range d.Vars.Names() {
		understood, isAdded := addedVariables[d.Like.text][name]
		if !isAdded || vars[name] == "" || understood.MatchString(vars[name]) {
			continue
		}

		vars[name] = defaults[name]
		if !slices.Contains(used, name) {
			warning := fmt.Sprintf("The variable %s has no effect, because %s does not understand its value.", name, d.Like)
			d.ignoredSettings = append(d.ignoredSettings, warning)
		}
	}
	return vars
}
