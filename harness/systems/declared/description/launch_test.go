package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestLaunchReportsATemplateThatFails(t *testing.T) {
	d := read(t, strings.Replace(declaredtest.TinyDescription, `"{{.ID}}"`, `'{{.Addr "peer" "n3"}}'`, 1))
	e := d.sampleEndpoint()
	e.Nodes = e.Nodes[:2]
	delete(e.Peers, "n3")
	err := d.Launch(e, LaunchOptions{}).Validate()
	require.ErrorContains(t, err, "the description of tiny:9:")
	require.ErrorContains(t, err, `unknown node "n3"`)
}
