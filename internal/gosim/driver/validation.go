//go:build linux && !portable

package main

import (
	"context"
	"fmt"
	"io"

	"senkei/internal/gosim/addrcheck"
	"senkei/internal/gosim/job"
	"senkei/internal/run/systems"
)

// runValidation tries the description of sys on the simulated hosts of rt, and passes each piece of its log to show.
func runValidation(
	ctx context.Context, sys systems.System, o systems.Options, rt *runtime, show func(text string),
) (job.Outcome, error) {
	log := validationLog{rt, show}
	findings, err := systems.RunValidation(ctx, sys, o, rt, log, rt.job.VerboseValidation)

	c := rt.cluster
	switch {
	case c == nil:
		return job.Outcome{}, err
	case c.world.Err() != nil:
		return job.Outcome{Unsupported: c.secrets.Text(c.world.Err().Error())}, nil
	case err != nil:
		return job.Outcome{}, err
	}

	findings = blameAddresses(c, findings, sys.Description.Program != nil, log)
	return job.Outcome{Findings: &findings}, nil
}

// blameAddresses logs the addresses that were used in vain during a validation. It returns those that explain the
// validation's findings, or else the findings themselves.
//
// A store that cannot reach its nodes gives many wrong answers, and the validation blames each on a rule or on the
// store. Only their cause is worth reporting.
func blameAddresses(
	c *simulatedCluster, findings systems.ValidationFindings, hasProgram bool, log io.Writer,
) systems.ValidationFindings {
	var causes []string
	for i, f := range addrcheck.Check(c.hostsForAddressCheck()) {
		if i == 0 {
			fmt.Fprintln(log, "The addresses that were used:")
		}

		// The nodes need not meet if a client program writes to each of them.
		isCause := f.MissesNode && !findings.IsEmpty() || f.SplitsCluster && !hasProgram
		label, text := "NOTE", c.printable(f.Text)
		if isCause {
			label = "WRONG"
			causes = append(causes, text)
		}
		fmt.Fprintf(log, "    %s: %s\n", label, text)
	}

	if len(causes) == 0 {
		return findings
	}
	return systems.ValidationFindings{Mistakes: causes}
}

// validationLog is the log of a validation. It falls silent once a node has done something that cannot be simulated,
// because the answers after that say nothing about the store or its description.
type validationLog struct {
	rt   *runtime
	show func(text string)
}

func (l validationLog) Write(text []byte) (int, error) {
	if c := l.rt.cluster; c == nil || c.world.Err() == nil {
		l.show(string(text))
	}
	return len(text), nil
}
