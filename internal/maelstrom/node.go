package maelstrom

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"senkei/harness/cluster/live"
	"senkei/harness/cluster/local"
	"senkei/history"
	"senkei/internal/base/child"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom/network"
	"senkei/internal/maelstrom/protocol"
)

// This file runs a node's program as a child process. Each line of its standard output is a message for the
// network, and its standard error goes to a log (see node_log.go). A crash or a line that is not a message
// ends the whole run; see node.fail.

// node is one member of the cluster. It persists when its program is killed and restarted.
type node struct {
	id      history.NodeID
	cluster *pipeCluster
	log     *nodeLog
	current atomic.Pointer[incarnation] // nil before the first start
}

// incarnation is one run of a node's program.
type incarnation struct {
	child   *local.Child
	started time.Time
	starter *network.Client // sends "init" and the workload's setup request
	serving atomic.Bool     // the program has answered those requests, and has not ended
	ending  atomic.Bool     // the program is being killed, so its last line may be cut off
	done    chan struct{}   // closed once the program has ended and its output has been read
}

// lineBytesMax is the maximum length of a line on a node's standard output, and so of one message.
const lineBytesMax = 8 << 20

// isServing reports whether the node has completed its start, and is still running.
func (n *node) isServing() bool {
	current := n.current.Load()
	return current != nil && current.serving.Load()
}

// launch starts the node's program, and connects it to the network.
func (n *node) launch(ctx context.Context) error {
	if current := n.current.Load(); current != nil {
		if err := n.stop(ctx, current); err != nil { // an earlier, abandoned start may have left it running
			return err
		}
	}
	started, stdin, err := n.spawn()
	if err != nil {
		return err
	}
	n.cluster.network.Attach(n.id, stdin, started.starter)
	return nil
}

// initialize sends the "init" message, and waits for the reply. Like Maelstrom, it checks only the reply's type.
func (n *node) initialize(ctx context.Context) error {
	c := n.cluster
	// The network holds back messages from peers until the new node sends its first message. A node that
	// needs a peer in order to answer "init" would wait forever. So release the messages after initTimeout/2.
	admit := time.AfterFunc(initTimeout/2, func() { c.network.Admit(n.id) })
	defer admit.Stop()
	request := protocol.Fields{"type": "init", "node_id": n.id, "node_ids": c.ids}
	_, err := newSession(n.current.Load().starter, n.id, initTimeout).Request(ctx, request)
	if err != nil {
		n.failStart(ctx, request, err)
	}
	return err
}

// setUp sends the workload's setup request, if there is one, and waits for the reply. The node then serves.
func (n *node) setUp(ctx context.Context) error {
	current := n.current.Load()
	if request := n.cluster.run.workload.Setup; request != nil {
		if _, err := newSession(current.starter, n.id, initTimeout).Call(ctx, request, ""); err != nil {
			n.failStart(ctx, request, err)
			return err
		}
	}
	current.serving.Store(true)
	return nil
}

// failStart ends the run because a request of the node's start ended with err. It does nothing if the start was
// abandoned.
func (n *node) failStart(ctx context.Context, request protocol.Fields, err error) {
	switch {
	case ctx.Err() != nil:
	case errors.Is(err, errNoReply):
		n.fail("sent %v. A node must print %s_ok with in_reply_to as one line, and flush its standard output",
			err, request["type"])
	default:
		n.fail("did not accept %s: %v", request["type"], err)
	}
}

// spawn starts a new process for the node's program. It returns the process and a writer for its standard
// input.
func (n *node) spawn() (*incarnation, io.Writer, error) {
	ours, theirs, err := child.OpenPipes()
	if err != nil {
		return nil, nil, err
	}
	defer theirs.Close() // the process has its own copies
	run := n.cluster.run
	cmd := exec.Command(run.settings.Program, run.args...)
	cmd.Dir = os.TempDir()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs.Stdin, theirs.Stdout, theirs.Stderr
	process, err := local.StartChild(cmd, n.cluster.tempDir)
	if err != nil {
		ours.Close()
		return nil, nil, err
	}
	started := &incarnation{
		child: process, started: time.Now(), starter: n.cluster.network.OpenClient(), done: make(chan struct{}),
	}
	n.current.Store(started)
	go n.watch(started, ours) // node.stop and node.close wait for this goroutine through started.done
	return started, ours.Stdin, nil
}

