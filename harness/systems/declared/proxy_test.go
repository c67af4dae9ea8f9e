//go:build unix

package declared

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/cluster/local"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/known"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/workloads"
)

// faultyProxy forwards connections to a server, and disturbs the nth message that a client sends.
type faultyProxy struct {
	net.Listener
	fault   string // "hang up before", "hang up after", "stall" or "refuse"
	refusal func(request []byte) []byte
	giveUp  func() // the client's timeout
	running sync.WaitGroup

	mu          sync.Mutex
	left        int // messages until the fault
	connections int
}

func (p *faultyProxy) serve(server string) {
	for {
		client, err := p.Accept()
		if err != nil {
			return
		}
		p.mu.Lock()
		p.connections++
		p.mu.Unlock()
		p.running.Go(func() { p.forward(client, server) })
	}
}

func (p *faultyProxy) forward(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	p.running.Go(func() { _, _ = io.Copy(client, server) })
	buffer := make([]byte, 1<<16)
	for {
		n, err := client.Read(buffer)
		if err != nil {
			return
		}
		p.mu.Lock()
		p.left--
		due := p.left == 0
		p.mu.Unlock()
		switch {
		case !due:
			_, _ = server.Write(buffer[:n])
		case p.fault == "hang up before":
			return
		case p.fault == "hang up after":
			_ = client.Close()
			_, _ = server.Write(buffer[:n])
			return
		case p.fault == "refuse":
			_, _ = client.Write(p.refusal(buffer[:n]))
		default:
			p.giveUp()
			_, _ = io.Copy(io.Discard, client)
			return
		}
	}
}

func always(reply string) func([]byte) []byte { return func([]byte) []byte { return []byte(reply) } }

// refuseMySQL answers with Galera's error 1047.
func refuseMySQL(request []byte) []byte {
	const payload = "\xff\x17\x04#08S01not ready"
	if len(request) == 9 && request[4] == 0x19 { // COM_STMT_CLOSE has no reply
		return nil
	}
	return append([]byte{byte(len(payload)), 0, 0, request[3] + 1}, payload...)
}

