package senkeitest_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/senkeitest"
)

// cells is a concurrent map of integers. If torn is set, its compare-and-swap is not atomic.
type cells struct {
	mu    sync.Mutex
	cells map[string]int
	torn  bool
}

func (c *cells) Load(key string) (int, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, ok := c.cells[key]
	return v, ok
}

func (c *cells) Store(key string, v int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cells[key] = v
}

func (c *cells) CompareAndSwap(key string, expect, v int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cells[key] != expect {
		return false
	}
	if c.torn {
		c.mu.Unlock()
		time.Sleep(time.Millisecond)
		c.mu.Lock()
	}
	c.cells[key] = v
	return true
}

func newMap() *cells { return &cells{cells: map[string]int{}} }

func TestMap(t *testing.T) {
	m := newMap() // what is tested
	r := senkeitest.New(t, linearizable.Of(models.Register{}))
	var clients sync.WaitGroup
	for id := range 4 {
		clients.Go(func() {
			c := r.Client()
			for n := range 100 {
				mine := n*4 + id
				c.Write("x", senkeitest.Value(mine), func() error { m.Store("x", mine); return nil })
				op := c.Begin(history.Input{F: history.Read, Key: "x"})
				found, _ := m.Load("x")
				op.OK(history.Output{Value: senkeitest.Value(found)})
			}
		})
	}
	clients.Wait()
} // here the test fails unless the map was linearizable

// The code in docs/checking/library.md must match these tests.
func TestTheDocumentShowsWhatRuns(t *testing.T) {
	text, err := os.ReadFile("../docs/checking/library.md")
	require.NoError(t, err)
	var tests string
	for _, file := range []string{"usage_test.go", "storetest/storetest_test.go"} {
		test, err := os.ReadFile(file)
		require.NoError(t, err)
		tests += string(test)
	}
	blocks := strings.Split(string(text), "```go\n")
	require.Len(t, blocks, 4)
	for _, block := range blocks[1:] {
		code, _, _ := strings.Cut(block, "```")
		require.Contains(t, tests, code)
	}
}

// lostUpdate makes two clients swap the same value in a testing/synctest bubble, so that both compare
// before either stores.
func lostUpdate(t testing.TB, m *cells) {
	r := senkeitest.New(t, linearizable.Of(models.Register{}))
	c := r.Client()
	c.Write("x", senkeitest.Value(1), func() error { m.Store("x", 1); return nil })
	var clients sync.WaitGroup
	for _, v := range []int{2, 3} {
		clients.Go(func() {
			r.Client().CAS("x", senkeitest.Value(1), senkeitest.Value(v), func() (bool, error) {
				return m.CompareAndSwap("x", 1, v), nil
			})
		})
	}
	clients.Wait()
	c.Read("x", func() (history.Value, error) { v, _ := m.Load("x"); return senkeitest.Value(v), nil })
}

// isInvalid rechecks the history that a failed test saved.
func isInvalid(t *testing.T, failed *fake, p checker.Property) {
	verdict := senkeitest.CheckFile(failed, pathIn(failed.said[0], "History"), p)
	require.Equal(t, checker.Invalid, verdict.Status)
	golden.Says(t, verdict.Summary)
}

func TestAMapThatLosesUpdates(t *testing.T) {
	broken := &fake{TB: t}
	synctest.Test(t, func(t *testing.T) {
		m := newMap()
		m.torn = true
		lostUpdate(broken, m)
		broken.end() // in the bubble, as a test's cleanup would be
	})
	isInvalid(t, broken, linearizable.Of(models.Register{}))

	synctest.Test(t, func(t *testing.T) { lostUpdate(t, newMap()) })
}

// keyValueServer stores the body of each PUT under its path. If stale is set, it answers from a cache that
// is never invalidated.
func keyValueServer(stale bool) http.Handler {
	var store, cache sync.Map
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.Method {
		case http.MethodPut:
			body, err := io.ReadAll(req.Body)
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			store.Store(req.URL.Path, string(body))
		case http.MethodGet:
			value, ok := store.Load(req.URL.Path)
			if ok && stale {
				value, _ = cache.LoadOrStore(req.URL.Path, value)
			}
			if !ok {
				http.NotFound(w, req)
				return
			}
			fmt.Fprint(w, value)
		}
	})
}

