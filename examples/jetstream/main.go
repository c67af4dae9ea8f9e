// Jetstream is a workload program for NATS JetStream; see README.md.
//
// Each feature has its own streams, connection and random source, and sends one request at a time. So a fault that delays
// one feature does not change the choices of another, which helps a failure to shrink.
//
// Two facts shape the assertions. A request that timed out may take effect at any later time, and a deposed leader may
// answer with an old state. So a feature asserts nothing about the target of an unanswered request, and asserts that
// something is present or absent only after the faults, with retries.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	requestTimeout = 2 * time.Second
	stepInterval   = 200 * time.Millisecond
)

// feature exercises one part of JetStream.
type feature interface {
	// setUp creates the feature's streams. It is repeated until it succeeds.
	setUp() error
	// step sends a few requests, while faults come and go.
	step() error
	// verify makes the last checks, once the cluster has recovered.
	verify()
}

var features = []struct {
	name string
	new  func(*client) feature
}{
	{"limits", newLimits},
	{"removals", newRemovals},
	{"consumer", newConsumer},
	{"compare-and-set", newCompareAndSet},
	{"mirror", newMirror},
	{"lifecycle", newLifecycle},
}

// node is an element of SENKEI_NODES.
type node struct {
	Name  string
	Ports struct{ Client, HTTP string }
}

// client holds the resources of one feature.
type client struct {
	js    jetstream.JetStream
	rng   *rand.Rand
	log   *log.Logger
	nodes []node
}

// ctx never ends, so each request gets requestTimeout.
var ctx = context.Background()

func main() {
	names := flag.String("features", "", "the features to use, joined by commas (default: the seed chooses)")
	flag.Parse()
	log.SetFlags(log.Lmicroseconds | log.LUTC)

	var nodes []node
	if err := json.Unmarshal([]byte(os.Getenv("SENKEI_NODES")), &nodes); err != nil {
		log.Fatalf("SENKEI_NODES: %v", err)
	}
	seed, err := strconv.ParseUint(os.Getenv("SENKEI_SEED"), 10, 64)
	if err != nil {
		log.Fatalf("SENKEI_SEED: %v", err)
	}

	traffic, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	started := make([]feature, len(features))
	for _, i := range chooseFeatures(*names, seed) {
		c := connect(features[i].name, nodes, rand.New(rand.NewPCG(seed, uint64(i+1))))
		running.Go(func() { started[i] = c.drive(traffic, features[i].new(c)) })
	}

	input := bufio.NewScanner(os.Stdin)
	input.Scan() // stop
	stop()
	running.Wait()

	input.Scan() // final
	for _, f := range started {
		if f != nil {
			f.verify()
		}
	}
	verifyHealth(nodes)
}

// chooseFeatures returns the indexes of the named features, or of a random half. One feature's frequent failure then
// does not hide the rare ones of the others.
func chooseFeatures(names string, seed uint64) (chosen []int) {
	if names == "" {
		return rand.New(rand.NewPCG(seed, 0)).Perm(len(features))[:len(features)/2]
	}

	var known []string
	for _, f := range features {
		known = append(known, f.name)
	}
	for name := range strings.SplitSeq(names, ",") {
		i := slices.Index(known, name)
		if i < 0 || slices.Contains(chosen, i) {
			log.Fatalf("-features: %q is unknown or repeated; choose from %s", name, strings.Join(known, ", "))
		}
		chosen = append(chosen, i)
	}
	return chosen
}

// connect returns a client that begins at a random node, and moves on whenever it loses its connection.
func connect(name string, nodes []node, rng *rand.Rand) *client {
	var addresses []string
	for _, i := range rng.Perm(len(nodes)) {
		addresses = append(addresses, nodes[i].Ports.Client)
	}

	conn, err := nats.Connect(strings.Join(addresses, ","), nats.DontRandomize(), nats.RetryOnFailedConnect(true),
		nats.MaxReconnects(-1), nats.ReconnectWait(stepInterval), nats.ReconnectBufSize(-1), nats.PingInterval(requestTimeout),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {})) // the requests fail too
	if err != nil {
		log.Fatal(err)
	}
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(requestTimeout))
	if err != nil {
		log.Fatal(err)
	}
	return &client{js: js, rng: rng, nodes: nodes, log: log.New(os.Stderr, name+": ", log.Flags()|log.Lmsgprefix)}
}

// drive runs a feature until the traffic is to stop. It returns f, or nil if the faults never let it be set up.
func (c *client) drive(traffic context.Context, f feature) (started feature) {
	for ; traffic.Err() == nil; time.Sleep(stepInterval) {
		act := f.step
		if started == nil {
			act = f.setUp
		}

		if err := act(); err != nil {
			c.log.Print(err)
		} else {
			started = f
		}
	}
	return started
}

// oneIn reports true once in n times.
func (c *client) oneIn(n int) bool { return c.rng.IntN(n) == 0 }
