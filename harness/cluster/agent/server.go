package agent

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"senkei/harness/cluster"
)

// Kernel applies Rules to the packets of a network namespace.
type Kernel interface {
	// Apply replaces all rules. If a peer is no longer shaped, its delayed packets are released immediately.
	Apply(r Rules) error
	// Check reads the rules back from the kernel, and fails if they differ from those last applied.
	Check() error
}

// Tester runs link tests between agents.
type Tester interface {
	// Expect begins a test of the network link from another agent to this one. It starts recording the packets
	// that carry the given session ID, which is unique to that test.
	Expect(session uint64) error
	// Send sends the packets of a link test to the agent at the other end of the link.
	Send(s Send) error
	// Heard ends the link test that Expect began. It waits for the probe packets from the other agent, and reports
	// what arrived.
	Heard(ctx context.Context, h Hear) (cluster.LinkResult, error)
	// Dial opens a TCP connection to another agent, and closes it. A failure to connect is reported in the
	// result, not as an error.
	Dial(ctx context.Context, d Dial) (cluster.LinkResult, error)
}

// Handler serves the control port. Every request must carry token as its bearer token. Handler panics if
// token is empty. The routes are:
//
//	PUT /rules      replaces all rules, and responds after reading them back from the kernel
//	GET /rules      checks that the kernel still has the rules
//	PUT /tests      begins a link test; body: agent.Hear, with only Session set
//	POST /tests     sends the test's packets; body: agent.Send
//	DELETE /tests   ends the test and returns its result; body: agent.Hear
//	POST /dials     tries a TCP connection and returns the result; body: agent.Dial
//	GET /ports/N    reports whether TCP port N accepts connections at the agent's own address
func Handler(token string, k Kernel, t Tester) http.Handler {
	var mu sync.Mutex // keeps another request from changing the rules before they are read back
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /rules", func(w http.ResponseWriter, r *http.Request) {
		rules, err := decodeRules(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if err = k.Apply(rules); err == nil {
			err = k.Check()
		}
		respond(w, rules, err)
	})
	mux.HandleFunc("GET /rules", func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		respond(w, nil, k.Check())
	})
	mux.HandleFunc("PUT /tests", jsonHandler(func(_ context.Context, h Hear) (any, error) {
		return nil, t.Expect(h.Session)
	}))
	mux.HandleFunc("POST /tests", jsonHandler(func(_ context.Context, s Send) (any, error) { return nil, t.Send(s) }))
	mux.HandleFunc("DELETE /tests", jsonHandler(func(ctx context.Context, h Hear) (any, error) {
		return t.Heard(ctx, h)
	}))
	mux.HandleFunc("POST /dials", jsonHandler(func(ctx context.Context, d Dial) (any, error) { return t.Dial(ctx, d) }))
	mux.HandleFunc("GET /ports/{port}", probePort)
	return requireToken(token, mux)
}

// probePort responds with whether a TCP port accepts connections from outside the container. It dials the IP
// address on which the request arrived, because the store's clients use that address too. A server that
// listens only on the loopback address is therefore reported as not accepting.
func probePort(w http.ResponseWriter, r *http.Request) {
	port, err := strconv.ParseUint(r.PathValue("port"), 10, 16)
	own, isTCP := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if err != nil || !isTCP {
		http.Error(w, "that is not a TCP port", http.StatusBadRequest)
		return
	}
	dialer := net.Dialer{Timeout: time.Second}
	conn, err := dialer.DialContext(r.Context(), "tcp", (&net.TCPAddr{IP: own.IP, Port: int(port)}).String())
	if err == nil {
		_ = conn.Close()
	}
	respond(w, err == nil, nil)
}

// jsonHandler returns a handler that decodes the request body as a T, passes it to the "do" callback, and
// responds with the result.
func jsonHandler[T any](do func(context.Context, T) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request T
		if err := decode(r.Body, &request); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		found, err := do(r.Context(), request)
		respond(w, found, err)
	}
}

func respond(w http.ResponseWriter, found any, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	// A write error means that the client has gone away.
	_ = json.NewEncoder(w).Encode(found)
}

// Limits on the parameters of a link test. A timeout above maxWait is cut to maxWait. A request that breaks
// any other limit is rejected.
const (
	maxPackets     = 4000
	minPacketBytes = 64
	maxPacketBytes = 1400
	maxSpreadMS    = 10_000
	maxWait        = 70 * time.Second
)

// Check returns an error if the address is not IPv4 or a parameter is out of range.
func (s Send) Check() error {
	validPeriod := 0 <= s.OverMS && s.OverMS <= maxSpreadMS
	validCount := 1 <= s.Packets && s.Packets <= maxPackets
	validSize := minPacketBytes <= s.Bytes && s.Bytes <= maxPacketBytes
	inRange := validPeriod && validCount && validSize
	if !s.To.Is4() || !inRange {
		return fmt.Errorf("%d packets of %d bytes to %s are not a valid test", s.Packets, s.Bytes, s.To)
	}
	return nil
}

// Wait returns how long to wait for the next packet: WaitMS, capped at 70 seconds.
func (h Hear) Wait() time.Duration {
	return min(time.Duration(h.WaitMS)*time.Millisecond, maxWait)
}

// requireToken rejects requests without the bearer token. Every container of the run can reach the control port, so the
// token keeps the system under test from controlling the agent.
func requireToken(token string, next http.Handler) http.Handler {
	if token == "" {
		panic("agent: an empty token guards nothing")
	}
	want := sha256.Sum256([]byte("Bearer " + token))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got := sha256.Sum256([]byte(r.Header.Get("Authorization")))
		if subtle.ConstantTimeCompare(got[:], want[:]) != 1 {
			http.Error(w, "the bearer token is missing or wrong", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}
