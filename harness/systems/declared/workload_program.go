package declared

import (
	"fmt"
	"path/filepath"

	"senkei/harness/cluster"
	"senkei/history"
)

var _ cluster.ProgramRunner = (*System)(nil)

// HasPrograms implements cluster.ProgramRunner.
func (s *System) HasPrograms() (client, workload bool) {
	return s.d.Program != nil, s.d.Workload != nil
}

// ProgramChecks implements cluster.ProgramRunner.
func (s *System) ProgramChecks() cluster.ProgramChecks { return s.checks.Checks() }

// StartWorkloadProgram implements cluster.ProgramRunner.
func (s *System) StartWorkloadProgram(first history.NodeID, seed uint64) (cluster.WorkloadProgram, error) {
	command, err := s.programCommand(s.d.WorkloadProgram(), s.Node(first))
	if err != nil {
		return nil, s.d.RedactError(err)
	}
	command.Env = append(command.Env, fmt.Sprint("SENKEI_SEED=", seed))

	logPath := ""
	if s.o.Said != "" {
		logPath = filepath.Join(filepath.Dir(s.o.Said), "workload.log")
	}
	w, err := s.launcher().StartWorkload(command, logPath)
	if err != nil {
		return nil, s.d.RedactError(err)
	}
	return w, nil
}
