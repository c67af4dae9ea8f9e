package defects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

var errTimeout = errors.New("no answer in time")

// An accident happens to the correct store, and is not its fault. Its run function returns the verdict.
type accident struct {
	name string
	// judgesAnswers is set if the promise affects the verdict. Other accidents run with one promise only.
	judgesAnswers bool
	run           func(*testing.T, harness.Test, workloads.Workload) harness.Result
}

var accidents = []accident{
	{"old data", false, oldData},
	{"an occasional HTTP 500", false, occasionalServerError},
	{"a dead load balancer", false, deadLoadBalancer},
	{"a heal that does nothing", false, uselessHeal},
	{"a slow start", false, slowStart},
	{"lost answers", true, lostAnswers},
	{"an outage of a store that keeps nothing", true, outage},
	{"a rollback in a store that keeps only what it acknowledged", true, rollback},
}

func TestAccidents(t *testing.T) {
	for i, a := range accidents {
		columns := promises[:1]
		if a.judgesAnswers {
			columns = promises[:6] // of consistency
		}
		for j, w := range workloads.All() {
			for _, p := range sample(columns, i+j) {
				t.Run(a.name+"/"+w.Name+"/"+p.name, func(t *testing.T) {
					t.Parallel()
					got := a.run(t, p.test, w).Checks
					t.Log("verdict:", got.Status)
					require.NotEqual(t, checker.Invalid, got.Status, "%s: %s", got.Summary, got.Reason)
				})
			}
		}
	}
}

// overHTTP makes c's clients reach h through a description, as they reach a cluster that is already running. The
// description is text, with $endpoint for the address.
func (c *virtualCluster) overHTTP(t *testing.T, h http.Handler, text string, set map[string]string) {
	var mu sync.Mutex // the handlers have no locks of their own
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		h.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	text = strings.ReplaceAll(text, "$endpoint", server.Listener.Addr().String())
	d, err := description.Read([]byte(text), "store.yaml", "", set)
	require.NoError(t, err)
	c.system = declared.New(d, declared.Options{})
	var client cluster.Client
	c.serve = func(r Request) (history.Output, error) {
		if client == nil {
			client = c.system.Open(d.RunningNodes()[0], r.Object)
			t.Cleanup(func() { require.NoError(t, client.Close()) })
		}
		return client.Invoke(context.Background(), r.Input)
	}
}

const running = "system: store\npromise: {consistency: linearizable}\nendpoints: $endpoint\n"

// oldData runs twice against the same store.
func oldData(t *testing.T, test harness.Test, w workloads.Workload) (r harness.Result) {
	s := NewStore(None)
	for range 2 {
		c := newCluster(s)
		c.overHTTP(t, Handler(s, c.Now), running+Objects(w), nil)
		r = c.run(t, test, w, nil)
		require.Equal(t, checker.Valid, r.Checks.Status, r.Reason)
	}
	return r
}

// occasionalServerError answers some requests with status 500, before or after the store has performed them.
func occasionalServerError(t *testing.T, test harness.Test, w workloads.Workload) harness.Result {
	s := NewStore(None)
	c := newCluster(s)
	store, requests := Handler(s, c.Now), 0
	c.overHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests++
		switch requests % 14 {
		case 0:
			store.ServeHTTP(httptest.NewRecorder(), r)
			fallthrough
		case 7:
			w.WriteHeader(http.StatusInternalServerError)
		default:
			store.ServeHTTP(w, r)
		}
	}), running+Objects(w), nil)
	return c.run(t, test, w, nil)
}

// unreachable returns a cluster of the correct store that clients cannot reach between two times.
func unreachable(from, to time.Duration) *virtualCluster {
	s := NewStore(None)
	c := newCluster(s)
	c.serve = func(r Request) (history.Output, error) {
		if from <= r.At && r.At < to {
			return history.Output{}, errUnreachable
		}
		return s.Do(r)
	}
	return c
}

func deadLoadBalancer(t *testing.T, test harness.Test, w workloads.Workload) harness.Result {
	test.Runtime = "endpoints"
	return unreachable(time.Second, time.Hour).run(t, test, w, nil)
}

func slowStart(t *testing.T, test harness.Test, w workloads.Workload) harness.Result {
	return unreachable(0, 2*time.Second).run(t, test, w, nil)
}

func uselessHeal(t *testing.T, test harness.Test, w workloads.Workload) harness.Result {
	kinds := nemesis.Kinds().With(nemesis.Definition{Name: "stop", Effect: nemesis.Silences})
	const text = "- {at: 1s, for: 1s, fault: stop, targets: all}"
	s, err := nemesis.ReadSchedule(strings.NewReader(text), kinds, func(nemesis.Step) error { return nil })
	require.NoError(t, err)
	return newCluster(NewStore(None)).run(t, test, w, s)
}

// lostAnswers drops some answers of a store that lags as far as it may.
func lostAnswers(t *testing.T, test harness.Test, w workloads.Workload) harness.Result {
	s, requests := NewStore(None), 0
	if test.StaleReads || test.PromisedModel == "eventual" {
		s = NewStore(ReadsStale)
	}
	c := newCluster(s)
	c.serve = func(r Request) (history.Output, error) {
		out, err := s.Do(r)
		if requests++; requests%11 == 0 {
			return history.Output{}, errTimeout
		}
		return out, err
	}
	return c.run(t, test, w, nil)
}

func outage(t *testing.T, test harness.Test, w workloads.Workload) harness.Result {
	test.Crash = record.KeepsNothing
	s := NewStore(None)
	c := newCluster(s)
	c.onKill = s.Wipe
	return c.run(t, test, w, kill(2*time.Second, nodes...))
}

