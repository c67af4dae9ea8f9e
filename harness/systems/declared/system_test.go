package declared

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func read(t *testing.T, text string) *Description {
	d, err := description.Read([]byte(text), "tiny.yaml", "/folder", nil)
	require.NoError(t, err)
	return d
}

func TestADescriptionSaysHowEachNodeIsStarted(t *testing.T) {
	sys := New(read(t, declaredtest.TinyDescription), Options{})
	require.Equal(t, "tiny", sys.Name())
	require.Equal(t, []cluster.Port{{Name: "client"}, {Name: "peer", Number: 2380}}, sys.Ports())
	require.Equal(t, []history.Func{history.Read, history.Write, history.CAS}, sys.Functions(history.OnRegister))
	require.Empty(t, sys.Functions(history.OnQueue))
	_, err := cluster.SystemAs[cluster.LeaderView](sys)
	require.Error(t, err, "nothing says who leads")

	l := sys.Launch(cluster.Endpoint{
		ID: "a", Nodes: []history.NodeID{"a", "b", "c"}, DataDir: "/d",
		Listen: cluster.Ports{"client": "127.0.0.1:1", "peer": "127.0.0.1:2"},
		Peers: map[history.NodeID]cluster.Ports{
			"a": {"client": "x:1", "peer": "x:2"}, "b": {"client": "x:3", "peer": "x:4"},
			"c": {"client": "x:5", "peer": "x:6"},
		},
	})
	require.NoError(t, l.Validate())
	require.Equal(t, []cluster.Process{{
		Name: "server", Binary: "/bin/true", Args: []string{"--listen=127.0.0.1:1", "--peers=x:4 x:6 "},
		Env: []string{"NAME=a"}, Folder: "/folder",
	}}, l.Processes)
	require.Equal(t, map[string]string{"tiny.conf": "port 1\n"}, l.Files)
	require.NoError(t, sys.Launch(cluster.Endpoint{}).Validate(), "the empty endpoint will do")
}

func TestDirectAddress(t *testing.T) {
	d := read(t, strings.Replace(declaredtest.TinyDescription, `--listen={{.Listen \"client\"}}`,
		`--sst={{.Direct \"peer\"}}{{range .Others}},{{$.Direct \"peer\" .}}{{end}}`, 1))
	peers := map[history.NodeID]cluster.Ports{
		"a": {"client": "10.0.0.2:1", "peer": "10.0.0.2:2380"},
		"b": {"client": "10.0.0.3:1", "peer": "10.0.0.3:2380"},
	}
	for want, direct := range map[string]map[history.NodeID]cluster.Ports{
		// Containers have their own addresses.
		"10.0.0.2:2380,10.0.0.3:2380": nil,
		// Local processes are behind proxies.
		"127.0.0.1:2381,127.0.0.1:2382": {"a": {"peer": "127.0.0.1:2381"}, "b": {"peer": "127.0.0.1:2382"}},
	} {
		l := New(d, Options{}).Launch(cluster.Endpoint{
			ID:     "a",
			Nodes:  []history.NodeID{"a", "b"},
			Listen: peers["a"],
			Peers:  peers,
			Direct: direct,
		})
		require.Equal(t, "--sst="+want, l.Processes[0].Args[0])
	}
}

func TestBinaryOptionOverridesImage(t *testing.T) {
	d := read(t, strings.Replace(declaredtest.TinyDescription, "binary: /bin/true",
		"image: tiny:1\n    binary: bin/tiny\n    image-args: [tinyd]", 1))
	first := func(o Options) cluster.Process { return New(d, o).Launch(cluster.Endpoint{}).Processes[0] }
	require.Equal(t, "tiny:1", first(Options{}).Image)
	require.Equal(t, "tinyd", first(Options{}).Args[0])
	require.Equal(t, "/folder/bin/tiny", first(Options{Processes: true}).Binary)
	require.Equal(t, "/b", first(Options{Binaries: map[string]string{"server": "/b"}}).Binary)
	require.NotContains(t, first(Options{Processes: true}).Args, "tinyd")
}

// readInTempDir is like read, for a description that has a folder of its own.
func readInTempDir(t *testing.T, text string) *Description {
	d, err := description.Read([]byte(text), "tiny.yaml", t.TempDir(), nil)
	require.NoError(t, err)
	return d
}
