// Package duplex joins two connections, as a TCP proxy does.
package duplex

import (
	"context"
	"io"
	"net"
	"time"

	"senkei/harness/internal/openfiles"
)

// Dial calls dial on behalf of a proxy's client. It gives up if that is the idlest of too many stalls; see [MayStall].
func Dial(ctx context.Context, dial func(context.Context) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer MayStall(cancel)()
	return openfiles.Admit(dial(ctx))
}

// Join copies bytes both ways between a and b, until both directions have ended, ctx ends, or theirs is the idlest of too
// many stalls (see [MayStall]). It then closes both connections.
//
// Each direction ends on its own, so a client that has closed its half of a connection still gets its answer. A
// connection other than TCP must close only its sending half in Close, as a yamux stream does.
func Join(ctx context.Context, a, b net.Conn) {
	defer a.Close()
	defer b.Close()
	ctx, drop := context.WithCancel(ctx)
	defer drop()

	// A deadline in the past interrupts reads and writes at once.
	stop := context.AfterFunc(ctx, func() {
		_ = a.SetDeadline(time.Unix(1, 0))
		_ = b.SetDeadline(time.Unix(1, 0))
	})
	defer stop()

	var flow Flow
	flow.Both(func() { flow.forward(ctx, a, b, drop) }, func() { flow.forward(ctx, b, a, drop) }, drop)
}

// Both runs the two directions of a connection, and waits for them. From the end of one, the other counts as a stall.
// If that becomes the idlest of too many, drop is called, which must end it. The directions must report their data to
// [Flow.Note].
func (f *Flow) Both(there, back, drop func()) {
	ended := make(chan struct{})
	for _, direction := range []func(){there, back} {
		go func() {
			direction()
			ended <- struct{}{}
		}()
	}

	<-ended
	f.Reset()
	defer f.addStall(drop)()
	<-ended
}

// forward copies one direction, and passes its end on. An error ends the direction like an end of file.
func (f *Flow) forward(ctx context.Context, to, from net.Conn, drop func()) {
	// The wrappers keep io.Copy from using splice(2), which holds a pipe open for each idle direction.
	_, err := io.Copy(stallingWriter{to, f, drop}, struct{ io.Reader }{from})

	socket, isTCP := to.(*net.TCPConn)
	switch {
	case !isTCP:
		_ = to.Close()
	case err != nil && ctx.Err() != nil:
		// The stream was cut off here, and must not pass for a whole one. This makes Close reset the connection.
		_ = socket.SetLinger(0)
	default:
		_ = socket.CloseWrite()
	}
}

// stallingWriter is a writer whose receiver may never read.
type stallingWriter struct {
	to   io.Writer
	flow *Flow
	drop func()
}

func (w stallingWriter) Write(p []byte) (int, error) {
	w.flow.Note(time.Now())
	defer w.flow.MayStall(w.drop)()
	return w.to.Write(p)
}
