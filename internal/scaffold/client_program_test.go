package scaffold

import (
	"bytes"
	"fmt"
	"go/format"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/description"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
)

// rpcModule writes the module of an old store on net/rpc, with a client library.
func rpcModule(t *testing.T) string {
	return writeTree(t, map[string]string{
		"go.mod": "module example.org/kv\n\ngo 1.15\n",
		"main.go": `package main
			import ("net"; "net/http"; "net/rpc")
			type KV struct{}
			func (*KV) Get(key string, value *string) error { return nil }
			func (*KV) RequestVote(term int, granted *bool) error { return nil }
			func main() { http.HandleFunc("/metrics", nil); l, _ := net.Listen("tcp", ":0"); rpc.Accept(l) }`,
		"clerk/clerk.go": `package clerk
			type Clerk struct{}
			func MakeClerk(servers []string) *Clerk { return nil }
			func (*Clerk) Get(key string) string { return "" }
			func (*Clerk) call() {}`,
	})
}

func readFile(t *testing.T, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

func create(t *testing.T, path string, from Sources) Draft {
	draft, err := Create(t.Context(), path, from)
	require.NoError(t, err)
	d, err := description.Read([]byte(readFile(t, path)), path, filepath.Dir(path), nil)
	require.NoError(t, err)
	require.NoError(t, d.CheckVirtual())
	return draft
}

func TestAStoreOnRPCGetsAClientProgram(t *testing.T) {
	dir := rpcModule(t)
	draft := create(t, filepath.Join(dir, "system.yaml"), Sources{})
	require.Contains(t, readFile(t, draft.Path), `package: "./senkeiclient"`)
	golden.Equal(t, "client", readFile(t, draft.Client))

	for _, name := range []string{clientFile, protocolFile} {
		text := readFile(t, dir, ClientFolder, name)
		formatted, err := format.Source([]byte(text))
		require.NoError(t, err)
		require.Equal(t, string(formatted), text)
	}
}

func TestHintsSayHowToCallTheServer(t *testing.T) {
	const methods = `type API struct{}; type Args struct{}
		func (*API) Put(args *Args, ok *bool) error { return nil }`
	for _, c := range []struct{ imports, main, want string }{
		{`import "net/rpc"`, `rpc.NewServer().RegisterName("Client", &API{})`, "\tClient.Put("},
		{`import "net/rpc"`, `rpc.Register(&API{})`, "declare copies"},
		{`import "net/rpc"`, `rpc.HandleHTTP()`, "with rpc.DialHTTP "},
		{`import ("net/rpc"; "net/rpc/jsonrpc")`, ``, "with jsonrpc.Dial "},
		{``, ``, "\tKVS.Get("},
	} {
		dir := writeTree(t, map[string]string{
			"go.mod": "module kv\n", "main.go": mainFile(listens+c.main, c.imports, methods),
			"kvlib/lib.go": "package kvlib\ntype KVS struct{}\nfunc (*KVS) Get(key string) {}",
		})
		require.Contains(t, readFile(t, create(t, filepath.Join(dir, "system.yaml"), Sources{}).Client), c.want)
	}
}

func TestAStoreOnHTTPGetsAClientProgramOnRequest(t *testing.T) {
	for _, serves := range []string{
		`http.HandleFunc("/kv/", handle)`, `http.Serve(l, http.HandlerFunc(handle))`, `router.PUT("/:key", handle)`,
	} {
		dir := writeTree(t, map[string]string{"go.mod": "module kv\n", "main.go": mainFile(listens + serves)})
		require.True(t, create(t, filepath.Join(dir, "system.yaml"), Sources{}).HasRequests)
		require.NoDirExists(t, filepath.Join(dir, ClientFolder))

		draft := create(t, filepath.Join(dir, "library.yaml"), Sources{Program: filepath.Join(dir, "mine")})
		require.Equal(t, filepath.Join(dir, "mine", clientFile), draft.Client)
		require.Contains(t, readFile(t, draft.Path), `package: "./mine"`)
		require.NotContains(t, readFile(t, draft.Path), "http:")
	}
}

func TestASecondDescriptionSharesTheClientProgram(t *testing.T) {
	dir := rpcModule(t)
	first := create(t, filepath.Join(dir, "system.yaml"), Sources{})
	require.NoError(t, os.WriteFile(first.Client, []byte("package main // mine"), 0o644))

	second := create(t, filepath.Join(dir, "other.yaml"), Sources{})
	require.Empty(t, second.Client)
	require.Contains(t, readFile(t, second.Path), `package: "./senkeiclient"`)
	require.Equal(t, "package main // mine", readFile(t, first.Client))
}

func TestARefusedDraftLeavesNothing(t *testing.T) {
	dir := rpcModule(t)
	path := filepath.Join(dir, "system.yaml")

	_, err := Create(t.Context(), path, Sources{Program: filepath.Join(dir, "clerk")})
	require.ErrorContains(t, err, "clerk exists already")
	_, err = Create(t.Context(), path, Sources{Program: filepath.Join(t.TempDir(), "client")})
	require.ErrorContains(t, err, "no Go module")
	require.NoFileExists(t, path)
	require.NoFileExists(t, filepath.Join(dir, "clerk", clientFile))

	// The program is written first, and the description cannot be.
	_, err = Create(t.Context(), filepath.Join(dir, "missing", "system.yaml"), Sources{Program: filepath.Join(dir, "new")})
	require.Error(t, err)
	require.NoDirExists(t, filepath.Join(dir, "new"))
}

func TestTheExampleIsAsDrafted(t *testing.T) {
	const example = "../../examples/rpcstore"
	dir := filepath.Join(writeTree(t, map[string]string{"go.mod": "module senkei\n"}), "examples", "rpcstore")
	for _, folder := range []string{"internal", "server"} {
		require.NoError(t, os.CopyFS(filepath.Join(dir, folder), os.DirFS(filepath.Join(example, folder))))
	}
	want := []string{readFile(t, example, "system.yaml"), readFile(t, example, ClientFolder, protocolFile)}

	t.Chdir(dir)
	create(t, "system.yaml", Sources{})
	require.Equal(t, want, []string{readFile(t, "system.yaml"), readFile(t, ClientFolder, protocolFile)})
}

// scriptedClient is a client.go whose behaviour depends on the key. It prints what happens to its connections.
const scriptedClient = `package main

import ("context"; "errors"; "fmt"; "log"; "os")

var logger = log.New(os.Stdout, "", 0)
var ids = map[int64]bool{}

type Conn struct{ node string }

func connect(ctx context.Context, to Target) (*Conn, error) {
	if to.Name == "down" { return nil, errors.New("refused") }
	logger.Println("connect", to.Client, to.Name, to.Role, to.Index, to.Addr("client"), to.Addrs("client"),
		to.AddrsOf("boss", "admin"), "new ID:", to.ID > 0 && !ids[to.ID])
	ids[to.ID] = true
	return &Conn{to.Name}, nil
}

func (c *Conn) Close() { fmt.Println("close", c.node) }

func (c *Conn) read(ctx context.Context, key string) (string, bool, error) {
	if key == "bytes" { return "\"\xff\"", true, nil }
	return key, key != "absent", nil
}

func (c *Conn) write(ctx context.Context, key, value string) error {
	switch key {
	case "slow": <-ctx.Done(); return ctx.Err()
	case "full": return fmt.Errorf("full: %w", ErrNoEffect)
	case "follower": return ErrNotLeader
	case "panic": panic("bug")
	}
	fmt.Println("write", c.node, value)
	return nil
}

func (c *Conn) compareAndSet(ctx context.Context, key, expect, value string) (bool, error) {
	if key == "lost" { return false, errors.New("lost") }
	return expect == "", nil
}
`

func TestTheClientProgramSpeaksTheProtocol(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	dir := rpcModule(t)
	create(t, filepath.Join(dir, "system.yaml"), Sources{})
	create(t, filepath.Join(dir, "scripted.yaml"), Sources{Program: filepath.Join(dir, "scripted")})
	require.NoError(t, os.WriteFile(filepath.Join(dir, "scripted", clientFile), []byte(scriptedClient), 0o644))

	bin := t.TempDir()
	for _, args := range [][]string{{"vet", "./" + ClientFolder}, {"build", "-o", bin, "./" + ClientFolder, "./scripted"}} {
		out, err := exec.CommandContext(t.Context(), "go", append([]string{"-C", dir}, args...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}

	// run asks a program questions of the form "NODE F KEY [FIELDS]".
	run := func(program string, questions ...string) (stdout, stderr string, err error) {
		var in, out, log bytes.Buffer
		for i, question := range questions {
			words := append(strings.Fields(question), "")
			fmt.Fprintf(&in, ` {"id":%d,"node":%q,"ports":{"client":"%[2]s:1"},"object":"register","f":%q,"key":%q%s}`+"\n",
				i+1, words[0], words[1], words[2], words[3])
		}
		cmd := exec.CommandContext(t.Context(), filepath.Join(bin, program))
		cmd.Env = []string{"SENKEI_NODE=n1", "SENKEI_CLIENT=7", `SENKEI_NODES=[
			{"name":"b1","role":"boss","ports":{"admin":"b1:2"}},
			{"name":"n1","role":"n","ports":{"client":"n1:1"}}, {"name":"n2","role":"n","ports":{"client":"n2:1"}}]`}
		cmd.Stdin, cmd.Stdout, cmd.Stderr = &in, &out, &log
		err = cmd.Run()
		return out.String(), log.String(), err
	}

	stdout, stderr, err := run("scripted",
		"n1 read absent", "n1 read 5", `n1 read "five"`, "n1 read five", "n1 read null", "n1 read bytes",
		`n1 write k ,"value":"a\n"`, `n1 write slow ,"timeout_ms":1`, "n1 write full",
		"n1 write follower", "down write k", `n2 write k ,"value":5`, "down write k",
		`n1 cas k ,"expect":null`, `n1 cas k ,"expect":4`, "n1 cas lost")
	require.NoError(t, err, stderr)
	golden.Equal(t, "protocol", stdout+"\n"+stderr)

	// None of these gets an answer.
	for _, c := range []struct{ program, question, says string }{
		{"scripted", "n1 write panic", "panic: bug"},
		{"scripted", "n1 delete k", `asks it for "delete"`},
		{ClientFolder, "n1 read k", "connect in client.go is not filled in"},
	} {
		stdout, stderr, err := run(c.program, c.question)
		require.Error(t, err)
		require.Empty(t, stdout)
		require.Contains(t, stderr, c.says)
	}
}