// rollback lets clients read a change that is never acknowledged, and then undoes it in a crash. Other changes wait
// for it meanwhile, and fail.
func rollback(t *testing.T, test harness.Test, w workloads.Workload) harness.Result {
	const from, crash = time.Second, 1400 * time.Millisecond
	test.Crash = record.KeepsAcknowledged
	s, unsynced := NewStore(None), time.Duration(0)
	c := newCluster(s)
	c.onKill = func() { s.RollBack(unsynced) }
	c.serve = func(r Request) (history.Output, error) {
		switch {
		case r.At < from || r.At > crash || r.ReadOnly():
			return s.Do(r)
		case unsynced > 0:
			return history.Output{}, errUnreachable
		default:
			unsynced = r.At
			_, _ = s.Do(r) // the answer is lost
			return history.Output{}, errTimeout
		}
	}
	return c.run(t, test, w, kill(crash, nodes...))
}

// bucket is a correct S3 bucket. Its objects are named by their paths, and are their own ETags.
type bucket map[string]string

func (b bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	object, exists := b[r.URL.Path]
	match := r.Header.Get("If-Match")
	switch {
	case r.Method == http.MethodGet && !exists:
		http.Error(w, "<Code>NoSuchKey</Code>", http.StatusNotFound)
	case r.Method == http.MethodGet:
		w.Header().Set("ETag", object)
		fmt.Fprint(w, object)
	case match != "" && match != object, exists && r.Header.Get("If-None-Match") != "":
		w.WriteHeader(http.StatusPreconditionFailed)
	default:
		body, _ := io.ReadAll(r.Body)
		b[r.URL.Path] = string(body)
		w.Header().Set("ETag", string(body))
	}
}

const s3 = "system: store\nlike: s3\nvars: {endpoints: $endpoint, access_key: access-key, secret_key: secret-key}\n"

func s3Workloads() []workloads.Workload {
	return []workloads.Workload{workloads.Register(), workloads.Set(), workloads.Counter(), workloads.ListAppend()}
}

func TestOddCharactersInAPrefix(t *testing.T) {
	for _, prefix := range []string{"build#7/", "why?/", "100% a+b/"} {
		for _, w := range s3Workloads() {
			t.Run(prefix+w.Name, func(t *testing.T) {
				t.Parallel()
				c, b := newCluster(nil), bucket{}
				c.overHTTP(t, b, s3, map[string]string{"prefix": prefix})
				requireFits(t, None, false, c.run(t, harness.Test{}, w, nil).Checks)
				for path := range b {
					require.True(t, strings.HasPrefix(path, "/senkei/"+prefix), path)
				}
			})
		}
	}
}

func TestCorruptObjectIsAViolation(t *testing.T) {
	for _, content := range []string{"", "\x00\xff[1", "not a value"} {
		for _, w := range s3Workloads() {
			t.Run(fmt.Sprintf("%q/%s", content, w.Name), func(t *testing.T) {
				t.Parallel()
				c, b, reads := newCluster(nil), bucket{}, 0
				c.overHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if r.Method == http.MethodGet {
						if reads++; reads%9 == 0 {
							fmt.Fprint(w, content)
							return
						}
					}
					b.ServeHTTP(w, r)
				}), s3, nil)
				got := c.run(t, harness.Test{}, w, nil).Checks
				require.Equal(t, checker.Invalid, got.Status, got.Reason)
			})
		}
	}
}

func TestBypassedPartitionDoesNotCount(t *testing.T) {
	cut := nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Names: nodes[:1]}}
	schedule := nemesis.Schedule{{At: 300 * time.Millisecond, For: 2600 * time.Millisecond, Fault: cut}}
	for _, w := range workloads.All() {
		t.Run(w.Name+"/held", func(t *testing.T) {
			t.Parallel()
			s := NewStore(None)
			c := newCluster(s)
			c.serve = func(r Request) (history.Output, error) {
				if c.isCut && r.Node == nodes[0] {
					return history.Output{}, errUnreachable
				}
				return s.Do(r)
			}
			requireFits(t, None, false, c.run(t, harness.Test{}, w, schedule).Checks)
		})
		if w.Object == history.OnIDs {
			continue // nodes need not talk to issue IDs, so a history cannot show that they did
		}
		t.Run(w.Name+"/bypassed", func(t *testing.T) {
			t.Parallel()
			got := newCluster(NewStore(None)).run(t, harness.Test{Rate: 100}, w, schedule).Checks
			require.Equal(t, checker.Unknown, got.Status)
			require.Contains(t, got.Reason, "had no effect")
		})
	}
}

func TestEveryWorkloadNeedsAWriteAfterTheFaults(t *testing.T) {
	const crash = RunTime - 500*time.Millisecond
	for _, w := range workloads.All() {
		for until, want := range map[time.Duration]checker.Status{RunTime + time.Second: checker.Valid, time.Hour: checker.Invalid} {
			t.Run(fmt.Sprintf("%s/read-only until %v", w.Name, until), func(t *testing.T) {
				t.Parallel()
				s := NewStore(None)
				c := newCluster(s)
				c.serve = func(r Request) (history.Output, error) {
					if crash < r.At && r.At < until && !r.ReadOnly() {
						return history.Output{}, errUnreachable
					}
					return s.Do(r)
				}
				got := c.run(t, harness.Test{}, w, kill(crash, nodes...)).Checks
				require.Equal(t, want, got.Status, got.Reason)
			})
		}
	}
}
