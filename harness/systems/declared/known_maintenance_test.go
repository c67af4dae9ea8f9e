package declared

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/local"
	"senkei/harness/systems/declared/description"
	"senkei/history"
	"senkei/internal/dev/testlevel"
)

func TestAnInterruptedRequestOfAKnownStoreDisablesNoLaterOne(t *testing.T) {
	testlevel.Slow(t, testlevel.Store)
	for _, known := range description.Known() {
		if len(known.Maintenance) == 0 {
			continue
		}
		t.Run(known.System.String(), func(t *testing.T) {
			d, err := description.ReadKnown(known.System.String(), nil) // a copy, because the test shortens its requests
			require.NoError(t, err)
			maintainer := startForMaintenance(t, d)

			for i := range d.Maintenance {
				if d.Maintenance[i].Value.List != nil { // it is never sent by itself, and each retry follows the list
					continue
				}
				t.Run(d.Maintenance[i].Name.String(), func(t *testing.T) { interruptAtEachStep(t, maintainer, &d.Maintenance[i]) })
			}
		})
	}
}

// startForMaintenance starts three local nodes of d, or skips the test if the store is not installed.
func startForMaintenance(t *testing.T, d *Description) cluster.Maintainer {
	if _, err := exec.LookPath(d.Processes[0].Value.Binary.String()); err != nil {
		t.Skip(err)
	}
	runtime := local.New(local.Options{Dir: t.TempDir(), Run: "maintenance"})
	c, err := runtime.Start(t.Context(), New(d, Options{Processes: true}), history.OnRegister, cluster.NodeNames(3))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })

	maintainer, err := cluster.As[cluster.Maintainer](c)
	require.NoError(t, err)
	return maintainer
}

// interruptAtEachStep sends only the first steps of a request, and then of its undo. After each such attempt, the whole
// request must work.
func interruptAtEachStep(t *testing.T, maintainer cluster.Maintainer, m *description.Entry[description.Maintenance]) {
	// send sends the first n steps of p, which is the request or its undo. It retries, because a store may refuse for a
	// while: etcd gives the same ID to members that are added within one second.
	send := func(p *description.Procedure, n int) {
		if p == nil {
			return
		}
		whole := *p
		defer func() { *p = whole }()
		*p = description.Procedure{ProcedureStep: description.ProcedureStep{On: whole.On}, Steps: whole.Requests()[:n]}

		request := cluster.MaintenanceRequest{Name: m.Name.String(), Target: "n2", Undo: p == m.Value.Undo}
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			assert.NoError(c, maintainer.Maintain(t.Context(), request))
		}, time.Minute, 100*time.Millisecond, "%d steps of %+v", n, request)
	}
	request, undo := &m.Value.Procedure, m.Value.Undo
	sendAll := func(procedures ...*description.Procedure) {
		for _, p := range procedures {
			send(p, len(p.Requests()))
		}
	}

	for n := 1; n <= len(request.Requests()); n++ {
		send(request, n)
		sendAll(undo, request, undo)
	}
	for n := 1; n < len(undo.Requests()); n++ {
		sendAll(request)
		send(undo, n)
		sendAll(undo, request, undo)
	}
}
