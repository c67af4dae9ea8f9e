package description

import (
	"path"
	"path/filepath"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// Logs is the logs section of a description. It says which output of a node makes a run fail: log lines that
// match a pattern, and failed assertions that the node reports through the Antithesis SDK. The harness does
// the checking; this package only passes the settings on.
//
// Users write these YAML keys in their descriptions, so the keys must not change.
type Logs struct {
	Fail       []Pattern `yaml:"fail" doc:"regular expressions; a line of a node's log that matches one fails the run"`
	Allow      []Pattern `yaml:"allow" doc:"regular expressions for lines that never fail the run, even if they look like a crash"`
	Read       []Text    `yaml:"read" doc:"a program and its arguments, as templates, that print the log of a node under endpoints"`
	Antithesis Text      `yaml:"antithesis" doc:"the file to which the Antithesis SDK writes a node's assertions, as a template; one that fails fails the run"`
}

// FailPattern returns the first pattern by which a line of output fails the run, or "" if the line is harmless.
func (l Logs) FailPattern(line string) string {
	i := slices.IndexFunc(l.Fail, func(p Pattern) bool { return p.MatchString(line) })
	if i < 0 || l.Allows(line) {
		return ""
	}
	return l.Fail[i].String()
}

// Allows reports whether a pattern under allow matches the line.
func (l Logs) Allows(line string) bool {
	return slices.ContainsFunc(l.Allow, func(p Pattern) bool { return p.MatchString(line) })
}

// SetDefaultAssertionFile sets [Logs.Antithesis] to a path, unless the description has one.
func (d *Description) SetDefaultAssertionFile(path string) {
	if d.Logs.Antithesis.text == "" {
		d.Logs.Antithesis.text = path
	}
}

// LogChecks returns the checks as a run stores them, without secrets.
func (d *Description) LogChecks() cluster.LogChecks {
	l := d.Logs
	expressions := func(patterns []Pattern) (all []string) {
		for _, p := range patterns {
			all = append(all, d.Redact(p.String()))
		}
		return all
	}
	return cluster.LogChecks{
		Fail: expressions(l.Fail), Allow: expressions(l.Allow), Assertions: l.Antithesis.text != "",
	}
}

// The user gives the path of a node's assertion file as a template, such as "{{.ID}}.jsonl" (see
// Logs.Antithesis). assertionSource holds the fields that this template can use. Users see the name of this
// type in template errors.
type assertionSource struct{ ID string }

// AssertionFile returns the path of the file to which node n writes its assertions. A relative path is resolved against
// dir.
func (d *Description) AssertionFile(n history.NodeID, dir string) (string, error) {
	name, err := d.Logs.Antithesis.fill(assertionSource{string(n)})
	if err != nil || path.IsAbs(name) || filepath.IsAbs(name) {
		return name, err
	}
	return dir + "/" + name, nil // a container needs slashes, and Windows accepts them
}

func (d *Description) checkLogs() error {
	logs := d.Logs
	for _, p := range slices.Concat(logs.Fail, logs.Allow) {
		if p.Regexp == nil {
			return d.System.errorf("logs: a pattern is empty")
		}
		if p.MatchString("") && p.MatchString("\x00") {
			return p.errorf("%q matches every line: write what the line must contain", p)
		}
	}
	switch {
	case len(logs.Fail) > 0 && d.IsRunning() && len(logs.Read) == 0:
		return logs.Fail[0].errorf("Senkei has no logs of nodes that it did not start: add read, a command that " +
			"prints the log of {{.ID}}")
	case len(logs.Read) > 0 && d.Endpoints.line == 0:
		return logs.Read[0].errorf("read is for endpoints; Senkei has the output of the nodes that it starts")
	}
	if _, err := d.FillCommand(logs.Read, d.sampleTarget(1)); err != nil {
		return err
	}
	_, err := d.AssertionFile("n1", "")
	return err
}
