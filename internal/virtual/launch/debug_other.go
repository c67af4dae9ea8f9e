//go:build !linux

package launch

import (
	"context"
	"errors"

	"senkei/harness"
	"senkei/nemesis"
)

// Debug needs Linux, like every simulation of Go programs.
func (*Build) Debug(context.Context, harness.Test, nemesis.Schedule, Stop, Debugger) (string, error) {
	return "", errors.ErrUnsupported
}
