// Package duplex joins two connections, as a TCP proxy does.
package duplex

import (
	"context"
	"io"
	"net"
	"sync"
	"time"
)

// Join copies bytes both ways between a and b, until both directions have ended or ctx ends. It then closes both
// connections.
//
// Each direction ends on its own, so a client that has closed its half of a connection still gets its answer. A
// connection without a CloseWrite method must close only its sending half in Close, as a yamux stream does.
func Join(ctx context.Context, a, b net.Conn) {
	defer a.Close()
	defer b.Close()

	// A deadline in the past interrupts reads and writes at once.
	stop := context.AfterFunc(ctx, func() {
		_ = a.SetDeadline(time.Unix(1, 0))
		_ = b.SetDeadline(time.Unix(1, 0))
	})
	defer stop()

	var copying sync.WaitGroup
	copying.Go(func() { forward(a, b) })
	forward(b, a)
	copying.Wait()
}

// forward copies one direction, and passes its end on. An error ends the direction like an end of file.
func forward(to, from net.Conn) {
	// The wrappers keep io.Copy from using splice(2), which holds a pipe open for each idle direction.
	_, _ = io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from})

	if half, ok := to.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	} else {
		_ = to.Close()
	}
}
