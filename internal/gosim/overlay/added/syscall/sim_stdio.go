//go:build ignore

package syscall

import "internal/sim/abi"

// A client program talks to the driver through its standard input and output; see abi.Port.IsClient. A node's standard
// input is empty, and its standard output is its log.

// simStdin holds the bytes that the program has not read yet.
var simStdin struct {
	inbox   []byte
	arrived chan struct{} // if a read waits, the next abi.Input closes it
}

func simConnectStdio() {
	simFiles[0] = simFile{input: true}
	simFiles[1] = simFile{output: true}
}

func simReceiveInput(data []byte) {
	simStdin.inbox = append(simStdin.inbox, data...)
	if simStdin.arrived != nil {
		close(simStdin.arrived)
		simStdin.arrived = nil
	}
}

// readInput waits for input, which never ends. It fills only the first buffer of a readv.
func (t *simTrap) readInput() (int, Errno) {
	if t.bufferCount() == 0 || len(t.buffer(0)) == 0 {
		return 0, 0
	}

	simPort.ReadsInput = true
	for len(simStdin.inbox) == 0 {
		if simStdin.arrived == nil {
			simStdin.arrived = make(chan struct{})
		}
		<-simStdin.arrived
	}

	n := copy(t.buffer(0), simStdin.inbox)
	simStdin.inbox = simStdin.inbox[:copy(simStdin.inbox, simStdin.inbox[n:])]
	return n, 0
}

func simWriteOutput(data []byte) {
	for len(data) > 0 {
		n := min(len(data), abi.ChunkMax)
		simPost(abi.Message{Op: abi.Output}, data[:n])
		data = data[n:]
	}
}
