package junit

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestTheCasesOfACommandAgreeWithItsExitCode(t *testing.T) {
	passed, failed := []Case{{Status: Passed}}, []Case{{Status: Failed}}
	for _, c := range []struct {
		command  Command
		recorded []Case
		want     []Status
	}{
		{Command{Status: checker.Valid}, nil, []Status{Passed}},
		{Command{Status: checker.Valid}, []Case{{Status: Skipped}}, []Status{Skipped}},
		{Command{Status: checker.Invalid}, failed, []Status{Failed}},
		{Command{Status: checker.Invalid}, passed, []Status{Passed, Failed}},
		{Command{Status: checker.Unknown}, passed, []Status{Passed, Errored}},
		{Command{Err: errors.New("no space")}, []Case{{Status: Errored}}, []Status{Errored, Errored}},
	} {
		var got []Status
		for _, completed := range c.command.Complete(c.recorded) {
			got = append(got, completed.Status)
		}
		require.Equal(t, c.want, got, c.command)
	}
}
