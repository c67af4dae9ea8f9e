package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"senkei/harness/cluster"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testport"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeKernel is an in-memory Kernel. If lose is set, it forgets the applied rules.
type fakeKernel struct {
	held Rules
	lose bool
	err  error
}

func (f *fakeKernel) Apply(r Rules) error {
	f.held = r
	return f.err
}

func (f *fakeKernel) Check() error {
	if f.lose {
		return errors.New("the kernel holds other rules")
	}
	return f.err
}

// loopback is a Tester that receives every packet that it sends.
type loopback struct{ sent map[uint64]int }

func (l loopback) Expect(session uint64) error { l.sent[session] = 0; return nil }

func (l loopback) Send(s Send) error {
	if err := s.Check(); err != nil {
		return err
	}
	l.sent[s.Session] += s.Packets
	return nil
}

func (l loopback) Heard(_ context.Context, h Hear) (cluster.LinkResult, error) {
	return cluster.LinkResult{Sent: h.Packets, Received: l.sent[h.Session]}, nil
}

func (l loopback) Dial(_ context.Context, d Dial) (cluster.LinkResult, error) {
	return cluster.LinkResult{Sent: 1, Reset: d.To.IsLoopback()}, nil
}

func start(t *testing.T, k Kernel) Client {
	srv := httptest.NewServer(Handler("secret", k, loopback{map[uint64]int{}}))
	t.Cleanup(srv.Close)
	t.Cleanup(srv.Client().CloseIdleConnections)
	return Client{Addr: strings.TrimPrefix(srv.URL, "http://"), Token: "secret", HTTP: srv.Client()}
}

func addrs(s ...string) []netip.Addr {
	list := []netip.Addr{}
	for _, a := range s {
		list = append(list, netip.MustParseAddr(a))
	}
	return list
}

func cut(s ...string) Rules { return Rules{Cut: addrs(s...)} }

func TestAPutReplacesAllRules(t *testing.T) {
	ctx := context.Background()
	f := &fakeKernel{}
	c := start(t, f)
	require.NoError(t, c.Holds(ctx))
	for _, r := range []Rules{
		cut("10.0.0.3", "10.0.0.2", "10.0.0.3"),
		{
			Mute: addrs("10.0.0.1"),
			Shaped: map[netip.Addr]cluster.Traffic{
				netip.MustParseAddr("10.0.0.4"): {Delay: 1, Loss: 2, Distribution: cluster.Normal},
			},
		},
		cut(), {},
	} {
		require.NoError(t, c.Apply(ctx, r))
		require.Equal(t, r.normalize(), f.held)
	}
	require.Equal(t, addrs("10.0.0.2", "10.0.0.3"), cut("10.0.0.3", "10.0.0.2", "10.0.0.3").normalize().Cut)
}

func TestPutFailsIfReadBackDiffers(t *testing.T) {
	c := start(t, &fakeKernel{lose: true})
	golden.Says(t, c.Apply(context.Background(), cut("10.0.0.2")))
	golden.Says(t, c.Holds(context.Background()))
}

func TestAnErrorOfTheKernelReachesTheCaller(t *testing.T) {
	ctx := context.Background()
	c := start(t, &fakeKernel{err: errors.New("operation not permitted")})
	golden.Says(t, c.Apply(ctx, cut("10.0.0.2")))
	golden.Says(t, c.Holds(ctx))
}

func TestLinkTestReportsReceivedPackets(t *testing.T) {
	ctx := context.Background()
	c := start(t, &fakeKernel{})
	require.NoError(t, c.Expect(ctx, 5))
	require.NoError(t, c.Send(ctx, Send{To: netip.MustParseAddr("10.0.0.2"), Session: 5, Packets: 3, Bytes: 64}))
	heard, err := c.Heard(ctx, Hear{Session: 5, Packets: 4})
	require.NoError(t, err)
	require.Equal(t, cluster.LinkResult{Sent: 4, Received: 3}, heard)
	dialled, err := c.Dial(ctx, Dial{To: netip.MustParseAddr("127.0.0.1")})
	require.NoError(t, err)
	require.Equal(t, cluster.LinkResult{Sent: 1, Reset: true}, dialled)
	for i, s := range []Send{
		{}, {To: netip.MustParseAddr("10.0.0.2"), Packets: 1 << 20, Bytes: 64},
		{To: netip.MustParseAddr("::1"), Packets: 1, Bytes: 64},
	} {
		golden.Says(t, fmt.Sprint("case ", i, ": ", c.Send(ctx, s)))
	}
}

