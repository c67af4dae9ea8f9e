package raft

import (
	goflag "flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"senkei/node/marks"
)

var printSteps = goflag.Bool("print-steps", false, "print the trace of each step of a script, for senkei lab")

// TestInteractions runs the scripts in testdata. Each line before "----" is a command, and the
// rest is the expected trace of all servers. "go test -run TestInteractions -rewrite" updates
// the traces. The commands are:
//
//	cluster N margin=4 lease
//	                        start n1 … nN with empty disks, fully connected; margin enables
//	                        log compaction, and lease enables leases
//	disk n1 term=2 vote=n3 log=1,1,2 commit=1
//	                        restart n1 with this disk; the log is given by its terms
//	timeout n1              wait until n1's election timer expires
//	elect n1                timeout n1, and quietly deliver the messages that elect it
//	lead n1                 elect n1 and spread its commit index, without a trace
//	time 20ms n1 n2         advance the clock, and tick only the named servers
//	run 200ms LINKS         run all servers and deliver all messages; trace only these links
//	propose n1 x bytes=9    propose a command to n1, optionally padded to a size
//	read n1 7 lease         ask n1 to confirm read 7, optionally by its lease
//	newcomer n4             start a server that belongs to no cluster yet
//	add n1 n4, remove n1 n4 ask n1 to change the configuration
//	transfer n1 n2          ask n1 to transfer leadership to n2, or to anyone if n2 is omitted
//	deliver LINKS nth=2     deliver the messages in flight on these links, in order, including
//	                        those sent in response; nth selects a single message
//	drop LINKS nth=2        drop messages in flight
//	repeat LINKS nth=2      queue a duplicate of one message behind all those in flight
//	cut LINKS, heal         drop every message sent on these links; restore all links
//	slow n1, persist n1     hold back n1's writes; make the oldest one durable
//	crash n1, restart n1    discard n1's volatile state; start n1 from its disk
//	status n1 n2            print the state of these servers, or of all
//
// LINKS have the form n1->n2, n1->*, *->n1, n1 (both directions) or all. If a line ends with
// "quietly", only its key events appear in the trace.
func TestInteractions(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			play(t, path)
		})
	}
}

// play runs one script, compares the trace with the recorded one, and returns the coverage marks hit.
func play(t *testing.T, path string) (hit marks.Counts) {
	var s *stage
	datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
		if d.Cmd == "cluster" {
			s = newStage(t, &hit)
		}
		defer func() { // even if a command fails
			if trace := s.takeTrace(); *printSteps {
				fmt.Printf("<step>\n%s</step>\n", trace)
			}
		}()
		s.do(d.FullCmd())
		for line := range strings.Lines(d.Input) {
			s.do(strings.TrimSpace(line))
		}
		return s.trace.String()
	})
	return hit
}

// do executes one line of a script.
func (s *stage) do(line string) {
	cmd, args, err := datadriven.ParseLine(line)
	require.NoError(s.t, err)
	a := arguments{t: s.t, line: line, named: map[string][]string{}}
	for _, arg := range args {
		switch {
		case arg.Key == "quietly":
			s.quiet = true
		case len(arg.Vals) > 0:
			require.Contains(s.t, []string{"term", "vote", "log", "commit", "bytes", "nth", "margin"}, arg.Key, line)
			a.named[arg.Key] = arg.Vals
		default:
			a.plain = append(a.plain, arg.Key)
		}
	}
	s.command(cmd, a)
	s.quiet = false
}

func (s *stage) command(cmd string, a arguments) {
	switch cmd {
	case "cluster":
		s.margin, s.lease = a.optional("margin"), slices.Contains(a.plain, "lease")
		s.start(int(a.number(a.at(0))))
	case "newcomer":
		s.newcomer(a.id(0))
	case "add":
		s.reconfigure(a.id(0), Change{Kind: AddServer, Server: Server{ID: a.id(1)}})
	case "remove":
		s.reconfigure(a.id(0), Change{Kind: RemoveServer, Server: Server{ID: a.id(1)}})
	case "transfer":
		s.transfer(a.id(0), ID(strings.Join(a.plain[1:], "")))
	case "disk":
		s.disk(a.id(0), a)
	case "timeout":
		s.timeout(a.id(0))
	case "elect":
		s.elect(a.id(0))
	case "lead":
		s.lead(a.id(0))
	case "time":
		s.pass(a.duration(0), a.ids(1)...)
	case "run":
		s.run(a.duration(0), a.plain[1:])
	case "propose":
		s.propose(a.id(0), a.at(1), int(a.optional("bytes")))
	case "read":
		s.read(a.id(0), a.number(a.at(1)), slices.Contains(a.plain, "lease"))
	case "deliver":
		s.deliver(a.plain, int(a.optional("nth")))
	case "drop":
		s.drop(a.plain, int(a.optional("nth")))
	case "repeat":
		s.repeat(a.plain, int(a.optional("nth")))
	case "cut":
		s.cut = append(s.cut, a.plain...)
	case "heal":
		s.cut = nil
	case "slow":
		s.slow[a.id(0)] = true
	case "persist":
		s.persist(a.id(0))
	case "crash":
		s.crash(a.id(0))
	case "restart":
		s.restart(a.id(0))
	case "status":
		s.status(a.ids(0))
	default:
		require.FailNow(s.t, "no such command", a.line)
	}
}

// arguments holds the arguments of one script line.
type arguments struct {
	t     *testing.T
	line  string
	plain []string
	named map[string][]string
}

func (a arguments) at(i int) string {
	require.Greater(a.t, len(a.plain), i, "%s: too few arguments", a.line)
	return a.plain[i]
}

func (a arguments) id(i int) ID { return ID(a.at(i)) }

func (a arguments) ids(from int) []ID {
	var ids []ID
	for _, s := range a.plain[from:] {
		ids = append(ids, ID(s))
	}
	return ids
}

func (a arguments) number(s string) uint64 {
	var n uint64
	_, err := fmt.Sscan(s, &n)
	require.NoError(a.t, err, a.line)
	return n
}

// optional returns the number given as name=number, else 0.
func (a arguments) optional(name string) uint64 {
	if len(a.named[name]) == 0 {
		return 0
	}
	return a.number(a.named[name][0])
}

func (a arguments) duration(i int) time.Duration {
	d, err := time.ParseDuration(a.at(i))
	require.NoError(a.t, err, a.line)
	return d
}
