package description

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file lets a description follow the version of its programs. The caller finds the versions, and passes them in
// [LaunchOptions.Versions]. Templates ask for them with {{.Since "3.7"}}.

// ProcessVersion says how to learn the version of a process, and which settings depend on it. A setting is a variable,
// as in "cache_size", or one of its values, as in "codec=zstd".
type ProcessVersion struct {
	Args   []Scalar        `yaml:"args" doc:"arguments with which its binary prints its version and exits, such as [--version]"`
	Var    Scalar          `yaml:"var" doc:"a variable that, unless it is empty, replaces the version that Senkei finds"`
	Since  Ordered[Scalar] `yaml:"since" doc:"the first version that has a setting, by the name of a variable or by NAME=VALUE"`
	Before Ordered[Scalar] `yaml:"before" doc:"the first version that no longer has a setting"`

	vars variables // those of the description that holds the process
}

// versionNumbers holds the numbers of a version, such as 3, 5 and 14. It is nil if the version is unknown.
type versionNumbers []int

var versionPattern = regexp.MustCompile(`^v?(\d{1,9}(?:\.\d{1,9})*)(?:[-+]|$)`)

// parseVersion parses a text such as "3.7" or "v3.5.14-rc.1". It returns nil for one such as "latest".
func parseVersion(text string) (v versionNumbers) {
	m := versionPattern.FindStringSubmatch(text)
	if m == nil {
		return nil
	}
	for digits := range strings.SplitSeq(m[1], ".") {
		n, _ := strconv.Atoi(digits) // the pattern has checked it
		v = append(v, n)
	}
	return v
}

// isAtLeast compares only the numbers that both versions have, because an image's tag 3.5 stands for the newest 3.5.x.
// An unknown version is older than any other.
func (v versionNumbers) isAtLeast(other versionNumbers) bool {
	shared := min(len(v), len(other))
	return v != nil && slices.Compare(v[:shared], other[:shared]) >= 0
}

// Since reports whether the process is known to have the given version or a later one.
func (s launchData) Since(version string) (bool, error) {
	wanted := parseVersion(version)
	switch {
	case wanted == nil:
		return false, position{}.errorf("%q is not a version such as 3.7", version)
	case s.version == nil:
		return false, position{}.errorf("it needs the field version in this process, such as version: {args: [--version]}")
	}
	return parseVersion(*s.version).isAtLeast(wanted), nil
}

// forProcess returns the data for the templates of one of the node's processes.
func (s launchData) forProcess(p Entry[Process], versions map[string]string) launchData {
	if v := p.Value.Version; v != nil {
		s.version = new(v.resolve(versions[p.Name.text]))
	}
	return s
}

// resolve returns the version that the user has named, or else the one that was found.
func (v *ProcessVersion) resolve(found string) string { return cmp.Or(v.vars[v.Var.text], found) }

