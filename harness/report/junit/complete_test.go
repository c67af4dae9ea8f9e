package junit

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheCasesOfACommandAgreeWithItsExitCode(t *testing.T) {
	passed, failed := []Case{{Status: Passed}}, []Case{{Status: Failed}}
	for _, c := range []struct {
		command  Command
		recorded []Case
		want     []Status
	}{
		{Command{ExitCode: 0}, nil, []Status{Passed}},
		{Command{ExitCode: 0}, []Case{{Status: Skipped}}, []Status{Skipped}},
		{Command{ExitCode: 1}, failed, []Status{Failed}},
		{Command{ExitCode: 1}, passed, []Status{Passed, Failed}},
		{Command{ExitCode: 2}, passed, []Status{Passed, Errored}},
		{Command{Err: errors.New("no space")}, []Case{{Status: Errored}}, []Status{Errored, Errored}},
	} {
		var got []Status
		for _, completed := range c.command.Complete(c.recorded) {
			got = append(got, completed.Status)
		}
		require.Equal(t, c.want, got, c.command)
	}
}
