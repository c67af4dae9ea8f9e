package local

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"senkei/harness/cluster"
	"senkei/internal/base/processes"
)

// script is a system whose only program is a shell script. It is ready once the script has written the PID of its
// server to the file "pid".
type script struct {
	sleepers
	text, stopSignal string
	endpoint         *cluster.Endpoint
}

func newScript(text string) script { return script{text: text, endpoint: &cluster.Endpoint{}} }

func (s script) Launch(e cluster.Endpoint) cluster.Launch {
	*s.endpoint = e
	shell := cluster.Process{Binary: "/bin/sh", Args: []string{"-c", s.text}, StopSignal: s.stopSignal}
	return cluster.Launch{Processes: []cluster.Process{shell}}
}

func (s script) Ready(context.Context, cluster.Node) error {
	_, err := s.server()
	return err
}

func (s script) server() (processes.Process, error) {
	text, err := os.ReadFile(filepath.Join(s.endpoint.DataDir, "pid"))
	if err != nil {
		return processes.Process{}, err
	}
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	p, lives := processes.Find(pid)
	if !lives {
		return p, fmt.Errorf("process %q does not run", text)
	}
	return p, nil
}
