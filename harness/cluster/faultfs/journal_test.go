//go:build linux && !portable

package faultfs

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/diskloss"
)

func TestACutIsUnorderedOnlyIfAJournalPreventsAllItsHarm(t *testing.T) {
	replace := func(p program, temporary string) {
		p.save(temporary, temporary)
		p.must(p.rename(temporary, "f", 0))
	}
	commit := func(p program) { p.save("other", "") }
	d := newDirectDisk(t)

	for name, c := range map[string]struct {
		calls func(p program)
		want  diskloss.Class
	}{
		"a committed rename": {func(p program) {
			replace(p, "new")
			commit(p)
		}, diskloss.Unordered},
		"a rename that only Senkei's own sync follows": {func(p program) { replace(p, "new") }, diskloss.Ordinary},
		"a committed rename, and a later one": {func(p program) {
			replace(p, "first")
			replace(p, "second")
		}, diskloss.Ordinary},
		"a committed rename, and unsynced data": {func(p program) {
			replace(p, "new")
			commit(p)
			p.write("other", 0, "a")
		}, diskloss.Ordinary},
		"a committed file with unsynced data": {func(p program) {
			p.create("g", "a")
			commit(p)
		}, diskloss.Ordinary},
		"a committed truncation, and a rewrite": {func(p program) {
			p.truncate("f", 0)
			p.write("f", 0, "b")
			commit(p)
		}, diskloss.Ordinary},
		"a committed spare file": {func(p program) {
			p.create("spare", "")
			p.truncate("spare", 1<<20)
			commit(p)
		}, diskloss.Minor},
	} {
		p := newProgram(t, d)
		cutCase{synced: "aaa", calls: c.calls}.run(p)
		require.NoError(t, d.Mark())
		require.NoError(t, d.CutPower(nil))
		require.Equal(t, c.want, diskloss.Classify([]diskloss.Cut{{Losses: d.Losses()}}), name)
	}
}

func TestAJournalChangesNoDamageThatIsInOrder(t *testing.T) {
	d := newDirectDisk(t)
	for seed := range uint64(40) {
		cut := func(cutPower func(*rand.Rand) error) string {
			p := newProgram(t, d)
			cutCases["a rename, and an append"].run(p)
			require.NoError(t, cutPower(rand.New(rand.NewPCG(seed, 0))))
			return p.state()
		}

		state := cut(d.CutPower)
		if !(diskloss.Cut{Losses: d.Losses()}).BreaksOrder() {
			require.Equal(t, state, cut(d.CutPowerInOrder))
		}
	}
}
