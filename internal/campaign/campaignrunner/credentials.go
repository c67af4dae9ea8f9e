package campaignrunner

import (
	"slices"
	"strings"

	"senkei/internal/base/redact"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/systems"
)

// exportCredentials replaces the credentials in m.Arguments by references to the environment, as each run will do.
// Outcomes and results store these arguments too.
func exportCredentials(m matrix.Matrix) error {
	if err := rewriteValues(m.Arguments, "--node-arg", redact.ExportArgs); err != nil {
		return err
	}

	// An argument may name the system too.
	for _, name := range slices.Concat(m.Systems, m.Arguments) {
		export := func(overrides []string) error {
			return exportOverrides(strings.TrimPrefix(name, "--system="), overrides)
		}
		if err := rewriteValues(m.Arguments, "--set", export); err != nil {
			return err
		}
	}
	return nil
}

// exportOverrides exports the credentials among the values of --set. Only a description knows which of its variables
// supply credentials, so it does nothing for any other name.
func exportOverrides(name string, overrides []string) error {
	system, err := systems.Find(name, overrides...)
	if err != nil { // the runs will report a bad override, and their outcomes are stored too
		system, err = systems.Find(name)
	}
	if err != nil || system.Description == nil {
		return nil
	}
	return system.Description.ExportSecrets(overrides)
}

// rewriteValues passes all values of a flag in args to rewrite, if there are any, and puts them back in their places.
func rewriteValues(args []string, flag string, rewrite func(values []string) error) error {
	var places []int
	var prefixes, values []string
	for i, arg := range args {
		if value, isJoined := strings.CutPrefix(arg, flag+"="); isJoined {
			places, prefixes, values = append(places, i), append(prefixes, flag+"="), append(values, value)
		} else if i > 0 && args[i-1] == flag {
			places, prefixes, values = append(places, i), append(prefixes, ""), append(values, arg)
		}
	}

	if len(values) == 0 {
		return nil
	}
	if err := rewrite(values); err != nil {
		return err
	}
	for i, place := range places {
		args[place] = prefixes[i] + values[i]
	}
	return nil
}
