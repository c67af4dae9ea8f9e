// Package testport gives tests addresses that stay theirs while nothing listens there.
//
// A port that a test gets from listening on port 0 is free again once the listener is closed. The kernel may then hand
// it to another test, or to an outgoing connection, before the intended server starts or restarts.
package testport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/loopback"
)

// Reserve returns a TCP address of 127.0.0.1 that is reserved until the test ends. Connections to it are refused,
// except while the test runs a server there.
func Reserve(t testing.TB) string {
	t.Helper()
	port, err := loopback.Reserve()
	require.NoError(t, err)
	t.Cleanup(port.Release)
	return port.String()
}
