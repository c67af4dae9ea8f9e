package storetest_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/senkeitest/storetest"
)

// TestMain is a node of the store where Senkei starts this program as one.
func TestMain(m *testing.M) {
	if addr := os.Getenv("STORE_LISTEN"); addr != "" {
		fmt.Fprintln(os.Stderr, http.ListenAndServe(addr, &registers{held: map[string]string{}}))
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// registers is the store: a value for each path, in memory.
type registers struct {
	mu   sync.Mutex
	held map[string]string
}

func (s *registers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Method == http.MethodPut {
		value, _ := io.ReadAll(r.Body)
		s.held[r.URL.Path] = string(value)
	}
	fmt.Fprint(w, s.held[r.URL.Path])
}

// store tells Senkei how a node is started and asked.
type store struct{ binary string }

func (store) Name() string          { return "registers" }
func (store) Ports() []cluster.Port { return []cluster.Port{{Name: "http"}} }

func (s store) Launch(e cluster.Endpoint) cluster.Launch {
	return cluster.Launch{Processes: []cluster.Process{{Binary: s.binary, Env: []string{"STORE_LISTEN=" + e.Listen["http"]}}}}
}

func (store) Ready(ctx context.Context, at cluster.Node) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", at.Ports["http"])
	if err != nil {
		return err
	}
	return conn.Close()
}

func (store) Functions(o history.Object) []history.Func {
	if o != history.OnRegister {
		return nil
	}
	return []history.Func{history.Read, history.Write}
}

func (store) Open(at cluster.Node, _ history.Object) cluster.Client { return client{at.Ports["http"]} }

type client struct{ addr string }

func (c client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	method := map[history.Func]string{history.Read: http.MethodGet, history.Write: http.MethodPut}[in.F]
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.addr+"/"+in.Key, strings.NewReader(string(in.Value)))
	if err != nil {
		return history.Output{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect) // it was never sent
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return history.Output{}, err // nobody knows
	}
	defer resp.Body.Close()
	found, err := io.ReadAll(resp.Body)
	return history.Output{Value: history.Value(found)}, err
}

func (client) Close() error { return nil }

func TestStore(t *testing.T) {
	binary, err := os.Executable()
	require.NoError(t, err)
	storetest.Run(t, store{binary}, harness.Test{
		Nodes: []history.NodeID{"n1"}, Nemesis: []string{"pause"}, Workload: "session",
		Time: harness.Duration(2 * time.Second), Rate: 200,
	})
}

func TestTheGuideShowsTheTestAsItIs(t *testing.T) {
	guide, err := os.ReadFile("../../../../docs/checking/library.md")
	require.NoError(t, err)
	own, err := os.ReadFile("storetest_test.go")
	require.NoError(t, err)
	_, example, _ := strings.Cut(string(own), "func TestStore(")
	example, _, _ = strings.Cut(example, "\n}\n")
	require.Contains(t, string(guide), example)
}
