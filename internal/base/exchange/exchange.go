// Package exchange carries an operation's raw requests and replies from its client to the run that records them.
package exchange

import (
	"context"
	"errors"
	"slices"
)

// ErrDeclined marks the error of a read to which the store replied, without saying that it had failed as a server. HTTP's
// 410 is such a reply, and its 500 is not. The other protocols have only one form of error, so each of theirs counts.
var ErrDeclined = errors.New("the store declined the read")

// Exchange is one request and its reply, as text. The JSON names are stored with a run.
type Exchange struct {
	Request string `json:"request"`
	Reply   string `json:"reply"` // or the reason why none came
	// Next is set if the reply led to the operation's next step. Any other further request repeats the operation.
	Next bool `json:"next,omitempty"`
}

const (
	// MaxBytes is the length beyond which a request or a reply is cut short.
	MaxBytes = 2 << 10
	// maxExchanges bounds the exchanges of one operation. The last one is always kept.
	maxExchanges = 16
)

// List collects the exchanges of one operation. It is not safe for concurrent use.
type List []Exchange

type listKey struct{}

// NewContext returns a context under which a client adds its exchanges to l.
func NewContext(ctx context.Context, l *List) context.Context {
	return context.WithValue(ctx, listKey{}, l)
}

// FromContext returns the list of ctx, or nil if nobody collects the exchanges.
func FromContext(ctx context.Context) *List {
	l, _ := ctx.Value(listKey{}).(*List)
	return l
}

// Add appends a request with its reply, or with the error that came instead. Secrets are masked later.
func (l *List) Add(request, reply string, err error) {
	if err != nil {
		reply = "no answer: " + err.Error()
	}
	if len(*l) == maxExchanges {
		*l = append((*l)[:maxExchanges-2], Exchange{Request: "…", Reply: "…"})
	}
	*l = append(*l, Exchange{Request: Clip(request), Reply: Clip(reply)})
}

// HasSteps reports whether the operation went on after one of its steps.
func (l List) HasSteps() bool {
	return slices.ContainsFunc(l, func(e Exchange) bool { return e.Next })
}

// IsResent reports whether the operation was begun more than once, as after a redirect.
func (l List) IsResent() bool {
	return len(l) > 1 && slices.ContainsFunc(l[:len(l)-1], func(e Exchange) bool { return !e.Next })
}

// Clip cuts text to [MaxBytes]. Its ellipsis lets package redact find a secret that it has cut in two.
func Clip[T string | []byte](text T) string {
	if len(text) <= MaxBytes {
		return string(text)
	}
	return string(text[:MaxBytes]) + "…"
}
