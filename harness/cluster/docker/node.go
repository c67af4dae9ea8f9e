package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/compose/services"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/logline"
)

// A node is a cluster node that runs in Docker. Each of its programs has its own container. One more
// container, the "net container", owns the network namespace that the programs share (see net_container.go).
type node struct {
	id       history.NodeID
	net      string // ID of the net container; empty until it is created
	programs []*program
	service  *services.Service // nil unless the node comes from a compose file
	ip       netip.Addr
	clients  netip.Addr    // source address of client packets
	ports    cluster.Ports // addresses as seen from the harness: those of the gates
	gates    []*gate
	agent    agent.Client

	// gateTargets holds the addresses that the gates dial. It needs no lock, so that a swap holds up no client.
	gateTargets atomic.Pointer[cluster.Ports]
	// losesAnswers mirrors rules.clientLoss.Answers for the [udpProxy], which cannot wait for a lock either.
	losesAnswers atomic.Bool

	described   []cluster.Port // as the system or the compose file asks for them
	portNumbers map[string]int // container port numbers by name

	images    []versions   // of each program; nil if the node comes from a compose file
	installMu sync.RWMutex // held while the programs' containers are replaced; see join.go

	netStarted string // when the net container started, in the daemon's words
	rules      rules
}

// A program is one command of a node, such as its database server. It runs in its own container.
type program struct {
	name          string      // for messages: the node's ID, followed by the program's name if it has one
	container     string      // container name
	upgrade       string      // image of the new version; empty if there is only one
	down          atomic.Bool // known to be stopped
	mayExit       atomic.Bool // may exit on its own
	memoryLimited atomic.Bool // under a memory limit, so an OOM kill is expected
	starting      sync.Mutex  // held from the request to start the container until "down" is cleared
	mu            sync.Mutex
	crashes       []cluster.ExitError // the unexpected exits, without their Node
	crashLines    crashLines
	formerLogs    []string // files with the logs of its removed containers; see [Cluster.openStampedLog]
}

// expectExit notes that Senkei is about to stop the program. A log line can trigger that before the daemon has confirmed
// the program's start, so it waits for that start. Otherwise the exit would later pass for a crash.
func (p *program) expectExit() {
	p.starting.Lock()
	defer p.starting.Unlock()
	p.down.Store(true)
}

// each calls the given function for every program of the node, concurrently.
func (n *node) each(do func(*program) error) error { return live.SideBySide(n.programs, do) }

// state returns the state of the program's container. As a side effect, it records an unexpected exit of the
// program in p.crashes.
//
// Call this method before restarting a container. Docker erases the exit status on a restart, so the crash
// would otherwise go unnoticed.
func (c *Cluster) state(ctx context.Context, p *program) (*container.State, error) {
	info, err := c.cli.ContainerInspect(ctx, p.container)
	if err != nil {
		return nil, fmt.Errorf("inspect %s: %w", p.name, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	expectedOOM := info.State.OOMKilled && p.memoryLimited.Load()
	excused := p.mayExit.Load() || expectedOOM
	if !info.State.Running && !p.down.Swap(true) && !excused {
		how, line := c.describeExit(ctx, p, info.State)
		c.saveCrashLines(ctx, p)
		p.crashes = append(p.crashes, cluster.ExitError{
			Text:   p.name + " " + how,
			Line:   line,
			Killed: info.State.OOMKilled || slices.Contains(live.OutsideSignals, syscall.Signal(info.State.ExitCode-128)),
		})
	}
	return info.State, nil
}

// listens returns a function that checks whether node n accepts connections on a named port, for use as
// cluster.Node.Listens.
//
// The check runs inside the node's network namespace, where the node's agent dials the port. Dialling the
// port's gate would prove nothing, because an open gate accepts a connection before it tries to reach the container.
func (c *Cluster) listens(n *node) func(ctx context.Context, port string) error {
	return func(ctx context.Context, port string) error {
		c.addressMu.RLock()
		defer c.addressMu.RUnlock()
		return n.agent.Listens(ctx, n.portNumbers[port])
	}
}

// describeExit describes the program's exit, including its last log line. It also returns the start of that line.
func (c *Cluster) describeExit(ctx context.Context, p *program, s *container.State) (how, line string) {
	how = fmt.Sprintf("stopped on its own with exit code %d", s.ExitCode)
	if s.OOMKilled {
		how += ", out of memory"
	}
	if s.Error != "" {
		how += ", " + s.Error
	}

	clause, line := logline.QuoteFatal(func(count int) string { return c.lastLines(ctx, p, count) })
	return how + "; " + clause, line
}

// lastLines returns the end of the program's log for an error message, with secrets masked.
func (c *Cluster) lastLines(ctx context.Context, p *program, lines int) string {
	var log tailBuffer
	if err := c.copyLog(ctx, p.container, fmt.Sprint(lines), &log); err != nil {
		return fmt.Sprintf("(%v)", err)
	}
	if text := strings.TrimSpace(log.String()); text != "" {
		if log.Len() == maxTailBytes {
			text = "…" + text
		}
		return c.secrets.Text(text)
	}
	return "(none)"
}

// containers returns the containers whose logs make up the program's. A program that can be upgraded has one for the
// old version and one for the new. The inactive one comes first.
func (p *program) containers() []string {
	if p.upgrade != "" {
		return []string{p.inactiveContainer(), p.container}
	}
	return []string{p.container}
}

// logs writes the program's complete log to w.
func (c *Cluster) logs(ctx context.Context, p *program, w io.Writer) error {
	p.mu.Lock()
	saved, former := p.crashLines, p.formerLogs
	p.mu.Unlock()

	return saved.restoreTo(w, func(w io.Writer) (err error) {
		for _, path := range former {
			err = errors.Join(err, noteDroppedLines(w, wholeLogBytesMax, func(w io.Writer) error {
				return readFormerLog(path, func(text []byte, _ time.Time) error {
					_, err := w.Write(text)
					return err
				})
			}))
		}
		for _, name := range p.containers() {
			copyAll := func(w io.Writer) error { return c.copyLog(ctx, name, "all", w) }
			err = errors.Join(err, noteDroppedLines(w, wholeLogBytesMax, copyAll))
		}
		return err
	})
}

// copyLog writes the end of a container's log to w. The lines argument is the number of lines, in decimal,
// or "all".
func (c *Cluster) copyLog(ctx context.Context, name, lines string, w io.Writer) error {
	log, err := c.cli.ContainerLogs(ctx, name, container.LogsOptions{ShowStdout: true, ShowStderr: true, Tail: lines})
	if err != nil {
		return err
	}
	_, err = stdcopy.StdCopy(w, w, log)
	return errors.Join(err, log.Close())
}

// tailBuffer keeps the last bytes written to it.
type tailBuffer struct{ bytes.Buffer }

const maxTailBytes = 32 << 10

func (t *tailBuffer) Write(p []byte) (int, error) {
	_, _ = t.Buffer.Write(p) // never fails
	t.Next(max(0, t.Len()-maxTailBytes))
	return len(p), nil
}
