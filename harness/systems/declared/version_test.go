package declared

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
)

// etcdAt returns the known description of etcd, for a process of the given version.
func etcdAt(t *testing.T, version string, set map[string]string) *System {
	d, err := description.ReadKnown("etcd", set)
	require.NoError(t, err)
	return New(d, Options{Versions: map[string]string{"etcd": version}}).(leaderSystem).System
}

func TestEtcdGetsOneSpellingOfItsSettings(t *testing.T) {
	const (
		old     = "ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES=77 ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT=77"
		renamed = "ETCD_SNAPSHOT_CATCHUP_ENTRIES=77 ETCD_COMPACTION_BATCH_LIMIT=77"
	)
	for _, row := range []struct{ found, given, spelling, want string }{
		{found: "3.4.23", want: old},
		{found: "v3.6.6", want: old},
		{found: "v3.7.0-alpha.0", want: renamed},
		{found: "3.10.1", want: renamed},
		{found: "latest", want: old},
		{found: "", given: "3.7", want: renamed},
		{found: "3.7.5", given: "3.5.20", want: old},
		{found: "3.7.5", spelling: "3.5", want: old},
		{found: "3.6.6", spelling: "3.7", want: renamed},
	} {
		set := map[string]string{"catchup_entries": "77", "compaction_batch": "77", "version": row.given, "spelling": row.spelling}
		var got []string
		for _, pair := range etcdAt(t, row.found, set).Launch(cluster.Endpoint{}).Processes[0].Env {
			if strings.HasSuffix(pair, "=77") {
				got = append(got, pair)
			}
		}
		require.Equal(t, row.want, strings.Join(got, " "), "%+v", row)
	}
}

func TestASettingThatTheVersionLacksGetsAWarning(t *testing.T) {
	for _, row := range []struct{ version, name, value, want string }{
		{"v3.5.13", "catchup_entries", "1",
			"etcd 3.5.13 does not support the setting catchup_entries, which needs version 3.5.14 or later."},
		{"3.5.14", "catchup_entries", "1", ""},
		{"3.5", "catchup_entries", "1", ""},
		{"3.5.13", "catchup_entries", "", ""},
		{"3.5.13", "snapshot_count", "5", ""},
		{"3.7.5", "spelling", "3.5", "etcd 3.7.5 does not support the setting spelling=3.5, which needs a version before 3.7."},
		{"3.5.20", "spelling", "3.7", "etcd 3.5.20 does not support the setting spelling=3.7, which needs version 3.6 or later."},
		{"3.6.6", "spelling", "3.5", ""},
		{"3.6.6", "spelling", "3.7", ""},
		{"", "snapshot_count", "5", ""},
		{"", "catchup_entries", "1", "etcd may have ignored the setting catchup_entries, which needs version 3.5.14 or later. " +
			"Senkei cannot tell its version: name it with --set version=VERSION."},
	} {
		sys := etcdAt(t, row.version, map[string]string{row.name: row.value})
		require.Equal(t, row.want, strings.Join(sys.VersionWarnings(), "\n"), "%+v", row)

		isLacking := row.want != "" && row.version != ""
		require.Equal(t, isLacking, sys.d.Lacks(row.name, row.value, sys.o.Versions), "%+v", row)
	}
}

func TestAValueWithItsOwnLimitGetsOneWarning(t *testing.T) {
	d := read(t, "like: etcd\nvars: {a: 9}\nprocesses: {kv: {binary: sh, version: {since: {a: 1}, before: {a=9: 2}}}}")
	sys := New(d, Options{Versions: map[string]string{"kv": "2.0"}}).(leaderSystem)
	want := "kv 2.0 does not support the setting a=9, which needs version 1 or later and a version before 2."
	require.Equal(t, []string{want}, sys.VersionWarnings())
}

func TestABorrowedProcessKeepsItsVersionAndItsVariables(t *testing.T) {
	d := read(t, "like: etcd\nroles: {store: {like: etcd, vars: {catchup_entries: 1}}}")
	sys := New(d, Options{Versions: map[string]string{"etcd": "3.4.23"}}).(leaderSystem)
	require.Equal(t, map[string][]string{"etcd": {"--version"}}, d.VersionArgs())
	require.Len(t, sys.VersionWarnings(), 1)

	require.Empty(t, read(t, "like: etcd\nprocesses: {mine: {binary: sh}}").VersionArgs())
}

func TestAUsersVariableMayHaveTheNameOfOneThatEtcdGotLater(t *testing.T) {
	for _, name := range []string{"version", "level", "progress_interval"} {
		text := "like: etcd\nvars: {" + name + ": mine}\n"
		d := read(t, text+"about: '{{.Vars."+name+"}}'")
		require.Equal(t, "mine", d.About.String())

		s := New(d, Options{}).(leaderSystem).System
		require.Equal(t, etcdAt(t, "", nil).Launch(cluster.Endpoint{}), s.Launch(cluster.Endpoint{}))
		require.Empty(t, s.VersionWarnings())

		// A variable that the file does not use was probably meant for etcd.
		require.Len(t, New(read(t, text), Options{}).(leaderSystem).VersionWarnings(), 1)
	}
}

func TestAValueThatEtcdUnderstandsReachesIt(t *testing.T) {
	d := read(t, "like: etcd\nvars: {level: debug, version: '3.7', progress_interval: 1s}\nabout: '{{.Vars.level}}'")
	process := New(d, Options{}).Launch(cluster.Endpoint{}).Processes[0]
	require.Contains(t, process.Args, "--log-level=debug")
	require.Contains(t, process.Env, "ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL=1s")
}
