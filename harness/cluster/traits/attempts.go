package traits

import (
	"context"
	"time"
)

type attemptKey struct{}

// WithAttemptTimeout returns the context for one of several attempts within ctx.
func WithAttemptTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithValue(ctx, attemptKey{}, ctx), timeout)
}

// WithoutAttemptTimeout undoes [WithAttemptTimeout], for a request whose answer no later attempt could get again. It
// returns any other context unchanged.
func WithoutAttemptTimeout(ctx context.Context) context.Context {
	if whole, ok := ctx.Value(attemptKey{}).(context.Context); ok {
		return whole
	}
	return ctx
}