// send does one request and returns a body, or "" for 404.
func send(c *http.Client, method, url, body string) (string, error) {
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", errors.Join(senkeitest.ErrNoEffect, err) // it was never sent
	}
	resp, err := c.Do(req)
	if err != nil {
		return "", err // it may have arrived
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	switch {
	case err != nil:
		return "", err
	case resp.StatusCode == http.StatusNotFound:
		return "", nil
	case resp.StatusCode != http.StatusOK:
		return "", errors.New(resp.Status)
	}
	return string(answer), nil
}

// useServer lets four clients write and read two keys over HTTP.
func useServer(t testing.TB, handler http.Handler) {
	server := httptest.NewServer(handler)
	defer server.Close()
	r := senkeitest.New(t, linearizable.Of(models.Register{}))
	var clients sync.WaitGroup
	for id := range 4 {
		clients.Go(func() {
			c := r.Client()
			for n := range 50 {
				key, value := fmt.Sprintf("k%d", n%2), fmt.Sprintf("%d of %d", n, id)
				c.Write(key, senkeitest.Value(value), func() error {
					_, err := send(server.Client(), http.MethodPut, server.URL+"/"+key, value)
					return err
				})
				c.Read(key, func() (history.Value, error) {
					found, err := send(server.Client(), http.MethodGet, server.URL+"/"+key, "")
					if found == "" {
						return history.Absent, err
					}
					return senkeitest.Value(found), err
				})
			}
		})
	}
	clients.Wait()
}

func TestHTTPServer(t *testing.T) { useServer(t, keyValueServer(false)) }

func TestAnHTTPServerThatAnswersFromACache(t *testing.T) {
	broken := &fake{TB: t}
	useServer(broken, keyValueServer(true))
	broken.end()
	isInvalid(t, broken, linearizable.Of(models.Register{}))
}

// snapshots is a store with snapshot isolation. A transaction reads the state at its start, and aborts if
// another one has since changed a key that it writes.
type snapshots struct {
	mu      sync.Mutex
	current map[string]any
}

type snapshotTxn struct {
	store           *snapshots
	before, written map[string]any
}

func newStore() *snapshots { return &snapshots{current: map[string]any{}} }

func (s *snapshots) Begin() *snapshotTxn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &snapshotTxn{s, maps.Clone(s.current), map[string]any{}}
}

func (tx *snapshotTxn) Get(key string) any    { return tx.before[key] }
func (tx *snapshotTxn) Set(key string, v any) { tx.written[key] = v }

func (tx *snapshotTxn) Commit() error {
	time.Sleep(time.Millisecond) // simulates disk latency
	tx.store.mu.Lock()
	defer tx.store.mu.Unlock()
	for key := range tx.written {
		if tx.store.current[key] != tx.before[key] {
			return fmt.Errorf("%w: another transaction has changed %s", senkeitest.ErrNoEffect, key)
		}
	}
	maps.Copy(tx.store.current, tx.written)
	return nil
}

func useTransactions(t testing.TB, level isolation.Level) {
	store := newStore() // what is tested
	r := senkeitest.New(t, isolation.Property(level))
	var clients sync.WaitGroup
	for id := range 4 {
		clients.Go(func() {
			c := r.Client()
			for n := range 10 {
				c.Txn(func(txn *senkeitest.Txn) error {
					tx := store.Begin()
					txn.Read("x", senkeitest.Value(tx.Get("x")))
					txn.Read("y", senkeitest.Value(tx.Get("y")))
					key, mine := []string{"x", "y"}[id%2], n*4+id
					txn.Write(key, senkeitest.Value(mine))
					tx.Set(key, mine)
					return tx.Commit()
				})
			}
		})
	}
	clients.Wait()
}

func TestTransactions(t *testing.T) { useTransactions(t, isolation.SnapshotIsolation) }

func TestSnapshotIsolationIsNotSerializable(t *testing.T) {
	broken := &fake{TB: t}
	synctest.Test(t, func(t *testing.T) { // all clients begin before any commits
		useTransactions(broken, isolation.Serializable)
		broken.end()
	})
	isInvalid(t, broken, isolation.Property(isolation.Serializable))
	path := pathIn(broken.said[0], "History")
	require.Equal(t, checker.Invalid, senkeitest.CheckFile(broken, path, isolation.Property(isolation.Serializable)).Status)
	senkeitest.CheckFile(t, path, isolation.Property(isolation.StrongSnapshotIsolation))
}
