package matrix

import "context"

// checkUnsupported asks the deprecated callback Options.Lacks, if set, whether the combination of parameters
// c needs a feature that is missing. If so, it returns true and an outcome with the status NotOffered.
func (o Options) checkUnsupported(ctx context.Context, c Cell, args []string) (outcome Outcome, unsupported bool) {
	if o.Lacks == nil {
		return Outcome{}, false
	}
	err := o.Lacks(ctx, c)
	if err == nil {
		return Outcome{}, false
	}
	return Outcome{Cell: c, Args: args, Status: NotOffered, Reason: err.Error()}, true
}
