package launch

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestARecordNamesAnotherMachine(t *testing.T) {
	x86, arm, largePages := Machine{"amd64", 4096}, Machine{"arm64", 4096}, Machine{"arm64", 16384}
	const (
		onX86        = `{"build": "b", "machine": {"arch": "amd64", "page_bytes": 4096}}`
		onArm        = `{"build": "b", "machine": {"arch": "arm64", "page_bytes": 4096}}`
		unnamed      = `{"build": "b"}`
		withoutBuild = `{}`
	)
	for _, c := range []struct {
		record  string
		present Machine
		want    string
	}{
		{onX86, x86, ""},
		{onArm, arm, ""},
		{onX86, arm, "the run was recorded on x86-64, and this machine is arm64"},
		{onArm, x86, "the run was recorded on arm64, and this machine is x86-64"},
		{onArm, largePages, "the run was recorded on arm64, and this machine is arm64 with pages of 16 KiB"},
		{unnamed, x86, ""},
		{unnamed, arm, "the run was recorded on x86-64, and this machine is arm64"},
		{withoutBuild, arm, ""},
	} {
		var r Record
		require.NoError(t, json.Unmarshal([]byte(c.record), &r))
		require.Equal(t, c.want, r.Difference(c.present), c.record)
	}
}
