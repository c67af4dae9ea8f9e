//go:build ignore

package runtime

// SimTimer is a timer for package syscall, which cannot import time.
type SimTimer struct{ timer }

func (t *SimTimer) Stop() { t.stop() }

// SimAfter returns a channel that is closed after ns nanoseconds, unless the timer is stopped first.
func SimAfter(ns int64) (expired <-chan struct{}, _ *SimTimer) {
	c := make(chan struct{})
	t := new(SimTimer)
	t.init(func(c any, _ uintptr, _ int64) { close(c.(chan struct{})) }, c)
	t.reset(faketime+min(ns, maxWhen-faketime), 0)
	return c, t
}
