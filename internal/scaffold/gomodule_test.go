package scaffold

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/description"
	"senkei/internal/dev/golden"
)

func writeTree(t *testing.T, files map[string]string) string {
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, tree))
	return dir
}

// imports lets a test's Go file use any of the libraries that a draft knows. Unused imports do no harm.
const imports = `
import (
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/spf13/viper"
	"github.com/urfave/cli/v2"
)
`

// mainFile returns a main package with the given body of its function main, and further declarations.
func mainFile(body string, declarations ...string) string {
	return "package main\n" + imports + strings.Join(declarations, "\n") + "\nfunc main() {\n" + body + "\n}\n"
}

const listens = `net.Listen("tcp", address);`

// draftIn returns the draft for the module around folder, which must be valid and fit for simulation.
func draftIn(t *testing.T, folder string) string {
	var text bytes.Buffer
	require.NoError(t, Write(&text, Input{File: "system.yaml", Name: "kv", Go: FindServer(folder)}))
	d, err := description.Read(text.Bytes(), "system.yaml", folder, nil)
	require.NoError(t, err, text.String())
	require.NoError(t, d.CheckVirtual())
	return text.String()
}

func TestDraftStartsTheServerOfAModule(t *testing.T) {
	dir := writeTree(t, map[string]string{
		"go.mod":            "module kv\n",
		"kv.go":             "package kv\n",
		"gen.go":            "//go:build ignore\n\n" + mainFile(""),
		"cmd/kvctl/main.go": mainFile(`flag.String("addr", "", "")`),
		"cmd/proxy/main.go": mainFile(listens),
		"cmd/kvd/main.go": mainFile(`flag.Int("id", 1, "")
			flags.StringVar(&c.HTTP, "http-addr", defaultAddr, "")
			flags.IntVarP(&c.Raft, "raft_port", "r", 7000, "")
			flag.String("peers", "http://localhost:7000", "all nodes")
			flag.Int("snapshot-every", 1000, "entries between\ntwo snapshots")
			slog.String("data", dir)
			mux.HandleFunc("GET /members/{id}", member)
			mux.HandleFunc("GET /v1/{key...}", get)`),
		"e2e/main_test.go": mainFile(""),
		"testdata/main.go": mainFile(listens),
	})
	golden.Equal(t, "go-module", draftIn(t, dir))
	require.Contains(t, draftIn(t, filepath.Join(dir, "e2e")), `package: "../cmd/kvd"`)
}

func TestTheServerIsChosenAmongMainPackages(t *testing.T) {
	const cluster = `flag.Int("id", 0, ""); flag.String("peers", "", ""); flag.String("addr", "", "");`
	for name, c := range map[string]struct {
		files         map[string]string
		want, problem string
	}{
		"a client has more flags": {
			files: map[string]string{"client/main.go": mainFile(cluster), "kv/main.go": mainFile(listens)},
			want:  "./kv",
		},
		"a benchmark listens too": {
			files: map[string]string{"bench/main.go": mainFile(cluster + listens), "kv/main.go": mainFile(listens)},
			want:  "./kv",
		},
		"a tool has a subcommand that serves": {
			files: map[string]string{"kvcli/main.go": mainFile(`serve := &cobra.Command{Use: "serve"}
				serve.Flags().Int("port", 0, ""); root.AddCommand(serve)`)},
			want: "./kvcli",
		},
		"the server is a module of its own": {
			files: map[string]string{
				"kv.go":       "package kv\n" + imports + "func Serve() {" + listens + "}",
				"app/go.mod":  "module app\nreplace example.org/kv => ../\n",
				"app/main.go": "package main\nimport \"example.org/kv\"\nfunc main() { kv.Serve() }",
			},
			want: "./app",
		},
		"a library": {
			files:   map[string]string{"kv.go": "package kv\n", "kvctl/main.go": mainFile(cluster)},
			problem: "No main package",
		},
		"a course's labs": {
			files: map[string]string{
				"kvraft/server.go":      "package kvraft\n",
				"main/mrcoordinator.go": mainFile(`net.Listen("unix", socket)`),
				"main/mrworker.go":      mainFile(""),
				"mrapps/wc.go":          "package main\nfunc Map() {}",
			},
			problem: "No main package",
		},
		"two programs in one folder": {
			files:   map[string]string{"app/server.go": mainFile(listens), "app/client.go": mainFile("")},
			problem: "./app has 2 main functions",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.files["go.mod"] = "module kv\n"
			dir := writeTree(t, c.files)
			found := FindServer(dir)
			if c.problem != "" {
				require.Nil(t, found.Server)
				require.Contains(t, found.Problem, c.problem)
			} else {
				require.NotNil(t, found.Server, found.Problem)
				require.Equal(t, c.want, found.Server.Package)
			}
			require.Contains(t, draftIn(t, dir), found.Problem)
		})
	}
}

