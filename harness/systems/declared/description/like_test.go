package description

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOwnRegistersInheritNoPromiseAboutRevisions(t *testing.T) {
	require.Equal(t, "store-wide", read(t, "like: etcd").Promise.Revisions.text)
	own := "like: etcd\nobjects: {register: {write: {http: PUT /, answers: [{status: 200, is: ok}]}}}"
	require.Empty(t, read(t, own).Promise.Revisions.text)
}

func TestOtherProcessesOrMaintenanceInheritNoPromiseAboutCompaction(t *testing.T) {
	require.Equal(t, "on-request", read(t, "like: etcd").Promise.Compaction.text)
	for _, own := range []string{
		"processes: {etcd: {binary: etcd}}", "endpoints: [127.0.0.1:2379]", "maintenance: {trim: {http: POST /}}",
	} {
		require.Empty(t, read(t, "like: etcd\n"+own).Promise.Compaction.text, own)
	}
}
