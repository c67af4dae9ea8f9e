package scaffold

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"

	"senkei/harness/cluster/compose/services"
	"senkei/harness/systems/declared/description"
	"senkei/internal/base/grpc"
	"senkei/internal/dev/golden"
)

var protos = map[string]string{
	"flags": `service Store {
  rpc Get(Key) returns (Found); rpc Put(Pair) returns (Done); rpc CompareAndSwap(Swap) returns (Swapped);
  rpc Status(None) returns (State); rpc Watch(Key) returns (stream Found);
}
message None {} message Key { string key = 1; } message Pair { string key = 1; string value = 2; }
message Found { bool found = 1; string value = 2; string error = 3; }
message Done { bool success = 1; string leader_hint = 2; }
message Swap { string key = 1; string expected = 2; string new_value = 3; }
message Swapped { bool swapped = 1; string current = 2; }
message State { string leader_id = 1; uint64 term = 2; }`,
	"nested": `service Store { rpc Range(Key) returns (Items); rpc Set(Change) returns (Items); }
enum Code { UNSET = 0; CODE_OK = 1; KEY_NOT_FOUND = 2; NOT_LEADER = 3; }
message Key { bytes key = 1; } message Item { bytes key = 1; bytes value = 2; }
message Change { Item item = 1; } message Items { Code code = 1; repeated Item items = 2; }`,
	"redirects": `service Store { rpc Get(Key) returns (Found); rpc Put(Pair) returns (Done); }
message Key { string key = 1; } message Pair { string key = 1; string value = 2; }
message Found { bool found = 1; string value = 2; string leader_hint = 3; }
message Done { bool success = 1; Key redirect = 2; bool wrong_leader = 3; }`,
	"commands": `service Store { rpc Submit(Command) returns (Command); } message Command { string text = 1; }`,
}

func writeProto(t *testing.T, folder, path, name string) string {
	path = filepath.Join(folder, path)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte("syntax = \"proto3\";\npackage kv;\n"+protos[name]), 0o644))
	return path
}

func TestCallsAreDraftedFromProtoFiles(t *testing.T) {
	for name := range protos {
		folder := t.TempDir()
		methods, err := ReadMethods([]string{writeProto(t, folder, "api/kv.proto", name)})
		require.NoError(t, err)
		var text bytes.Buffer
		require.NoError(t, Write(&text, Input{Name: "kv", Protos: []string{"api/kv.proto"}, Methods: methods}))
		_, err = description.Read(text.Bytes(), name, folder, nil)
		require.NoError(t, err, text.String())
		_, drafted, _ := strings.Cut(text.String(), "tcp: client\n")
		golden.Equal(t, "grpc-"+name, drafted)
	}
}

func TestAReplyThatPointsToTheLeaderIsUnknown(t *testing.T) {
	methods, err := ReadMethods([]string{writeProto(t, t.TempDir(), "kv.proto", "redirects")})
	require.NoError(t, err)
	calls := draftGRPC(methods).Calls
	require.Equal(t, "{status: OK, has: leader_hint, is: info}", calls[0].Rules[0])
	require.Equal(t, []string{"{status: OK, has: redirect, is: info}", "{status: OK, has: wrong_leader, is: info}"},
		calls[1].Rules[:2])
}

func TestTheStoresOwnProtoFileIsFound(t *testing.T) {
	folder := t.TempDir()
	want := writeProto(t, folder, "web/kv.proto", "flags")
	writeProto(t, folder, "peers/raft.proto", "commands")
	writeProto(t, folder, "vendor/other.proto", "nested")
	require.NoError(t, os.WriteFile(filepath.Join(folder, "broken.proto"), []byte("service {"), 0o644))
	require.Equal(t, want, FindProto(folder))
}

func TestReflectionFallsBackAfterAPlain404(t *testing.T) {
	want, err := ReadMethods([]string{writeProto(t, t.TempDir(), "kv.proto", "flags")})
	require.NoError(t, err)
	file, err := proto.Marshal(protodesc.ToFileDescriptorProto(want[0].ParentFile()))
	require.NoError(t, err)
	wrap := func(number protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, _ := io.ReadAll(r.Body)
		if !strings.Contains(r.URL.Path, "v1alpha") {
			http.NotFound(w, r)
			return
		}
		reply := wrap(6, append(wrap(1, wrap(1, []byte("grpc.health.v1.Health"))), wrap(1, wrap(1, []byte("kv.Store")))...))
		if bytes.Contains(request, []byte("kv.Store")) {
			reply = wrap(4, wrap(1, file))
		}
		w.Header().Set("Content-Type", grpc.ContentType)
		w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
		_, _ = w.Write(grpc.Frame(reply))
	}))
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	defer server.Close()
	got, err := ReflectMethods(t.Context(), server.Listener.Addr().String())
	require.NoError(t, err)
	require.Equal(t, draftGRPC(want), draftGRPC(got))
}

func TestDataIsTheFolderThatEveryNodeMounts(t *testing.T) {
	node := func(targets ...string) *services.Service {
		s := &services.Service{Mounts: []services.Mount{{Target: "/etc/store", ReadOnly: true}}}
		for _, target := range targets {
			s.Mounts = append(s.Mounts, services.Mount{Target: target})
		}
		return s
	}
	for want, nodes := range map[string][]*services.Service{
		"/srv":        {node("/srv"), node("/srv")},
		"/app/data":   {node("/app/logs", "/app/data"), node("/app/data", "/app/logs")},
		"/var/lib/kv": {node("/var/lib/kv", "/certs"), node("/var/lib/kv", "/certs")},
		"":            {node("/data/1"), node("/data/2")},
	} {
		require.Equal(t, want, dataFolder(nodes))
	}
	require.Empty(t, dataFolder([]*services.Service{node("/var/log"), node("/var/log")}))
}