// drainTimeout bounds the wait for the end of a dead program's output. A descendant of the program may still hold the
// pipe open.
const drainTimeout = time.Second

// watch handles the output of an incarnation until its program has exited. Standard output goes to the
// network, and standard error goes to the log. If Senkei did not cause the exit, watch fails the run.
func (n *node) watch(i *incarnation, s child.Pipes) {
	defer close(i.done)
	defer i.starter.Close()
	var readers sync.WaitGroup
	readers.Go(func() { n.log.copyFrom(s.Stderr, n.cluster.run.secrets) })
	readers.Go(func() { n.routeMessages(i, s.Stdout) })
	status, crashed := i.child.Wait()
	i.serving.Store(false)
	impatience := time.AfterFunc(drainTimeout, s.Close)
	readers.Wait()
	impatience.Stop()
	s.Close()
	if crashed && !i.ending.Load() {
		n.fail("exited on its own: %s", status)
	}
}

// routeMessages sends each line of a program's output to the network. It stops at the end of the output, or at a line
// that is not a valid message.
func (n *node) routeMessages(i *incarnation, stdout io.Reader) {
	var parser protocol.Parser
	lines := bufio.NewScanner(stdout)
	lines.Buffer(make([]byte, 64<<10), lineBytesMax)
	for lines.Scan() {
		line := bytes.TrimSpace(lines.Bytes())
		if len(line) == 0 {
			continue
		}
		m, err := parser.Parse(line)
		if err == nil {
			err = n.cluster.network.Send(n.id, m)
		}
		if err != nil && !i.ending.Load() {
			n.fail("printed a line that is no message, as %v:\n%s\nStandard output is for messages only; "+
				"log to standard error", err, "  | "+quoteLine(line))
			return
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		n.fail("printed a line of more than %d MiB; end each message with a newline", lineBytesMax>>20)
	}
}

// quoteLine shortens a line that a node wrote, and makes it safe for a terminal.
func quoteLine(line []byte) string {
	const runesMax = 300
	return textfmt.Escape(textfmt.Shorten(string(line), runesMax))
}

// fail ends the run because of something that the node did.
func (n *node) fail(format string, args ...any) {
	run := n.cluster.run
	run.failure.set(nodeFailure{n, run.secrets.Text(fmt.Sprintf(format, args...))})
}

// nodeFailure is an error whose message quotes the end of a node's log. The log is read when the Error method is
// called, not when the error is created. A separate goroutine copies the node's standard error to the log, so the lines
// that explain the failure may arrive after the error is created.
type nodeFailure struct {
	node *node
	what string
}

func (f nodeFailure) Error() string {
	tail := live.FormatLogTail(f.node.log.lastLines(live.LogTailLines))
	return fmt.Sprintf("%s %s\n%s", f.node.id, f.what, textfmt.Capitalize(tail))
}

// kill kills the node's program, and drops the messages that the program has not read yet.
func (n *node) kill(ctx context.Context) error {
	if !n.isServing() {
		return errors.New("it is not running")
	}
	return n.stop(ctx, n.current.Load())
}

// stop kills an incarnation if it is still running, and waits until all of its output has been read.
func (n *node) stop(ctx context.Context, i *incarnation) error {
	i.ending.Store(true)
	select {
	case <-i.done:
	default:
		if err := i.child.Kill(ctx); err != nil {
			return err
		}
	}
	n.cluster.network.Detach(n.id)
	<-i.done
	return nil
}

// close waits until the output of the node's program has been read, and closes the log. The caller must have
// killed the program.
func (n *node) close() error {
	if current := n.current.Load(); current != nil {
		select {
		case <-current.done:
		case <-time.After(2 * drainTimeout):
			return fmt.Errorf("%s did not end", n.id)
		}
	}
	return n.log.close()
}
