package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/textfmt"
)

// slowStartDelay is how long to wait before telling the user why a node is not ready, or why the cluster has
// not formed. The message is only informational. Senkei keeps waiting, because initializing a database can
// take minutes.
//
// The message is printed at the first failed attempt after the delay. An attempt takes at most three seconds,
// so the user learns the cause within ten seconds of the first failure.
const slowStartDelay = 7 * time.Second

// readinessReporter tells the user why a newly started node is taking long to become ready. The usual cause
// is that the node listens on a hard-coded port instead of the port that Senkei assigned.
type readinessReporter struct {
	report   func(text string) // may be nil
	delay    time.Duration
	programs sync.Once // guards the message about starting client programs

	mu       sync.Mutex       // nodes start concurrently
	waits    map[string]*wait // keyed by the name of the awaited thing; see noteWait
	wasReady map[history.NodeID]bool
}

// wait is the state of a start-up step that keeps failing, such as one node's readiness check.
type wait struct {
	since    time.Time // time of the latest report, or of the first failure if there was no report
	reported []string  // the causes that were reported, without their port numbers
}

func (r *readinessReporter) recordSuccess(n history.NodeID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wasReady[n] = true
}

func (r *readinessReporter) hasBeenReady(n history.NodeID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.wasReady[n]
}

// readinessCheck describes a request of "ready" or "form" to one node, for messages.
type readinessCheck struct {
	where   string // its file and line
	port    string // the name of the port that it asks
	address string // on which the node should listen for that port
	advice  string // see AdviseOnSilence
}

func (s *System) describeCheck(at cluster.Node, q *description.RequestTemplate) readinessCheck {
	s.mu.Lock()
	defer s.mu.Unlock()

	// The address that Senkei dials may be a proxy's, which means nothing to the user.
	d := s.d.ForNode(at.ID)
	port := d.Port(q)
	address := cmp.Or(s.launched[at.ID].Listen[port], at.Ports[port])
	check := readinessCheck{where: s.d.FileAndLine(q), port: port, address: address}
	if !s.readiness.hasBeenReady(at.ID) {
		check.advice = d.AdviseOnSilence(s.launched[at.ID], port)
	}
	return check
}

// recordFailure handles a failed readiness check of a node, and returns err with a more helpful message.
//
// If the node has never been ready, and the check keeps failing for longer than r.delay, recordFailure also
// tells the user why Senkei is still waiting.
func (r *readinessReporter) recordFailure(n history.NodeID, check readinessCheck, err error) error {
	wasReady := r.hasBeenReady(n)
	err = check.explainSilence(err, wasReady)
	if wasReady {
		return err
	}
	err = fmt.Errorf("ready in %s: %w", check.where, err)
	r.noteWait(string(n), err)
	return err
}

// errDialCutShort marks the error of a connection that was given up before it was accepted or refused.
var errDialCutShort = errors.New("the dial was cut short")

// portNumber matches the port of an address. Each connection has another local port, and so another error text.
var portNumber = regexp.MustCompile(`([\d\]]):\d+\b`)

// noteWait records a failed attempt at a start-up step, and may tell the user the cause. "what" names the
// thing that Senkei is waiting for, such as a node.
//
// The first report comes no sooner than r.delay after the step's first failure. Later reports are at least
// r.delay apart, and are made only for a new cause.
func (r *readinessReporter) noteWait(what string, cause error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.waits[what] == nil {
		r.waits[what] = &wait{since: time.Now()}
	}
	pending := r.waits[what]

	// The end of the wait cuts its last attempt short, which is no new cause.
	if len(pending.reported) > 0 && errors.Is(cause, errDialCutShort) {
		return
	}

	text := portNumber.ReplaceAllString(cause.Error(), "$1")
	if r.report == nil || time.Since(pending.since) < r.delay || slices.Contains(pending.reported, text) {
		return
	}
	*pending = wait{time.Now(), append(pending.reported, text)}
	r.report(textfmt.Escape(fmt.Sprintf("still waiting for %s: %v", what, cause)))
}

// explainSilence rewrites the error of a connection that was refused or closed without an answer, so that the error
// names the port. It returns other errors unchanged.
//
// The served flag says whether the node has ever been ready. A node that is running but has never been
// ready is probably listening on the wrong port. In that case the message suggests checking the node's
// arguments.
func (c readinessCheck) explainSilence(err error, served bool) error {
	failed, isNetwork := errors.AsType[*net.OpError](err)
	switch {
	case c.address == "":
		return err
	case isNetwork && failed.Op == "dial":
		err = failed.Err
		if failed.Timeout() || errors.Is(err, context.Canceled) {
			err = errmark.Mark(err, errDialCutShort)
		}
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, io.EOF):
		// A proxy, such as Docker's, accepts a connection to a dead port and then closes it. Which of these errors
		// results is a matter of timing.
		err = errmark.Mark(errors.New("the connection was closed"), err)
	default:
		return err
	}

	if served {
		return fmt.Errorf("nothing answers at %s (port %s) any more (%w)", c.address, c.port, err)
	}
	return fmt.Errorf("nothing answers at %s (port %s): is that its port, and do its arguments use .Listen or .Port? (%w)%s",
		c.address, c.port, err, c.advice)
}

// reportProgramStart reports that client programs are starting, since a program may take up to a minute to start. Only
// the first call has an effect.
func (r *readinessReporter) reportProgramStart() {
	if r.report != nil {
		r.programs.Do(func() {
			r.report("starting the client programs: waiting for each to read its first question")
		})
	}
}
