package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestANodeIsToldOnlyThePortsThatItsTemplatesName(t *testing.T) {
	d := read(t, declaredtest.OneMachine+`ports: {client: peer+1, peer: 7000, http: 80, metrics: 9090}
processes: {server: {package: ., args: ['{{.Addr "peer" .ID}}', '{{.Port "http"}}', '9090']}}`)
	own := cluster.Ports{"client": "10.0.0.2:7001", "peer": "10.0.0.2:7000", "http": "10.0.0.2:80", "metrics": "10.0.0.2:9090"}
	e := cluster.Endpoint{ID: "n1", Nodes: []history.NodeID{"n1"}, Listen: own, Peers: map[history.NodeID]cluster.Ports{"n1": own}}

	for port, isTold := range map[string]bool{"client": true, "peer": true, "http": true, "metrics": false, "unknown": false} {
		require.Equal(t, isTold, d.TellsPort(e, port), port)
	}
}
