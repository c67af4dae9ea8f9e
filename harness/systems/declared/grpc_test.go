package declared

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/history"
	"senkei/internal/base/grpc"
)

// grpcRegister describes grpcStore.
const grpcRegister = `system: kv
promise: {consistency: linearizable}
ports: {client: 0}
processes: {server: {binary: sh}}
clients: CLIENTS
objects:
  register:
    read:
      grpc: test.KV/Get
      body: '{"key": {{json .Key}}}'
      answers:
        - {has: stale, is: info}
        - {where: {stale: "false"}, is: ok, value: value, revision: "header:revision"}
        - {status: NOT_FOUND, is: absent}
    write:
      grpc: test.KV/Put
      body: '{"key": {{json .Key}}, "value": {{.Value}}}'
      answers:
        - {is: ok}
        - {status: [FAILED_PRECONDITION, ABORTED], is: fail}
        - {status: UNAVAILABLE, error: "no leader: 100%$", is: fail}
`

func tryReadGRPC(t *testing.T, clients string, replacements ...string) (*Description, error) {
	folder, err := filepath.Abs("testdata/proto")
	require.NoError(t, err)
	text := strings.NewReplacer(append(replacements, "CLIENTS", clients)...).Replace(grpcRegister)
	return description.Read([]byte(text), "kv.yaml", folder, nil)
}

func readGRPC(t *testing.T, clients string, replacements ...string) *Description {
	d, err := tryReadGRPC(t, clients, replacements...)
	require.NoError(t, err)
	return d
}

// grpcStore serves testdata/proto/kv.proto, and the older version of reflection. It encodes messages by hand.
type grpcStore struct {
	files map[string][]byte // descriptors, by the request that finds them; nil turns reflection off

	mu     sync.Mutex
	values map[string][]byte // the encoded field 2, by key
	writes map[string]int
	onPut  http.HandlerFunc // replaces the answer to Put, if not nil
}

func newGRPCStore(t *testing.T) *grpcStore {
	s := &grpcStore{files: map[string][]byte{}, values: map[string][]byte{}, writes: map[string]int{}}
	for request, name := range map[string]string{"test.KV": "kv.proto", "common/entry.proto": "common/entry.proto"} {
		text, err := os.ReadFile(filepath.Join("testdata/proto", name))
		require.NoError(t, err)
		tree, err := parser.Parse(name, strings.NewReader(string(text)), reporter.NewHandler(nil))
		require.NoError(t, err)
		file, err := parser.ResultFromAST(tree, true, reporter.NewHandler(nil))
		require.NoError(t, err)
		_, err = options.InterpretUnlinkedOptions(file)
		require.NoError(t, err)
		s.files[request], err = proto.Marshal(file.FileDescriptorProto())
		require.NoError(t, err)
	}
	return s
}

// start serves with the TLS settings of d, and returns the address.
func (s *grpcStore) start(t *testing.T, d *Description) string {
	if d.Clients.TLS != nil {
		return startTLSServer(t, d, s)
	}
	server := httptest.NewUnstartedServer(s)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Config.ErrorLog = discardLog
	server.Start()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func (s *grpcStore) mostWrites() (most int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.writes {
		most = max(most, n)
	}
	return most
}

func (s *grpcStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	message, err := grpc.Unframe(body)
	if err != nil || r.ProtoMajor != 2 || r.Header.Get("Te") != "trailers" {
		grpcStatus(w, "13", "")
		return
	}
	key, n := protowire.ConsumeString(message[1:]) // every request begins with a string
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case r.URL.Path == "/test.KV/Put":
		s.values[key] = message[1+n:]
		s.writes[key]++
		if s.onPut != nil {
			s.onPut(w, r)
		} else {
			grpcAnswer(w, nil)
		}
	case r.URL.Path == "/test.KV/Get" && s.values[key] == nil:
		grpcStatus(w, "5", "")
	case r.URL.Path == "/test.KV/Get":
		w.Header().Set(http.TrailerPrefix+"Revision", "12")
		grpcAnswer(w, s.values[key])
	case strings.HasPrefix(r.URL.Path, "/grpc.reflection.v1alpha.") && s.files != nil:
		if s.files[key] == nil {
			grpcAnswer(w, bytesField(7, nil)) // error_response
		} else {
			grpcAnswer(w, bytesField(4, bytesField(1, s.files[key])))
		}
	default:
		grpcStatus(w, "12", "")
	}
}

func bytesField(number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
}

func grpcAnswer(w http.ResponseWriter, message []byte) {
	w.Header().Set("Content-Type", "application/grpc+proto")
	w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
	_, _ = w.Write(grpc.Frame(message))
}

// grpcStatus sends a response that has only headers.
func grpcStatus(w http.ResponseWriter, code, message string) {
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Status", code)
	w.Header().Set("Grpc-Message", message)
}

func clientAt(address string) cluster.Node {
	return cluster.Node{ID: "n1", Ports: cluster.Ports{"client": address}}
}

func TestGRPCFromFilesAndByReflection(t *testing.T) {
	for _, clients := range []string{"{proto: [kv.proto, common/entry.proto]}", "{}", "{tls: {generate: true}}"} {
		d := readGRPC(t, clients)
		sys, at := New(d, Options{}), clientAt(newGRPCStore(t).start(t, d))
		get := history.Input{F: history.Read, Key: "k"}
		out, err := invoke(t, sys, at, history.OnRegister, get)
		require.NoError(t, err, clients)
		require.Equal(t, history.Output{}, out)
		for _, value := range []history.Value{"7", "0"} { // 0 is not on the wire
			_, err = invoke(t, sys, at, history.OnRegister, history.Input{F: history.Write, Key: "k", Value: value})
			require.NoError(t, err)
			out, err = invoke(t, sys, at, history.OnRegister, get)
			require.NoError(t, err)
			require.Equal(t, history.Output{Value: value, Revision: 12}, out)
		}
	}
}

