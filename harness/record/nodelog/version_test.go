package nodelog

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersionIn(t *testing.T) {
	for _, c := range []struct{ name, line, version string }{
		{"etcd", `{"level":"info","msg":"starting an etcd server","etcd-version":"3.6.1","git-sha":"a1b2","go-version":"go1.23.10"}`, "3.6.1"},
		{"redis", `12:C 24 Dec 2026 13:00:00.000 # Redis version=7.0.15, bits=64, commit=00000000, modified=0, pid=12, just started`, "7.0.15"},
		{"mariadb", `2026-12-24 13:00:00 0 [Note] Starting MariaDB 10.11.6-MariaDB-0+deb12u1 source revision  as process 7`, "10.11.6-MariaDB-0+deb12u1"},
		{"mariadb", `2026-12-24 13:00:00 0 [Note] /usr/sbin/mariadbd (server 10.11.6-MariaDB) starting as process 7`, "10.11.6-MariaDB"},
		{"postgresql", `2026-12-24 13:00:00 UTC [7] LOG:  starting PostgreSQL 15.10 (Debian 15.10-0+deb12u1) on x86_64-pc-linux-gnu`, "15.10"},
		{"nats", `[7] 2026/12/24 13:00:00.000000 [INF]   Version:  2.12.0`, "2.12.0"},
		{"etcd", `{"msg":"updated cluster version","cluster-version":"3.6"}`, ""},
		{"own", `listening with TLS 1.3 on port 80`, ""},
	} {
		require.Equal(t, c.version, versionIn(c.line, compileVersionPatterns(c.name)), c.line)
	}
}
