package protocol

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"senkei/harness/internal/openfiles"
)

// ProxiedPorts checks TCP ports that are reached through a proxy, as those of containers are. The proxy
// accepts a connection even if the node is paused or cut off from its clients.
//
// So a probe closes its half of the connection, and waits for the server to react. Nearly every server closes the
// other half or says something, and a proxy passes that on only from the server. A port that has never reacted
// is given the benefit of the doubt.
type ProxiedPorts struct {
	reacts sync.Map // by address: whether the server has ever reacted; missing before the first probe
}

const (
	reactionTimeout = time.Second
	// silentPortTimeout replaces reactionTimeout for a port that did not react to the earlier probes.
	silentPortTimeout = 100 * time.Millisecond
)

var errNoReaction = errors.New("only a proxy accepts the connection; the node does not react")

// Probe returns an error if the port at address refuses a connection, or has stopped reacting to one.
func (p *ProxiedPorts) Probe(ctx context.Context, address string) (Response, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		openfiles.Note(err)
		return Response{}, markDialError(err)
	}
	defer conn.Close()
	reacts, isKnown := p.reacts.LoadOrStore(address, false)
	timeout := reactionTimeout
	if isKnown && reacts == false {
		timeout = silentPortTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
	_ = conn.(*net.TCPConn).CloseWrite() // if this fails, so does the read
	_, err = conn.Read(make([]byte, 1))
	switch {
	case err == nil, errors.Is(err, io.EOF):
		p.reacts.Store(address, true)
	case !errors.Is(err, os.ErrDeadlineExceeded):
		// The reset may be that of a proxy with too many stalled connections, so it shows nothing about this port.
	case reacts == true:
		return Response{}, errNoReaction
	}
	return Response{Text: "it accepts connections"}, nil
}
