package models

import (
	"fmt"
	"slices"
	"strings"

	"senkei/history"
)

// admitOnly returns an error unless in.F is one of funcs.
func admitOnly(in history.Input, funcs ...history.Func) error {
	if slices.Contains(funcs, in.F) {
		return nil
	}
	names := make([]string, len(funcs))
	for i, f := range funcs {
		names[i] = string(f)
	}
	return fmt.Errorf("%s is not one of %s", in.F, strings.Join(names, ", "))
}

// unsupportedFunc returns the panic message for a request that Admit would have rejected.
func unsupportedFunc(object string, in history.Input) string {
	return fmt.Sprintf("models: a %s has no function %q", object, in.F)
}
