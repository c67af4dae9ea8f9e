package declared

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestVariablesWorkInEveryField(t *testing.T) {
	d := read(t, declaredtest.VariableDescription)
	require.Equal(t, "linearizable", d.Promise.Consistency.String())
	require.Equal(t, 2*time.Second, d.Times.Hold.Duration)

	d, err := description.Read([]byte(declaredtest.VariableDescription), "tiny.yaml", "/", map[string]string{"level": "weak", "port": "7"})
	require.NoError(t, err)
	require.Equal(t, "none", d.Promise.Consistency.String())
	sys := New(d, Options{})
	require.Equal(t, []cluster.Port{{Name: "client", Number: 7}}, sys.Ports())
	require.Equal(t, "level weak\n", sys.Launch(cluster.Endpoint{}).Files["conf"])
	r, err := d.Objects[0].Value[0].Value.Fill(description.NewRequestData(cluster.Node{ID: "n1"}, history.Input{Key: "k"}, nil, cluster.Endpoint{}))
	require.NoError(t, err)
	require.Equal(t, "PUT /k?level=weak", r.String())
}

func TestVariableValuesStayText(t *testing.T) {
	for _, value := range []string{"{{.ID}}", `"}} {{.Vars.level`, "a: [b\n# c", "null", "007", `\n$x`, ""} {
		d, err := description.Read([]byte(declaredtest.VariableDescription), "tiny.yaml", "/", map[string]string{"password": value})
		require.NoError(t, err, value)
		require.Equal(t, value, d.Clients.Password.String())
		require.Equal(t, []string{value, "n1=" + value + " n3=" + value + " ", ".Vars.level .Vars.level"},
			New(d, Options{}).Launch(cluster.Endpoint{}).Processes[0].Args)
	}
}

func TestKnownStoresTakeAnotherPort(t *testing.T) {
	for _, name := range []string{"etcd", "mariadb", "nats", "postgresql", "redis-cluster", "redis-sentinel"} {
		d, err := description.ReadKnown(name, map[string]string{"port": "4001"})
		require.NoError(t, err)
		require.Equal(t, 4001, New(d, Options{}).Ports()[0].Number, name)
	}
}
