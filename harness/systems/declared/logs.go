package declared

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

// failPattern returns the first pattern by which a line of output fails the run, or "" if the line is harmless.
func (l Logs) failPattern(line string) string {
	i := slices.IndexFunc(l.Fail, func(p Pattern) bool { return p.MatchString(line) })
	if i < 0 || l.allows(line) {
		return ""
	}
	return l.Fail[i].String()
}

func (l Logs) allows(line string) bool {
	return slices.ContainsFunc(l.Allow, func(p Pattern) bool { return p.MatchString(line) })
}

// assertionsVariable is the environment variable that tells the Antithesis SDK which file to write to, when the SDK
// runs outside Antithesis.
const assertionsVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// SetDefaultAssertionFile sets [Logs.Antithesis] to a path, unless the description has one.
func (d *Description) SetDefaultAssertionFile(path string) {
	if d.Logs.Antithesis.text == "" {
		d.Logs.Antithesis.text = path
	}
}

// LogChecks implements cluster.LogSource.
func (s *System) LogChecks() cluster.LogChecks { return s.d.logChecks() }

// logChecks returns the checks as a run stores them, without secrets.
func (d *Description) logChecks() cluster.LogChecks {
	l := d.Logs
	expressions := func(patterns []Pattern) (all []string) {
		for _, p := range patterns {
			all = append(all, d.redact(p.String()))
		}
		return all
	}
	return cluster.LogChecks{
		Fail: expressions(l.Fail), Allow: expressions(l.Allow), Assertions: l.Antithesis.text != "",
	}
}

// LogCommand implements cluster.LogSource.
func (s *System) LogCommand(n history.NodeID) (command []string, dir string, err error) {
	if !s.d.IsRunning() {
		return nil, "", nil
	}
	command, err = s.d.fillCommand(s.d.Logs.Read, s.target(n))
	return command, s.d.folder, err
}

// The user gives the path of a node's assertion file as a template, such as "{{.ID}}.jsonl" (see
// Logs.Antithesis). assertionSource holds the fields that this template can use. Users see the name of this
// type in template errors.
type assertionSource struct{ ID string }

// assertionFile returns the path of the file to which node n writes its assertions. A relative path is resolved against
// dir.
func (d *Description) assertionFile(n history.NodeID, dir string) (string, error) {
	name, err := d.Logs.Antithesis.fill(assertionSource{string(n)})
	if err != nil || path.IsAbs(name) || filepath.IsAbs(name) {
		return name, err
	}
	return dir + "/" + name, nil // a container needs slashes, and Windows accepts them
}

// AssertionFile implements cluster.LogSource.
func (s *System) AssertionFile(n history.NodeID) (string, error) {
	if s.d.IsRunning() {
		return s.d.assertionFile(n, s.d.folder)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.d.assertionFile(n, s.dataDirs[n])
}

// directAssertions tells a node where to write its assertions, by adding an environment variable to its
// launch configuration l. Only the node's first process gets the variable, because a second process would
// truncate the same file. s.mu must be held.
func (s *System) directAssertions(l cluster.Launch, e cluster.Endpoint) {
	if s.d.Logs.Antithesis.text == "" || e.DataDir == "" || len(l.Processes) == 0 {
		return
	}
	s.dataDirs[e.ID] = e.DataDir
	file, _ := s.d.assertionFile(e.ID, e.DataDir) // AssertionFile reports any error
	l.Processes[0].Env = append(l.Processes[0].Env, assertionsVariable+"="+file)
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
	if _, err := d.fillCommand(logs.Read, d.sampleTarget(1)); err != nil {
		return err
	}
	_, err := d.assertionFile("n1", "")
	return err
}
