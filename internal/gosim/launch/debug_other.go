//go:build !linux

package launch

import (
	"context"
	"errors"

	"senkei/internal/run/experiment"
)

// Debug needs Linux, like every simulation of Go programs.
func (*Build) Debug(context.Context, experiment.Spec, Stop, Debugger) (string, error) {
	return "", errors.ErrUnsupported
}
