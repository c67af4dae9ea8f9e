package declared

import (
	"senkei/harness/cluster"
	"senkei/harness/record/assertions"
	"senkei/history"
)

// LogChecks implements cluster.LogSource.
func (s *System) LogChecks() cluster.LogChecks { return s.d.LogChecks() }

// LogCommand implements cluster.LogSource.
func (s *System) LogCommand(n history.NodeID) (command []string, dir string, err error) {
	if !s.d.IsRunning() {
		return nil, "", nil
	}
	command, err = s.d.FillCommand(s.d.Logs.Read, s.commandData(n))
	return command, s.d.Folder(), err
}

// AssertionFile implements cluster.LogSource.
func (s *System) AssertionFile(n history.NodeID) (string, error) {
	if s.d.IsRunning() {
		return s.d.AssertionFile(n, s.d.Folder())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.d.AssertionFile(n, s.dataDirs[n])
}

// directAssertions tells a node where to write its assertions, by adding an environment variable to its
// launch configuration l. Only the node's first process gets the variable, because a second process would
// truncate the same file. s.mu must be held.
func (s *System) directAssertions(l cluster.Launch, e cluster.Endpoint) {
	if s.d.Logs.Antithesis.String() == "" || e.DataDir == "" || len(l.Processes) == 0 {
		return
	}
	s.dataDirs[e.ID] = e.DataDir
	file, _ := s.d.AssertionFile(e.ID, e.DataDir) // AssertionFile reports any error
	l.Processes[0].Env = append(l.Processes[0].Env, assertions.OutputVariable+"="+file)
}