func TestNothingIsServedWithoutTheToken(t *testing.T) {
	f := &fakeKernel{}
	c := start(t, f)
	for _, token := range []string{"", "wrong", "secret2"} {
		c.Token = token
		require.ErrorContains(t, c.Apply(context.Background(), cut("10.0.0.2")), "401")
		require.ErrorContains(t, c.Holds(context.Background()), "401")
		require.ErrorContains(t, c.Expect(context.Background(), 1), "401")
		require.Empty(t, f.held)
	}
	require.Panics(t, func() { Handler("", f, nil) })
}

func TestInvalidRulesAreRejected(t *testing.T) {
	f := &fakeKernel{held: cut("10.0.0.9")}
	srv := Handler("secret", f, nil)
	for body, want := range map[string]string{
		``:                             "the body is malformed",
		`null`:                         "holds no rules",
		`[]`:                           "the body is malformed",
		`{"cut":[1]}`:                  "the body is malformed",
		`{"cut":["n1"]}`:               "the body is malformed",
		`{} {}`:                        "the body is malformed",
		`{"cut":["10.0.0.0/8"]}`:       "the body is malformed",
		`{"cut":["::1"]}`:              "not an IPv4 address",
		`{"mute":["::ffff:10.0.0.1"]}`: "not an IPv4 address",
		`{"shaped":{"":{}}}`:           "not an IPv4 address",
		`{"cut":["10.0.0.1"` + strings.Repeat(`,"10.0.0.1"`, 3*MaxPeers) + `]}`: "193 peers are more than 192",
		strings.Repeat(" ", maxBodyBytes) + `{}`:                                "longer than 65536 bytes",
		strings.Repeat("[", maxBodyBytes):                                       "the body is malformed",
	} {
		req := httptest.NewRequest(http.MethodPut, "/rules", strings.NewReader(body))
		req.Header.Set("Authorization", "Bearer secret")
		w := httptest.NewRecorder()
		srv.ServeHTTP(w, req)
		require.Equal(t, http.StatusBadRequest, w.Code, "%.40q", body)
		require.Contains(t, w.Body.String(), want, "%.40q", body)
	}
	require.Equal(t, cut("10.0.0.9"), f.held)
}

func FuzzDecodeRules(f *testing.F) {
	for _, seed := range []string{
		`{}`, `{"cut":["10.0.0.1","10.0.0.1"]}`, `null`, `{"mute":["::1%a"]}`, `{"shaped":{"10.0.0.1":{"delay":5}}}`,
		`[`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		rules, err := decodeRules(strings.NewReader(body))
		if err != nil {
			return
		}
		require.LessOrEqual(t, len(rules.Cut)+len(rules.Mute)+len(rules.Shaped), 3*MaxPeers)
		for i, p := range rules.Cut {
			require.True(t, p.Is4())
			require.True(t, i == 0 || rules.Cut[i-1].Less(p))
		}
	})
}

func TestClientRedialsClosedIdleConnection(t *testing.T) {
	handler := Handler("secret", &fakeKernel{}, nil)
	var served sync.Map // the clients' addresses
	var connections atomic.Int32
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, reused := served.LoadOrStore(r.RemoteAddr, true); reused {
			panic(http.ErrAbortHandler) // as if the connection had been closed just before
		}
		connections.Add(1)
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(srv.Close)
	t.Cleanup(srv.Client().CloseIdleConnections)
	c := Client{Addr: strings.TrimPrefix(srv.URL, "http://"), Token: "secret", HTTP: srv.Client()}
	for range 2 {
		require.NoError(t, c.Apply(t.Context(), cut("10.0.0.1")))
	}
	require.EqualValues(t, 2, connections.Load())
}

func TestTheAgentReportsWhetherAPortAcceptsConnections(t *testing.T) {
	agent := start(t, &fakeKernel{})
	l, err := net.Listen("tcp", testport.Reserve(t))
	require.NoError(t, err)
	port := l.Addr().(*net.TCPAddr).Port
	require.NoError(t, agent.Listens(t.Context(), port))
	require.NoError(t, l.Close())
	require.ErrorContains(t, agent.Listens(t.Context(), port), "nothing in the container accepts")
}