func TestOnlyANamedGRPCStatusIsAFailure(t *testing.T) {
	status := func(code, message string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { grpcStatus(w, code, message) }
	}
	var giveUp context.CancelFunc
	for name, row := range map[string]struct {
		answer http.HandlerFunc
		want   history.Outcome
	}{
		"a status that a rule names":  {status("10", "conflict"), history.Failed},
		"a message that a rule names": {status("14", "no leader: 100%25"), history.Failed},
		"UNAVAILABLE":                 {status("14", "timed out"), history.Unknown},
		"DEADLINE_EXCEEDED":           {status("4", ""), history.Unknown},
		"an unknown status":           {status("17", ""), history.Unknown},
		"OK without a message":        {status("0", ""), history.Unknown},
		"a proxy's 503": {
			func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) }, history.Unknown,
		},
		"a message without a status": {
			func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(grpc.Frame(nil)) }, history.Unknown,
		},
		"two messages": {
			func(w http.ResponseWriter, _ *http.Request) { grpcAnswer(w, nil); grpcAnswer(w, nil) }, history.Unknown,
		},
		"a reset stream": {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, history.Unknown},
		"a timeout": {
			func(_ http.ResponseWriter, r *http.Request) { giveUp(); <-r.Context().Done() }, history.Unknown,
		},
	} {
		var ctx context.Context
		d, store := readGRPC(t, "{proto: [kv.proto]}"), newGRPCStore(t)
		ctx, giveUp = context.WithCancel(t.Context())
		store.onPut = row.answer
		c := New(d, Options{}).Open(clientAt(store.start(t, d)), history.OnRegister)
		_, err := c.Invoke(ctx, history.Input{F: history.Write, Key: "k", Value: "1"})
		require.NoError(t, c.Close())
		require.Equal(t, row.want, cluster.OutcomeOf(err), "%s: %v", name, err)
		require.Equal(t, 1, store.mostWrites(), name)
		giveUp()
	}
}

func TestGRPCCallThatIsNotSentFails(t *testing.T) {
	write := func(d *Description, address string, value history.Value) error {
		_, err := invoke(t, New(d, Options{}), clientAt(address), history.OnRegister,
			history.Input{F: history.Write, Key: "k", Value: value})
		require.Equal(t, history.Failed, cluster.OutcomeOf(err), err)
		return err
	}
	d, store := readGRPC(t, "{}"), newGRPCStore(t)
	address := store.start(t, d)
	require.ErrorContains(t, write(d, address, `"text"`), "it is no common.Entry")
	require.ErrorContains(t, write(readGRPC(t, "{}", "KV/Put", "KV/Set"), address, "1"), "test.KV has no method Set")
	require.ErrorContains(t, write(readGRPC(t, "{}", "KV/Put", "DB/Put"), address, "1"), "it knows no test.DB")
	require.Zero(t, store.mostWrites())

	d = readGRPC(t, "{}")
	require.ErrorContains(t, write(d, (&grpcStore{}).start(t, d), "1"), "it has no reflection")
	require.ErrorContains(t, write(d, fixedServer(t, 200, "", nil).Ports["client"], "1"), "HTTP/2 handshake")
}

func TestGRPCMistakesNameTheirLine(t *testing.T) {
	for _, row := range [][3]string{
		{"KV/Put", "KV.Put", `:16:13: "test.KV.Put" is not a method`},
		{"test.KV/Put", "KV/Put", ":16:13: there is no service KV; choose from [test.KV]"},
		{"KV/Put", "KV/Set", "choose from [Get, Put, Watch, Lease]"},
		{"KV/Put", "KV/Watch", "is a streaming method"},
		{"KV/Put", "KV/Lease", "missing.Lease, which no file defines; the imports that were not found are [missing/"},
		{"NOT_FOUND", "404", ":14:20: gRPC names its statuses"},
		{"NOT_FOUND", "NotFound", `"NotFound" is not a status`},
		{"UNAVAILABLE, error: \"no leader: 100%$\"", "ABORTED", "this rule is never reached"},
		{"CLIENTS", "{proto: [none.proto]}", ":5:19: proto: open "},
		{"CLIENTS", "{proto: [../said.golden]}", "said.golden:1:"},
	} {
		_, err := tryReadGRPC(t, "{proto: [kv.proto]}", row[0], row[1])
		require.ErrorContains(t, err, row[2])
	}
}

func TestCheckRejectsFailForAnAmbiguousGRPCStatus(t *testing.T) {
	require.Empty(t, readGRPC(t, "{}").UnsoundFailRules())
	for _, rule := range []string{"status: DEADLINE_EXCEEDED", "error: ^UNAVAILABLE"} {
		d := readGRPC(t, "{}", "status: [FAILED_PRECONDITION, ABORTED]", rule)
		require.Len(t, d.UnsoundFailRules(), 1, rule)
	}
}

func TestNeedsListsImportedProtoFiles(t *testing.T) {
	_, files := readGRPC(t, "{proto: [kv.proto]}").Needs(false)
	require.Equal(t, []string{filepath.FromSlash("common/entry.proto"), "kv.proto"}, files)
}

func TestResourceExhaustedIsNoDefiniteFailure(t *testing.T) {
	require.Len(t, readGRPC(t, "{}", "ABORTED", "RESOURCE_EXHAUSTED").UnsoundFailRules(), 1)
}