// startStore starts one node of a description, and returns its system and the address of its first port.
func startStore(t *testing.T, text, program string) (cluster.System, string) {
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed", program)
	}
	d, err := description.Read([]byte(text), "store.yaml", "/", nil)
	require.NoError(t, err)
	sys := New(d, Options{Processes: true})
	c, err := local.New(local.Options{Dir: t.TempDir(), Run: "proxy"}).Start(t.Context(), sys, history.OnRegister,
		[]history.NodeID{"n1"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	addressed, err := cluster.As[interface {
		ClientAddresses() map[history.NodeID]string
	}](c)
	require.NoError(t, err)
	return sys, addressed.ClientAddresses()["n1"]
}

// disturbEveryStep runs one write for each fault at each message of the protocol. The write must take effect
// wholly or not at all, as its outcome says, over one connection, and leave nothing behind for the next operation.
// The checker must find the history of all these operations valid.
func disturbEveryStep(
	t *testing.T, sys cluster.System, server string, object history.Object, refusal func([]byte) []byte,
) {
	node := func(address string) cluster.Node {
		return cluster.Node{ID: "n1", Ports: cluster.Ports{sys.Ports()[0].Name: address}}
	}
	write := func(key string) history.Input {
		if object == history.OnStore {
			return txnOf(txnWrite(key+"a", "7"), txnWrite(key+"b", "7"))
		}
		return history.Input{F: history.Write, Key: key, Value: "7"}
	}
	recorded, process := history.NewBuilder(), history.Process(0)
	record := func(ctx context.Context, c cluster.Client, in history.Input) (history.Output, error) {
		process++
		recorded.Invoke(process, "n1", in, 0)
		out, err := c.Invoke(ctx, in)
		text := ""
		if err != nil {
			text = err.Error()
		}
		recorded.Complete(process, out, cluster.OutcomeOf(err), text, 0)
		return out, err
	}
	written := func(key string) bool {
		read := history.Input{F: history.Read, Key: key}
		if object == history.OnStore {
			read = txnOf(txnRead(key+"a"), txnRead(key+"b"))
		}
		c := sys.Open(node(server), object)
		defer c.Close()
		out, err := record(t.Context(), c, read)
		require.NoError(t, err)
		if object != history.OnStore {
			return out.Value == "7"
		}
		found := string(out.Value)
		require.NotEqual(t, 1, strings.Count(found, ",7]"), "half a transaction: %s", found)
		return strings.Contains(found, ",7]")
	}
	unknown := 0
	defer func() { require.Positive(t, unknown, "a lost answer leaves the outcome unknown") }()
	for i, fault := range []string{"hang up before", "hang up after", "stall", "refuse"} {
		for step, reached := 1, true; reached; step++ {
			name, key := fmt.Sprintf("%s message %d", fault, step), fmt.Sprintf("k%d-%d", i, step)
			ctx, giveUp := context.WithTimeout(t.Context(), 2*time.Second)
			l, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			p := &faultyProxy{Listener: l, fault: fault, refusal: refusal, giveUp: giveUp, left: step}
			p.running.Go(func() { p.serve(server) })
			c := sys.Open(node(l.Addr().String()), object)
			_, failure := record(ctx, c, write(key))
			giveUp()
			outcome := cluster.OutcomeOf(failure)
			p.mu.Lock()
			reached, p.left = p.left <= 0, -1
			p.mu.Unlock()
			operations := 1
			if outcome != history.Unknown { // the harness goes on with this client
				operations++
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				_, _ = record(ctx, c, write(key+"next"))
				cancel()
			}
			require.NoError(t, c.Close())
			if outcome != history.Unknown {
				require.Equal(t, outcome == history.OK, written(key), "%s: %v", name, failure)
			} else {
				unknown++
				written(key) // wholly or not at all
			}
			written(key + "next")
			require.NoError(t, l.Close())
			p.running.Wait()
			require.LessOrEqual(t, p.connections, operations, "%s: a hidden connection", name)
			if step == 1 && sys.Name() != "http" {
				require.Equal(t, history.Failed, outcome, "%s: the write was never sent: %v", name, failure)
			}
		}
	}
	workload := workloads.Register()
	if object == history.OnStore {
		workload = workloads.TxnRegister()
	}
	verdict := workload.Property.Check(t.Context(), recorded.History(0), checker.Limits{})
	require.Equal(t, checker.Valid, verdict.Status, verdict.Reason)
}

// Refusals in TLS and in HTTP/2. After this GOAWAY frame, http.Client would repeat a request on a new connection.
const (
	tlsAlert = "\x15\x03\x03\x00\x02\x02\x50"
	goAway   = "\x00\x00\x08\x07\x00\x00\x00\x00\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00"
)

// plainRegister describes registerHandler.
const plainRegister = `{system: plain, promise: {consistency: linearizable}, ports: {client: 0}, clients: CLIENTS,
processes: {server: {binary: sh}}, ready: [{tcp: client}], objects: {register: {
read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}]},
write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}, {status: 503, is: fail}]}}}}`

func registerHandler() http.Handler {
	var values sync.Map
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil && r.Method == http.MethodPut {
			values.Store(r.URL.Path, string(body))
		}
		value, _ := values.LoadOrStore(r.URL.Path, "null")
		fmt.Fprint(w, value)
	})
}

