package declared

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAResetDoesNotShowThatAPortReacts(t *testing.T) {
	address := oneConnectionServer(t, func(conn net.Conn) {
		_, _ = io.Copy(io.Discard, conn)
		_ = conn.(*net.TCPConn).SetLinger(0)
	}).Ports["client"]

	var ports proxiedPorts
	_, err := ports.probe(t.Context(), address)
	require.NoError(t, err)
	reacts, _ := ports.reacts.Load(address)
	require.Equal(t, false, reacts)
}
