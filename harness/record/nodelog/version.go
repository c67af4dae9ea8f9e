package nodelog

import (
	"regexp"
	"strings"

	"senkei/harness/record/rundir"
	"senkei/history"
)

// versionLines is the number of log lines searched. Stores log their version at startup.
const versionLines = 300

// Version returns the version of the store under test as one of its nodes logged it, or "" if none did.
func Version(dir rundir.Dir, nodes []history.NodeID, system string) string {
	family, _, _ := strings.Cut(system, "-") // "redis" for "redis-cluster"
	patterns := compileVersionPatterns(family)
	for _, n := range nodes {
		version, left := "", versionLines
		_ = eachLine(dir, n, func(line string) bool { // an unreadable log is skipped
			version, left = versionIn(line, patterns), left-1
			return version == "" && left > 0
		})
		if version != "" {
			return version
		}
	}
	return ""
}

// versionPatterns holds patterns for the version lines that stores log. NAME stands for the store's name.
//
//	"etcd-version":"3.6.1"
//	# Redis version=7.0.15, bits=64
//	mariadbd (server 10.11.6-MariaDB) starting as process 12
//	starting PostgreSQL 15.10 (Debian 15.10-0+deb12u1) on x86_64
//	[INF]   Version:  2.12.0
var versionPatterns = []string{
	`(?i)\bNAMEd?[ -](?:version["=: ]+)?(?:\(server )?v?(\d+\.\d+[\w.+~-]*)`,
	`\]\s+Version:\s+v?(\d+\.\d+[\w.+~-]*)`,
}

func compileVersionPatterns(name string) (all []*regexp.Regexp) {
	for _, pattern := range versionPatterns {
		all = append(all, regexp.MustCompile(strings.ReplaceAll(pattern, "NAME", regexp.QuoteMeta(name))))
	}
	return all
}

func versionIn(line string, patterns []*regexp.Regexp) string {
	for _, pattern := range patterns {
		if m := pattern.FindStringSubmatch(line); m != nil {
			return m[1]
		}
	}
	return ""
}