// bindVersions gives vars to the version field of each process, and validates that field. It must precede inheritance,
// because a borrowed process may have other variables.
func (d *Description) bindVersions(vars variables) error {
	processes := slices.Clone(d.Processes)
	for _, role := range d.Roles {
		processes = append(processes, role.Value.Processes...)
	}
	for _, p := range processes {
		if v := p.Value.Version; v != nil {
			v.vars = vars
			if err := v.check(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *ProcessVersion) check() error {
	switch given, isVariable := v.vars[v.Var.text]; {
	case v.Var.text != "" && !isVariable:
		return v.Var.errorf("version: %s is no variable: give it an empty default under vars", v.Var)
	case given != "" && parseVersion(given) == nil:
		return v.Var.errorf("the variable %s is %q, which is not a version such as 3.7.1", v.Var, given)
	}

	for _, limit := range slices.Concat(v.Since, v.Before) {
		name, _, _ := strings.Cut(limit.Name.text, "=")
		if _, isVariable := v.vars[name]; !isVariable {
			return limit.Name.errorf("version: %s is no variable: give it an empty default under vars", name)
		}
		if parseVersion(limit.Value.text) == nil {
			return limit.Value.errorf("%q is not a version such as 3.7", limit.Value)
		}
	}
	return nil
}

// needs returns the versions that have the setting name=value, in words, and whether version is among them. It returns
// "" and true if the setting does not depend on the version. An empty value keeps the store's default, and so never does.
func (v *ProcessVersion) needs(name, value string, version versionNumbers) (versions string, isMet bool) {
	applies := func(limit Entry[Scalar]) bool {
		return limit.Name.text == name && value != "" || limit.Name.text == name+"="+value
	}

	var words []string
	isMet = true
	for _, limit := range v.Since {
		if applies(limit) {
			words = append(words, fmt.Sprintf("version %s or later", limit.Value))
			isMet = isMet && version.isAtLeast(parseVersion(limit.Value.text))
		}
	}
	for _, limit := range v.Before {
		if applies(limit) {
			words = append(words, fmt.Sprintf("a version before %s", limit.Value))
			isMet = isMet && !version.isAtLeast(parseVersion(limit.Value.text))
		}
	}
	return strings.Join(words, " and "), isMet
}

// versionedProcesses returns the processes that have the field version.
func (d *Description) versionedProcesses() Ordered[Process] {
	return slices.DeleteFunc(d.allProcesses(), func(p Entry[Process]) bool { return p.Value.Version == nil })
}

// VersionArgs has an entry for each process whose version matters. It holds the arguments with which the process's
// binary prints that version, if there are any.
func (d *Description) VersionArgs() map[string][]string {
	all := map[string][]string{}
	for _, p := range d.versionedProcesses() {
		var args []string
		for _, arg := range p.Value.Version.Args {
			args = append(args, arg.text)
		}
		all[p.Name.text] = args
	}
	return all
}

// Lacks reports whether some process is known to ignore the setting name=value. For versions, see [LaunchOptions.Versions].
func (d *Description) Lacks(name, value string, versions map[string]string) bool {
	return slices.ContainsFunc(d.versionedProcesses(), func(p Entry[Process]) bool {
		version := parseVersion(p.Value.Version.resolve(versions[p.Name.text]))
		_, isMet := p.Value.Version.needs(name, value, version)
		return version != nil && !isMet
	})
}

// VersionWarnings returns a sentence for each setting that a process ignores, or may ignore, because of its version. It
// includes the settings that no version would get, and that are accepted only for the sake of older descriptions.
func (d *Description) VersionWarnings(versions map[string]string) (warnings []string) {
	warnings = slices.Clone(d.ignoredSettings)
	for _, p := range d.versionedProcesses() {
		warnings = append(warnings, p.Value.Version.warnings(p.Name.text, versions[p.Name.text])...)
	}
	return warnings
}

// warnings implements [Description.VersionWarnings] for one process. They quote no value that the description does not
// have, because it may be a secret, and so that a sweep counts the warnings of all its seeds as one.
func (v *ProcessVersion) warnings(process, found string) (all []string) {
	text := v.resolve(found)
	version := parseVersion(text)

	limits := slices.Concat(v.Since, v.Before)
	for _, limit := range limits {
		// If the variable's value has a limit of its own, the warning is about that value.
		name, _, _ := strings.Cut(limit.Name.text, "=")
		setting := name + "=" + v.vars[name]
		if !slices.Contains(limits.Names(), setting) {
			setting = name
		}

		var warning string
		switch versions, isMet := v.needs(name, v.vars[name], version); {
		case versions == "":
		case version == nil:
			warning = fmt.Sprintf("%s may have ignored the setting %s, which needs %s. Senkei cannot tell its version",
				process, setting, versions)
			if v.Var.text != "" {
				warning += fmt.Sprintf(": name it with --set %s=VERSION", v.Var)
			}
			warning += "."
		case !isMet:
			warning = fmt.Sprintf("%s %s does not support the setting %s, which needs %s.",
				process, strings.TrimPrefix(text, "v"), setting, versions)
		}
		if warning != "" && !slices.Contains(all, warning) {
			all = append(all, warning)
		}
	}
	return all
}