func TestOutcomesAreSoundUnderConnectionFaults(t *testing.T) {
	testlevel.Slow(t, testlevel.Store)
	known := func(name string) string {
		text, err := known.Source(name)
		require.NoError(t, err)
		return string(text)
	}
	t.Run("http", func(t *testing.T) {
		server := httptest.NewServer(registerHandler())
		defer server.Close()
		d := read(t, strings.NewReplacer("CLIENTS", "{}", "system: plain", "system: http").Replace(plainRegister))
		refusal := always("HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n")
		disturbEveryStep(t, New(d, Options{}), server.Listener.Addr().String(), history.OnRegister, refusal)
	})
	t.Run("https", func(t *testing.T) {
		d := read(t, strings.Replace(plainRegister, "CLIENTS", "{tls: {generate: true}}", 1))
		server := startTLSServer(t, d, registerHandler())
		disturbEveryStep(t, New(d, Options{}), server, history.OnRegister, always(tlsAlert))
	})
	t.Run("grpc", func(t *testing.T) {
		for _, clients := range []string{"{proto: [kv.proto]}", "{}", "{proto: [kv.proto], tls: {generate: true}}"} {
			d := readGRPC(t, clients)
			store := newGRPCStore(t)
			refusal := goAway
			if d.Clients.TLS != nil {
				refusal = tlsAlert
			}
			disturbEveryStep(t, New(d, Options{}), store.start(t, d), history.OnRegister, always(refusal))
			require.Equal(t, 1, store.mostWrites(), "a write was repeated")
		}
	})
	t.Run("redis", func(t *testing.T) {
		sys, server := startStore(t, `{system: redis, promise: {consistency: linearizable}, ports: {redis: 0},
processes: {redis: {binary: redis-server, args: [--port, '{{.Port "redis"}}', --bind, 127.0.0.1, --daemonize, "yes"]}},
ready: [{redis: [PING]}], objects: {store: {
read: {redis: [GET, "{{.Key}}"], answers: [{is: ok, value: .}]},
write: {redis: [SET, "{{.Key}}", "{{.Value}}"], answers: [{match: OK, is: ok}]},
append: {redis: [APPEND, "{{.Key}}", "{{.Value}}"], answers: [{match: "[0-9]", is: ok}]}}}}`, "redis-server")
		disturbEveryStep(t, sys, server, history.OnStore, always("-LOADING not ready\r\n"))
	})
	t.Run("nats", func(t *testing.T) {
		sys, server := startStore(t, `{system: nats, promise: {consistency: linearizable}, ports: {nats: 0},
processes: {nats: {binary: nats-server, args: [-a, 127.0.0.1, -p, '{{.Port "nats"}}', -js, -sd, "{{.Data}}"]}},
ready: [{nats: $JS.API.STREAM.CREATE.kv, body: '{"name": "kv", "subjects": ["kv.*"]}'}], objects: {register: {
read: {nats: $JS.API.STREAM.MSG.GET.kv, body: '{"last_by_subj": "kv.{{.Key}}"}',
answers: [{has: message.data, is: ok, value: message.data, as: base64}, {has: error, is: absent}]},
write: {nats: "kv.{{.Key}}", body: "{{.Value}}", answers: [{has: seq, is: ok}]}}}}`, "nats-server")
		disturbEveryStep(t, sys, server, history.OnRegister, always("-ERR 'Maximum Connections Exceeded'\r\n"))
	})
	t.Run("postgresql", func(t *testing.T) {
		sys, at := postgresServer(t)
		refusal := always("E\x00\x00\x00\x20SFATAL\x00C57P03\x00Mnot started\x00\x00")
		disturbEveryStep(t, sys, at.Ports["sql"], history.OnStore, refusal)
	})
	t.Run("mysql", func(t *testing.T) {
		// Without a SET TRANSACTION before it, BEGIN commits a transaction that was left open.
		text := strings.NewReplacer("^1040 ", "^(1040|1047) ", "  isolation:", "  # isolation:").Replace(known("mariadb"))

		// The server's default isolation then applies. A COMMIT whose client has hung up may take effect between the
		// two reads that look for it, so they need one snapshot.
		require.Contains(t, text, "=READ-COMMITTED")
		text = strings.Replace(text, "=READ-COMMITTED", "=REPEATABLE-READ", 1)

		sys, server := startStore(t, text, "mariadbd")
		disturbEveryStep(t, sys, server, history.OnStore, refuseMySQL)
	})
}

func TestRedisTransactionEndsWithItsConnection(t *testing.T) {
	sys := New(read(t, `{system: redis, promise: {consistency: linearizable}, ports: {redis: 0},
processes: {redis: {binary: sh}}, objects: {store: {
read: {redis: [GET, "{{.Key}}"], answers: [{is: ok, value: .}]},
write: {redis: [SET, "{{.Key}}", "{{.Value}}"], answers: [{match: OK, is: ok}]},
append: {redis: [APPEND, "{{.Key}}", "{{.Value}}"], answers: [{match: "[0-9]", is: ok}]}}}}`), Options{})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	// The server answers the first command of each connection, and hangs up.
	var first []string
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			buffer := make([]byte, 4096)
			n, _ := conn.Read(buffer)
			first = append(first, string(buffer[:n]))
			_, _ = io.WriteString(conn, "+OK\r\n")
			_ = conn.Close()
		}
	})
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"redis": l.Addr().String()}}
	const transactions = 300 // the client notices the hang-up before its next command only now and then
	for range transactions {
		_, err := invoke(t, sys, at, history.OnStore, txnOf(txnWrite("a", "7"), txnWrite("b", "7")))
		require.Error(t, err)
	}
	require.NoError(t, l.Close())
	serving.Wait()
	for _, command := range first {
		require.Contains(t, command, "MULTI", "a part of a transaction was sent outside it")
	}
	require.Len(t, first, transactions)
}

func TestNestedRedisErrorIsUnknown(t *testing.T) {
	at := oneConnectionServer(t, func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 4096))
		_, _ = io.WriteString(conn, "*2\r\n+OK\r\n-WRONGTYPE no\r\n")
	})
	conn := protocol.NewConn("redis", protocol.Config{Address: at.Ports["client"]})
	defer conn.Close()
	parts, err := conn.Send(t.Context(), protocol.Request{Words: []string{"EXEC"}})
	require.NoError(t, err)

	_, err = (*description.Rule)(nil).Output(parts, history.Input{F: history.Write})
	require.ErrorContains(t, err, "one of its parts is the error WRONGTYPE")
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
}
