package processes_test

import (
	"net"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/processes"
)

func TestThisProcessHoldsTheSocketThatItHasDialled(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	dialled, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	from, to := dialled.LocalAddr().(*net.TCPAddr).AddrPort(), dialled.RemoteAddr().(*net.TCPAddr).AddrPort()
	socket, err := processes.Dialled(from, to)
	require.NoError(t, err)
	require.False(t, socket.Closed())
	require.True(t, socket.HeldBy(os.Getpid()))
	require.False(t, socket.HeldBy(os.Getppid()))

	require.NoError(t, dialled.Close())
	socket, err = processes.Dialled(from, to)
	require.True(t, err != nil || socket.Closed(), "%v %v", err, socket)
}

func TestProcessLivesUntilItExits(t *testing.T) {
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	p, lives := processes.Find(cmd.Process.Pid)
	if lives { // it may have ended already
		require.Equal(t, cmd.Process.Pid, p.ID)
	}
	require.NoError(t, stdin.Close())
	require.NoError(t, cmd.Wait())
	require.False(t, p.Lives())

	self, lives := processes.Find(os.Getpid())
	require.True(t, lives)
	require.True(t, self.Lives())
	self.Began = 1
	require.False(t, self.Lives())
}

func TestAFamilyIsAProcessAndItsDescendants(t *testing.T) {
	around, err := processes.Look()
	require.NoError(t, err)
	all := around.Family(os.Getppid())
	require.Equal(t, os.Getppid(), all[0].ID)
	require.Contains(t, processes.IDs(all), os.Getpid())
	require.Contains(t, processes.IDs(around.All()), os.Getpid())
}
