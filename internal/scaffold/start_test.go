package scaffold

import (
	"fmt"
	"strings"
	"testing"

	"senkei/internal/dev/golden"
)

// servers holds programs that take their settings in the usual ways.
var servers = []struct {
	name, main   string
	declarations string
	files        map[string]string
}{
	{
		name: "an ID that indexes the list, and no flag to listen on",
		main: `id, cluster := flag.Int("id", 0, ""), flag.String("cluster", "", "")
			flag.String("data", "", "")
			flag.Parse()
			serve(strings.Split(*cluster, ","), *id)`,
		declarations: `func serve(addrs []string, me int) { net.Listen("tcp", addrs[me]) }`,
	},
	{
		name: "an ID from 1, and a second port in the list",
		main: `id := flag.Int("id", 0, ""); cluster := flag.String("cluster", "", "")
			port := flag.String("port", "", "")
			net.Listen("tcp", strings.Split(*cluster, ",")[*id-1])
			http.ListenAndServe(":"+*port, nil)`,
	},
	{
		name: "a format that only the code shows",
		main: `id := flag.String("id", "", ""); members := flag.String("members", "", "")
			flag.String("listen", "", "")
			for _, member := range strings.Split(*members, ";") {
				parts := strings.SplitN(strings.TrimSpace(member), "@", 2)
				strconv.Atoi(parts[0])
			}`,
	},
	{
		name: "a format that the usage shows, without the node itself",
		main: `flag.Uint64("node-id", 0, "from 0"); flag.String("raft-addr", "", ""); flag.Int("client-port", 0, "")
			flag.String("peers", "", "the other nodes, as id=host:port,...")`,
	},
	{
		name: "a format that the README shows",
		main: `flag.String("id", "", ""); flag.String("addr", ":7001", ""); flag.String("peers", "", "")`,
		files: map[string]string{"README.md": "./kv -id a -peers b=http://localhost:7002,c=http://localhost:7003\n" +
			"./client -peers localhost:7001,localhost:7002,localhost:7003\n"},
	},
	{
		name: "a format that cannot be drafted",
		main: `flag.String("id", "", ""); flag.String("addr", "", ""); flag.String("nodes", "", "such as a/localhost:7001/8001/9001")`,
	},
	{
		name: "names that mean something else",
		main: `flag.String("storage", "memory", "the engine"); flag.String("cluster", "cluster.json", "")
			flag.Int("nodes", 3, ""); flag.Bool("http", false, ""); flag.String("master-addr", "", "")
			flag.String("config", "", ""); flag.Duration("timeout", 5, "")`,
	},
	{
		name: "a host beside a port, a file, and short names",
		main: `port := flag.Int("p", 7000, ""); flag.String("addr", "localhost", ""); flag.String("db", "kv.db", "")
			flag.String("name", "", ""); flag.Int("id", 1, ""); flag.String("metrics-addr", ":9090", "")`,
	},
	{
		name: "nodes that join, and a positional folder",
		main: `flag.StringVar(&a, "haddr", defaultAddr, ""); flag.StringVar(&b, "raddr", "", "")
			flag.String("join", "", ""); flag.Bool("bootstrap", false, "")
			raftDir := flag.Arg(0)`,
		declarations: `const defaultAddr = "localhost:" + "11000"`,
	},
	{
		name:         "flags of an imported package, which has a client's too",
		main:         `config.ForServer()`,
		declarations: `import "kv/config"`,
		files: map[string]string{"config/config.go": "package config\n" + imports + `
			var verbose = flag.Bool("verbose", false, "log more")
			func ForServer() { set := flag.NewFlagSet("kv", 0); set.String("listen", "", ""); set.Var(&list, "peers", "all") }
			func ForClient() { flag.String("id", "", "") }`},
	},
	{
		name: "flag sets as subcommands",
		main: `serve, get := flag.NewFlagSet("serve", 0), flag.NewFlagSet("get", 0)
			serve.String("listen", "", ""); get.String("addr", "", ""); get.String("key", "", "")
			switch os.Args[1] { case "serve": case "get": }`,
	},
	{
		name: "cobra",
		main: `root.PersistentFlags().String("data-dir", "", ""); root.AddCommand(newServer(), get)
			get.Flags().String("id", "", "")`,
		declarations: `var root, get = &cobra.Command{Use: "kv"}, &cobra.Command{Use: "get KEY"}
			func newServer() *cobra.Command {
				server := &cobra.Command{Use: "server"}
				server.AddCommand(newStart())
				return server
			}
			func newStart() *cobra.Command {
				cmd := &cobra.Command{Use: "start ID", Run: func(cmd *cobra.Command, args []string) { id := args[0] }}
				addFlags(cmd.Flags())
				return cmd
			}
			func addFlags(f *pflag.FlagSet) { f.IntP("port", "p", 0, ""); f.StringSlice("other-nodes", nil, "as a:80,b:80") }`,
	},
	{
		name: "urfave/cli",
		main: `app := &cli.App{Flags: []cli.Flag{&cli.BoolFlag{Name: "debug"}}, Commands: []*cli.Command{
				{Name: "put", Flags: []cli.Flag{&cli.StringFlag{Name: "addr"}}},
				{Name: "run", Flags: serverFlags, Action: func(c *cli.Context) error { _ = addrs[c.Int("id")] }},
			}}`,
		declarations: `var serverFlags = []cli.Flag{&cli.IntFlag{Name: "id"}, &cli.StringFlag{Name: "bind, b", Value: ":80"}}`,
	},
	{
		name: "environment variables, through a helper and by tags",
		main: `env("KV_ID", "1"); os.Getenv("KV_PEERS"); env("KV_PORT", "8080"); os.Getenv("HOME"); var c config`,
		declarations: `func env(name, fallback string) string { return os.Getenv(name) }
			type config struct { Dir string ` + "`env:\"KV_DATA_DIR,required\"`" + ` }`,
	},
	{
		name: "viper",
		main: `viper.AutomaticEnv(); viper.GetInt("server_port"); viper.GetString("NODE_ID")`,
	},
	{
		name: "positional arguments",
		main: `args := os.Args[1:]
			if len(args) < 3 { println(os.Args[0]) }
			switch args[0] { case "client": case "server": }
			me, _ := strconv.Atoi(args[1]); group := args[2]; peers := os.Args[4:]
			net.Listen("tcp", peers[me])`,
	},
	{
		name: "flags that the program parses itself",
		main: `for i, arg := range os.Args { if arg == "--http" || arg == "--dir" {} }; if text == "-id" {}`,
	},
	{name: "no settings"},
	{
		name: "ports that the code appends to localhost",
		main: `port := flag.Int("port", 0, ""); list := flag.String("peers", "", "the others")
			for _, p := range strings.Split(*list, ",") { n, _ := strconv.Atoi(p); peers = append(peers, n) }
			for _, p := range peers { net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", p)) }`,
		declarations: `var peers []int`,
	},
	{
		name: "ports that an example shows",
		main: `flag.Int("id", 0, ""); flag.Int("http-port", 0, ""); flag.Int("raft-port", 0, "")
			flag.String("cluster", "1=7001,2=7002,3=7003", "")`,
	},
	{
		name: "localhost in a message, and a port that is cut from an address",
		main: `id := flag.Int("id", 0, ""); list := flag.String("cluster", "", "")
			net.Listen("tcp", ":" + strings.Split(strings.Split(*list, ",")[*id], ":")[1])
			println(fmt.Sprintf("see http://localhost:%d", *id)); sizes := []int{1024, 4096}`,
	},
	{
		name: "addresses in the source, and a flag for clients",
		main: `id := flag.Int("id", 0, ""); port := flag.String("http-port", "", "")
			net.Listen("tcp", peers[*id]); http.ListenAndServe(":"+*port, nil)`,
		declarations: `var peers = map[int]string{0: "localhost:8001", 1: "localhost:8002", 2: "localhost:8003"}`,
	},
	{
		name: "ports that follow from the ID",
		main: `id := flag.Int("id", 1, ""); raftAddr := fmt.Sprintf("localhost:700%d", *id)
			httpAddr := ":" + strconv.Itoa(9000 + *id)`,
	},
	{
		name: "ports that a loop counts",
		main: `id, _ := strconv.Atoi(os.Args[1]); start := 8000
			for port := start; port < start+3; port++ { addrs = append(addrs, fmt.Sprintf("127.0.0.1:%d", port)) }
			net.Listen("tcp", addrs[id])`,
	},
	{
		name: "a base port, with a loop that counts the IDs from 0",
		main: `id := flag.Int("id", 0, ""); base := flag.Int("base-port", 7000, "")
			net.Listen("tcp", fmt.Sprintf("%s:%d", host, *base+*id*10))
			for i := 0; i < 3; i++ { net.Dial("tcp", fmt.Sprintf("localhost:%d", *base+i*10)) }`,
	},
	{
		name: "a clients' port that follows from the node's own entry",
		main: `id := flag.Int("id", 0, ""); list := flag.String("peers", "", ""); own := strings.Split(*list, ",")[*id]
			net.Listen("tcp", own)
			port, _ := strconv.Atoi(portOf(own)); port += 1
			net.Listen("tcp", ":"+strconv.Itoa(port))`,
	},
	{
		name: "a peers' port that follows from a flag, at localhost",
		main: `port := flag.Int("port", 0, ""); flag.String("peers", "", "the Raft addresses of the others")
			raftAddr := fmt.Sprintf("localhost:%d", *port+1)
			net.Listen("tcp", raftAddr); http.ListenAndServe(fmt.Sprintf(":%d", *port), nil)`,
	},
	{
		name: "a constant port",
		main: `flag.String("peers", "", "the others"); const address = ":8080"; net.Listen("tcp", address)`,
	},
	{
		name: "a flag that is read before it is parsed",
		main: `addr := *flag.String("addr", ":8080", ""); flag.Parse(); net.Listen("tcp", addr)`,
	},
	{
		name: "a constant port beside one that a library opens",
		main: `addr := flag.String("addr", ":8080", ""); go http.ListenAndServe(":6060", nil); router.Run(*addr)`,
	},
	{
		name: "a default port that a flag changes",
		main: `addr := ":8080"; flag.StringVar(&addr, "addr", addr, ""); net.Listen("tcp", addr)`,
	},
	{
		name: "two addresses in an entry, by the usage",
		main: `flag.String("id", "", ""); flag.String("raft-addr", "", "")
			flag.String("peers", "", "all nodes as id=http=raft, comma-separated")`,
	},
	{
		name:  "two ports in an entry, by the README",
		main:  `flag.Int("id", 0, ""); flag.String("cluster", "", "")`,
		files: map[string]string{"README.md": "./kv -cluster 0:localhost:7001:8001,1:localhost:7002:8002,2:localhost:7003:8003\n"},
	},
	{
		name: "two addresses in an entry, by the code",
		main: `flag.String("id", "", ""); list := flag.String("cluster", "", "")
			for _, entry := range strings.Split(*list, ";") {
				parts := strings.Split(entry, "@"); peerID, peerRaft, peerClient := parts[0], parts[1], parts[2]
			}`,
	},
	{
		name: "an ID, a host and a port, by the code",
		main: `flag.String("id", "", ""); list := flag.String("cluster", "", "")
			for _, entry := range strings.Split(*list, ",") {
				parts := strings.Split(entry, ":"); id, _ := strconv.Atoi(parts[0]); host, port := parts[1], parts[2]
			}`,
	},
	{
		name:  "a flag for each peer",
		main:  `flag.String("local", "", "the URL of this node"); flag.Var(&peers, "peer", "")`,
		files: map[string]string{"README.md": "./kv -local http://a:80 -peer http://b:80 \\\n  -peer http://c:80\n"},
	},
	{
		name: "required settings",
		main: `flag.String("addr", "", "(required)"); flag.String("zone", "", "where it runs (required)")
			cert := flag.String("cert", "", "required with -tls"); if usesTLS { if *cert == "" { os.Exit(2) } }
			cmd.Flags().String("group", "", ""); cmd.MarkFlagRequired("group")
			if region := flag.String("region", "", ""); *region == "" { os.Exit(2) }`,
	},
	{
		name: "an index from 0 into a list whose IDs must not be 0",
		main: `var me int; var list string
			for i, arg := range os.Args {
				if arg == "--node" { me, _ = strconv.Atoi(os.Args[i+1]) }
				switch arg { case "--cluster": list = os.Args[i+1] }
			}
			for _, entry := range strings.Split(list, ";") {
				if id, _ := strconv.Atoi(strings.Split(entry, ",")[0]); id == 0 { panic("zero") }
			}
			net.Listen("tcp", members[me])`,
	},
	{
		name: "an ID that must not be 0",
		main: `id := flag.Int("id", -1, ""); flag.String("cluster", "", ""); if *id <= 0 || *id > 9 { os.Exit(2) }`,
	},
	{
		name: "an ID that may be 0",
		main: `id := flag.Int("id", -1, ""); flag.String("cluster", "", "")
			if *id < 0 { os.Exit(2) }; if *id == 0 { lead() }; if *id == 0 && joins { panic("first") }`,
	},
	{
		name: "a configuration file that a flag names",
		main: `flag.Int("id", 0, ""); flag.String("c", "/etc/kv/cluster.json", "")`,
		files: map[string]string{"deploy/cluster.example.json": `[
  {"role": "client", "host": "localhost", "port": 4000},
  {"raft": "localhost:7001", "host": "localhost", "http_port": 8001, "timeout": 1500},
  {"raft": "localhost:7002", "host": "localhost", "http_port": 8002, "timeout": 2500},
  {"raft": "localhost:7003", "host": "localhost", "http_port": 8003, "timeout": 3500}
]`},
	},
	{
		name: "a configuration file for each node, at a fixed path",
		main: `os.ReadFile("state.json"); os.ReadFile("./conf/node.yml")`,
		files: map[string]string{
			"state.json": "{}", "examples/node0.yml": "addr: 127.0.0.1:7000\n",
			"examples/node1.yml": "addr: 127.0.0.1:7001\n", "examples/node2.yml": "addr: 127.0.0.1:7002\n",
		},
	},
	{
		name:  "a configuration file with other hosts",
		main:  `flag.String("config", "", "")`,
		files: map[string]string{"config.toml": "peers = [\"kv1:7001\", \"kv2:7002\"]\nsecret = \"\"\n"},
	},
}

func TestDraftTakesItsSettingsFromTheSource(t *testing.T) {
	var all strings.Builder
	for _, server := range servers {
		main := server.main
		if !strings.Contains(main+server.declarations, "Listen") {
			main += "\n" + listens
		}
		files := map[string]string{"go.mod": "module kv\n", "main.go": mainFile(main, server.declarations)}
		for name, text := range server.files {
			files[name] = text
		}

		_, nodes, _ := strings.Cut(draftIn(t, writeTree(t, files)), "nodes: 3\n")
		nodes, _, _ = strings.Cut(nodes, "\n\n")
		fmt.Fprintf(&all, "== %s\n", server.name)
		for line := range strings.Lines(nodes + "\n\n") {
			if !strings.Contains(line, "package:") && !strings.HasSuffix(line, "processes:\n") && line != "  server:\n" {
				all.WriteString(line)
			}
		}
	}
	golden.Equal(t, "settings", all.String())
}