func TestAProgramWithoutAVisibleListenerIsAnAlternative(t *testing.T) {
	draft := draftIn(t, writeTree(t, map[string]string{
		"go.mod": "module kv\n", "console/main.go": mainFile(listens), "kv/main.go": mainFile("framework.Run()"),
	}))
	require.Contains(t, draft, `package: "./console"  # EDIT`)
	require.Contains(t, draft, `# package: "./kv"`)
}

func TestOnlyAServerWithoutADiskIsDraftedAsCrashStop(t *testing.T) {
	for declarations, isDiskless := range map[string]bool{
		`func load() { os.ReadFile(path) }`:                      true,
		`func (*FSM) CalledByALibrary() { os.Create(path) }`:     false,
		`import "go.etcd.io/bbolt"`:                              false,
		`var dir = flag.String("data-dir", "", "for a library")`: false,
	} {
		draft := draftIn(t, writeTree(t, map[string]string{"go.mod": "module kv\n", "main.go": mainFile(listens, declarations)}))
		require.Equal(t, isDiskless, strings.Contains(draft, "crash: crash-stop}"), declarations)
	}
}

func TestAServerOnUDPHasNoCheckOnTCP(t *testing.T) {
	const udp = `net.ListenUDP("udp", address);`
	for main, hasCheck := range map[string]bool{udp: false, udp + listens: true} {
		draft := draftIn(t, writeTree(t, map[string]string{"go.mod": "module kv\n", "main.go": mainFile(main)}))
		require.Equal(t, hasCheck, strings.Contains(draft, "tcp: client"), main)
	}
}

func TestAnyProgramGivesAValidDraft(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	for range 100 {
		body := listens
		for range random.IntN(16) {
			name := pick("id", "listen", "port", "http", "metrics-addr", "raft", "raft-adv", "peers", "http-peers", "data",
				"join", "bootstrap", "host", "", "a: #{{", "/kv/", "/{{/{key}")
			text := pick("", "a=b", "7001,7002", "http://", "1=a:80;2=b:80", "a: #{{'\n", "/tmp/a.db", "{{:80", ":80")
			body += fmt.Sprintf(pick(
				"x.String(%q, %[2]q, %[2]q)\n", "x.Int(%q, 1, %q)\n", "x.Bool(%q, true, %q)\n", "x.HandleFunc(%q, %q)\n",
				"os.Getenv(%q + %q)\n", "if os.Args[1] == %q || os.Args[1] == %q {}\n", "{ peers := os.Args[3:] } // %q %q\n",
			), name, text)
		}
		draftIn(t, writeTree(t, map[string]string{"go.mod": "module kv\n", pick("", "a #b/") + "main.go": mainFile(body)}))
	}
}

func TestACoordinatorBecomesARole(t *testing.T) {
	files := map[string]string{
		"go.mod": "module kv\n",
		"cmd/node/main.go": mainFile(listens + `flag.String("addr", ":7001", "")
			flag.String("p", "", "Public address, reachable by the others"); flag.String("c", ":7000", "Coordinator address")`),
		"cmd/coordinator/main.go": mainFile(listens + `flag.String("addr", ":7000", ""); flag.String("nodes", "a:80,b:80", "")`),
	}
	golden.Equal(t, "coordinator", draftIn(t, writeTree(t, files)))

	files["cmd/node/main.go"] = mainFile(listens + `flag.String("addr", ":7001", ""); flag.Bool("coordinator", false, "")`)
	require.NotContains(t, draftIn(t, writeTree(t, files)), "roles:")
}
