//go:build linux && !portable

package faultfs

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func describeLosses(d *Disk, p program) string {
	var all []string
	for _, loss := range d.Losses() {
		all = append(all, strings.ReplaceAll(loss.String(), filepath.Base(p.dir)+"/", ""))
	}
	return strings.Join(all, "; ")
}

func TestPowerCutSaysWhatItTook(t *testing.T) {
	d := newDirectDisk(t)
	for want, c := range map[string]cutCase{
		"4 bytes of `f`, not yet synced":                                    cutCases["two appends"],
		"4 KiB of `f`, not yet synced":                                      cutCases["a hole"],
		"the resizing of `f` from 2 bytes to 0 bytes, not yet synced":       cutCases["truncation"],
		"the new version of `f` (1 byte), which it never synced":            cutCases["an unsynced replacement"],
		"the removal of `f`; the empty file `g`, which it never synced":     cutCases["unrelated names"],
		"the rename of `f` to `g`, whose directory it had not synced since": cutCases["a rename, an overwrite and fdatasync"],
		"2 bytes of `f`, which it never synced": {calls: func(p program) {
			p.create("new", "bb")
			p.must(p.rename("new", "f", 0))
			p.sync(".")
		}},
		"the whole of `wal` (1 byte), which it never synced; the blank file `spare` (1 MiB of zeros), which it never synced": {
			calls: func(p program) {
				p.create("spare", "")
				p.write("spare", 1<<20-1, "\x00")
				p.create("wal", "a")
			},
		},
		"": {synced: "same", calls: func(p program) {
			p.write("f", 0, "same")
			p.create("temporary", "b")
			p.must(p.remove("temporary"))
		}},
	} {
		p := newProgram(t, d)
		c.run(p)
		require.NoError(t, d.Mark())
		require.NoError(t, d.CutPower(nil))
		require.Equal(t, want, describeLosses(d, p))
	}
}

func TestDamageToAFileIgnoresOtherFiles(t *testing.T) {
	left := func(seed uint64, logs bool) string {
		d := newDirectDisk(t)
		p := newProgram(t, d)
		p.dir = d.Data()
		p.save("wal", "a")
		if logs {
			p.create("log", "line")
		}
		p.write("wal", 1, strings.Repeat("b", 20_000))
		require.NoError(t, d.CutPower(rand.New(rand.NewPCG(seed, 0))))
		text, err := os.ReadFile(p.on("wal"))
		require.NoError(t, err)
		var lost int64
		for _, loss := range d.Losses() {
			if loss.Path == "wal" {
				lost = loss.Bytes
			}
		}
		require.EqualValues(t, 20_000-strings.Count(string(text), "b"), lost)
		return string(text)
	}
	for seed := range uint64(20) {
		require.Equal(t, left(seed, false), left(seed, true))
	}
}
