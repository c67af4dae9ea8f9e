package senkei

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// mayImport lists the Senkei packages that each package may import. The entry with the longest
// matching path prefix applies. "x/" stands for x and everything below it.
var mayImport = map[string][]string{
	"history/":                              {"history/instant", "history/internal/"},
	"history/internal/fields":               {},
	"history/internal/jsonscan":             {},
	"history/internal/jsonevent":            {"history/internal/jsonscan"},
	"history/instant":                       {},
	"history/historytest":                   {"history"},
	"history/edn":                           {"history", "history/edn/form", "history/internal/fields"},
	"history/edn/form":                      {"history"},
	"history/porcupinelog":                  {"history", "history/edn/form"},
	"history/table":                         {"history", "history/instant", "history/internal/fields"},
	"history/txn":                           {"history"},
	"history/txn/txntest":                   {"history", "history/txn"},
	"history/txn/files":                     {"history", "history/txn", "history/edn", "history/edn/form", "history/internal/fields"},
	"history/formats":                       {"history", "history/edn", "history/edn/form", "history/porcupinelog", "history/table", "history/txn", "history/txn/files"},
	"checker":                               {"history"},
	"checker/model":                         {"history"},
	"checker/porcupinemodel":                {"history"}, // no model or search of ours, so that it checks them independently
	"checker/models":                        {"history", "history/txn", "checker", "checker/model", "checker/isolation"},
	"checker/linearizable/":                 {"history", "checker", "checker/model", "checker/linearizable/", "checker/certificate", "checker/verify", "internal/check/violation"},
	"checker/specs":                         {"history", "checker", "checker/model", "checker/models", "checker/linearizable", "checker/certificate", "checker/verify"},
	"checker/consistency":                   {"history", "history/txn", "checker", "checker/isolation", "internal/check/violation"},
	"checker/isolation":                     {"history", "history/txn", "checker", "checker/certificate", "checker/verify/levels"},
	"checker/durability":                    {"history", "checker", "internal/check/violation", "internal/check/observed"},
	"checker/checkertest":                   {"history", "checker", "checker/model"},
	"checker/certificate":                   {"history", "history/txn"},
	"checker/verify":                        {"history", "checker/certificate", "checker/model"}, // no search code, so that it checks the search independently
	"checker/verify/levels":                 {"history/txn", "checker/certificate"},              // for the same reason
	"internal/check/violation":              {"history", "checker"},
	"internal/check/replicas":               {"history", "checker"},
	"internal/check/signature":              {"history", "checker", "internal/check/observed"},
	"internal/check/changes":                {"history", "checker", "checker/specs", "internal/check/violation"},
	"internal/check/secondopinion":          {"history", "checker/", "internal/check/changes"},
	"internal/check/observed":               {"history"},
	"internal/dev/defects/":                 {"history", "workloads", "harness/cluster", "internal/dev/defects"},
	"internal/check/converge":               {"history", "checker", "internal/check/violation", "internal/check/observed"},
	"internal/base/scenename":               {},
	"internal/base/textfmt":                 {},
	"internal/base/cmdline":                 {},
	"internal/base/diskspace":               {},
	"internal/base/output":                  {},
	"internal/check/blackbox":               {},
	"internal/check/modelreport":            {"internal/check/blackbox"},
	"internal/check/judge":                  {"history", "history/txn", "checker", "checker/durability", "checker/isolation", "checker/specs", "internal/check/violation"},
	"internal/check/pipeline":               {"history/", "checker/", "harness/report", "internal/check/judge", "internal/base/output", "internal/check/converge", "internal/check/changes"},
	"internal/base/usage":                   {"harness", "workloads"},
	"internal/batch/seeds":                  {"harness/simulation", "workloads"},
	"internal/base/child":                   {},
	"internal/run/userfaults":               {"history", "harness/cluster", "harness/cluster/live", "harness/cluster/owner"},
	"internal/base/yamlread":                {},
	"internal/base/redact":                  {},
	"internal/run/attached":                 {"history", "harness/cluster", "harness/cluster/live"},
	"internal/batch/tally":                  {"checker", "internal/base/junit"},
	"internal/batch/worker":                 {},
	"internal/run/binaries":                 {"harness", "harness/cluster/docker", "harness/cluster/owner", "internal/base/usage", "internal/run/systems", "node/bugs/", "harness/systems/declared"},
	"internal/run/systems":                  {"harness/cluster", "harness/systems/declared", "harness/systems/node", "history", "internal/compose/services", "internal/base/usage", "nemesis", "workloads"},
	"internal/run/runtimes":                 {"harness", "harness/cluster", "harness/cluster/docker", "harness/cluster/local", "harness/simulation", "internal/run/userfaults", "internal/run/attached", "internal/run/systems", "harness/cluster/live", "history", "internal/virtual/job", "internal/base/usage"},
	"internal/run/runsetup":                 {"harness/spelling", "checker/isolation", "harness", "harness/cluster", "harness/cluster/live", "harness/cluster/owner", "harness/systems/declared", "harness/systems/node", "history", "internal/virtual/launch", "internal/run/binaries", "internal/compose/composefile", "internal/run/runtimes", "internal/compose/services", "internal/run/systems", "internal/base/usage", "nemesis", "workloads"},
	"internal/run/proof":                    {"checker", "harness", "harness/cluster/live", "harness/simulation", "internal/batch/tally"},
	"internal/virtual/delve":                {"internal/base/usage"},
	"internal/run/recording":                {"harness", "harness/cluster", "internal/base/usage", "internal/run/binaries", "internal/run/runsetup", "internal/run/runtimes", "internal/run/systems", "internal/virtual/launch", "harness/schema", "nemesis"},
	"internal/run/reproducer":               {"checker", "harness", "harness/cluster/owner", "harness/reproduce", "internal/run/binaries", "internal/run/runsetup", "internal/run/runtimes", "internal/run/systems", "internal/base/usage", "workloads", "internal/run/recording", "harness/expect", "harness/simulation", "internal/batch/tally", "internal/run/proof", "internal/run/fingerprint"},
	"internal/run/prover":                   {"harness/cluster/live", "harness/proving", "harness/systems/declared", "history", "internal/run/binaries", "internal/run/runtimes", "internal/compose/services", "internal/run/systems", "nemesis"},
	"internal/run/hunt":                     {"internal/run/choices", "internal/batch/tally", "internal/batch/seeds", "internal/virtual/search", "checker", "harness", "harness/cluster", "history", "internal/base/usage", "internal/run/runsetup", "internal/run/runtimes", "internal/run/systems", "nemesis", "workloads"},
	"internal/virtual/job":                  {"harness", "harness/cluster", "harness/cluster/live", "nemesis", "history", "internal/virtual/trace"},
	"internal/virtual/driver":               {"harness", "harness/cluster", "harness/cluster/live", "history", "internal/base/usage", "internal/run/systems", "internal/virtual/job", "internal/virtual/world", "internal/base/gostack", "harness/systems/declared", "nemesis"},
	"internal/virtual/launch":               {"harness", "harness/cluster/owner", "harness/systems/declared", "internal/base/usage", "internal/run/binaries", "internal/run/systems", "internal/virtual/job", "internal/virtual/overlay", "nemesis", "node/bugs", "harness/simulation", "harness/cluster", "history", "internal/virtual/abi", "internal/virtual/trace", "internal/virtual/coverage"},
	"internal/virtual/search":               {"checker", "harness", "harness/cluster/live", "harness/cluster/owner", "internal/base/usage", "internal/run/recording", "internal/run/runsetup", "internal/run/systems", "internal/virtual/launch", "nemesis", "harness/simulation", "internal/batch/tally", "internal/batch/seeds", "internal/run/binaries", "internal/run/runtimes", "internal/run/proof", "history", "history/formats", "internal/virtual/trace", "internal/run/choices", "workloads", "internal/virtual/coverage"},
	"internal/run/choices":                  {"harness", "harness/systems/declared", "internal/run/runsetup"},
	"internal/run/cleanup":                  {"harness/cluster/docker", "harness/cluster/local", "harness/cluster/owner", "internal/run/userfaults"},
	"internal/batch/labrunner":              {"node/labs"},
	"internal/check/certcheck":              {"checker/certificate", "checker/specs", "checker/verify/levels", "history", "history/txn", "internal/check/pipeline", "internal/base/usage"},
	"internal/batch/sweep":                  {"internal/batch/tally", "internal/virtual/search", "harness", "harness/campaign", "harness/cluster/processes", "harness/cluster/sim", "harness/simulation/", "internal/run/binaries", "internal/batch/seeds", "internal/base/usage", "internal/batch/worker", "node/marks", "workloads"},
	"internal/batch/campaignrunner":         {"internal/batch/tally", "checker", "harness", "harness/campaign", "harness/cluster/processes", "harness/matrix", "harness/simulation", "internal/run/binaries", "internal/run/fingerprint", "internal/run/runtimes", "internal/batch/seeds", "internal/batch/sweep", "internal/run/systems", "internal/base/usage", "internal/batch/worker", "nemesis", "node/marks", "workloads"},
	"internal/batch/cataloguerunner":        {"harness/catalogue", "internal/run/binaries", "internal/base/usage", "internal/batch/worker", "node/bugs"},
	"internal/maelstrom":                    {"internal/maelstrom/", "checker/isolation", "internal/check/converge", "internal/check/judge", "internal/base/output", "history/", "checker", "workloads", "nemesis", "harness", "harness/report", "harness/cluster", "harness/cluster/live", "harness/cluster/local", "harness/cluster/owner", "harness/cluster/processes"},
	"internal/maelstrom/protocol":           {},
	"internal/maelstrom/service":            {"history", "internal/maelstrom/protocol"},
	"internal/maelstrom/network":            {"history", "harness/cluster", "internal/maelstrom/protocol", "internal/maelstrom/service"},
	"internal/maelstrom/workload":           {"history", "checker", "workloads", "harness/cluster", "internal/check/converge", "internal/maelstrom/protocol"},
	"internal/base/junit":                   {"history", "checker"},
	"workloads/":                            {"history/", "checker/", "workloads/", "internal/check/changes"},
	"harness/cluster":                       {"history/"},
	"harness/cluster/internal/errmark":      {},
	"harness/cluster/internal/loopback":     {},
	"harness/internal/duplex":               {},
	"harness/cluster/processes":             {},
	"harness/cluster/owner":                 {"internal/base/testscope", "harness/cluster/processes"},
	"harness/cluster/faultfs":               {"harness/cluster", "harness/cluster/owner"},
	"internal/base/diskloss":                {"history"},
	"internal/base/exchange":                {},
	"internal/base/userimage":               {},
	"harness/internal/requestlog":           {"history"},
	"internal/base/logline":                 {},
	"internal/base/nodedata":                {"history"},
	"harness/internal/timeline":             {},
	"internal/check/facts":                  {"internal/check/violation", "history", "checker"},
	"harness/cluster/vdso":                  {},
	"harness/cluster/live":                  {"history/", "harness/cluster", "harness/cluster/faultfs", "harness/cluster/owner", "harness/cluster/processes", "harness/cluster/vdso", "harness/cluster/internal/errmark"},
	"harness/cluster/local":                 {"harness/cluster/internal/loopback", "history/", "harness/cluster", "harness/cluster/live", "harness/cluster/owner", "harness/cluster/processes", "harness/cluster/internal/errmark"},
	"harness/cluster/docker":                {"harness/cluster/internal/loopback", "harness/internal/duplex", "internal/base/testscope", "", "history/", "internal/compose/services", "internal/base/output", "harness/internal/rundir", "harness/agent", "harness/cluster", "harness/cluster/live", "harness/cluster/owner", "harness/cluster/processes", "harness/cluster/internal/errmark"},
	"harness/cluster/clustertest/":          {"history/", "harness/cluster"},
	"harness/cluster/sim":                   {"harness/cluster/sim/internal/rulebook", "history/", "machine", "harness/cluster", "harness/cluster/sim/invariants", "harness/cluster/sim/rules", "harness/cluster/sim/steps", "harness/systems/reference", "node/limits", "node/marks", "node/raft", "node/kv", "node/replica", "node/storage", "node/storage/memory"},
	"harness/cluster/sim/steps":             {"harness/cluster/sim/internal/rulebook", "node/limits", "node/raft", "node/kv", "node/replica"},
	"harness/cluster/sim/internal/rulebook": {},
	"harness/cluster/sim/rules":             {"machine"},
	"harness/cluster/sim/invariants":        {"harness/cluster/sim/internal/rulebook", "node/limits", "node/raft", "node/kv", "node/kv/oracle", "node/replica"},
	"harness/proving":                       {"nemesis", "harness/cluster"},
	"harness/agent":                         {"harness/cluster", "harness/internal/duplex"},
	"harness/agent/command":                 {"harness/agent", "harness/cluster"},
	"harness/compose":                       {},
	"harness/matrix":                        {"internal/batch/tally", "checker", "history/", "harness", "harness/schema", "nemesis", "internal/base/junit"},
	"harness/campaign":                      {"internal/batch/tally", "history/", "harness", "harness/matrix", "harness/schema", "harness/cluster", "harness/simulation", "workloads"}, // the last three for deprecated.go
	"harness/campaign/record":               {"harness", "harness/cluster/sim", "harness/simulation/"},
	"harness/farm/":                         {"harness/campaign/"},
	"harness/catalogue/hunter":              {"harness/catalogue", "harness/cluster/processes"},
	"harness/campaign/kubernetes":           {"history/", "harness/campaign"},
	"harness/campaign/wall":                 {"history/", "harness/campaign", "harness/report", "node/marks"},
	"harness/systems/node":                  {"history/", "harness/cluster", "harness/systems/reference", "node/api", "node/kv", "node/raft"},
	"harness/systems/declared":              {"nemesis", "history/", "checker", "internal/check/changes", "checker/isolation", "checker/model", "checker/models", "harness/cluster", "harness/schema", "harness/spelling", "harness/systems/declared/internal/", "internal/base/grpc", "internal/base/redact"}, // the models define the expected answers
	"harness/systems/declared/internal/":    {},
	"internal/base/grpc":                    {},
	"harness/systems/reference":             {"history/", "harness/cluster", "node/kv"},
	"harness/schema":                        {},
	"harness/spelling":                      {},
	"internal/check/runcheck":               {"history", "checker", "nemesis", "harness/cluster"},
	"internal/run/fingerprint":              {"harness/campaign", "harness/cluster/docker", "harness/matrix", "harness/systems/declared", "internal/run/binaries", "internal/compose/composefile", "internal/compose/services", "internal/run/systems"},
	"internal/base/gocmd":                   {},
	"internal/dev/picturetest":              {"harness", "history", "history/formats"},
	"internal/dev/install":                  {"harness/play/page"},
	"internal/dev/democheck":                {"checker", "history", "internal/check/violation"},
	"internal/dev/overlaylint":              {"internal/virtual/overlay"},
	"internal/virtual/conformance":          {},
	"internal/dev/agreement":                {},
	"internal/dev/testrun":                  {},
	"internal/virtual/trace":                {},
	"internal/base/gostack":                 {},
	"internal/check/diagnosis":              {"internal/base/gostack"},
	"internal/virtual/why":                  {"internal/virtual/trace", "internal/base/gostack", "internal/check/diagnosis", "checker", "harness", "harness/cluster/live", "history", "internal/batch/tally", "internal/check/facts", "internal/check/judge", "internal/virtual/search"},
	"internal/virtual/coverage":             {},
	"internal/virtual/abi":                  {},
	"internal/virtual/overlay":              {"internal/virtual/abi"},
	"internal/virtual/world":                {"internal/virtual/abi", "harness/cluster", "harness/cluster/faultfs", "internal/virtual/trace", "internal/base/gostack"},
	"internal/compose/services":             {"history", "harness/cluster"},
	"internal/compose/composefile":          {"internal/compose/services"},
	"internal/run/scaffold":                 {"internal/base/grpc", "internal/compose/services"},
	"internal/base/testscope":               {"harness/cluster/processes"},
	"internal/dev/testlevel":                {"internal/base/testscope"},
	"nemesis/":                              {"history/", "harness/cluster", "harness/schema", "harness/spelling", "internal/base/profilename"},
	"harness/report/":                       {"internal/check/facts", "history/", "checker", "checker/certificate", "checker/verify", "checker/consistency", "internal/check/violation", "internal/check/diagnosis"},
	"harness/expect":                        {"history/", "checker", "nemesis", "harness/cluster", "internal/check/observed"},
	"harness/loop":                          {"history/", "workloads", "nemesis", "harness/cluster"},
	"harness/internal/rundir":               {"history/", "harness/cluster/owner", "nemesis", "harness/expect", "harness/report", "internal/base/output"},
	"harness/internal/assertions":           {"history", "checker", "harness/cluster", "harness/internal/rundir"},
	"harness/internal/recovery":             {"history", "checker", "harness/cluster", "workloads"},
	"harness/internal/nodelog":              {"internal/check/facts", "history", "harness/internal/rundir", "internal/base/gostack"},
	"harness/internal/promise":              {"history", "checker", "checker/consistency", "checker/durability", "nemesis", "internal/check/judge", "internal/check/violation", "internal/check/converge", "internal/check/observed", "internal/check/changes", "checker/specs"},
	"harness/internal/online":               {"history", "checker", "harness/loop", "harness/internal/promise"},
	"harness":                               {"internal/check/secondopinion", "internal/check/changes", "internal/check/facts", "harness/internal/", "internal/check/judge", "internal/base/output", "internal/check/pipeline", "internal/check/replicas", "internal/check/runcheck", "history/", "checker", "checker/consistency", "checker/durability", "checker/isolation", "workloads", "nemesis", "harness/cluster", "harness/expect", "harness/loop", "harness/report", "internal/check/violation", "internal/check/diagnosis"},
	"harness/simulation/record":             {"history/", "checker", "harness", "harness/simulation", "harness/cluster/sim", "harness/report"},
	"harness/simulation":                    {"history/", "machine", "checker", "workloads", "nemesis", "harness/loop", "harness/cluster", "harness/cluster/sim", "harness/systems/reference", "internal/base/profilename", "node/kv", "node/limits", "node/marks", "node/replica"},
	"harness/simulation/trial":              {"checker", "harness/simulation", "internal/batch/seeds", "machine", "nemesis", "workloads"},
	"harness/reproduce":                     {"", "history/", "checker", "workloads", "nemesis", "harness", "harness/simulation", "harness/compose", "harness/expect"},
	"harness/catalogue":                     {"history", "checker", "workloads", "harness/simulation/", "harness/cluster/sim", "harness/report", "internal/batch/seeds", "node/bugs/"},
	"harness/browsertest":                   {"internal/dev/testlevel"},
	"harness/serve":                         {"history", "harness", "harness/cluster/owner", "harness/campaign", "harness/campaign/wall", "harness/loop", "harness/report"},
	"harness/play":                          {"history", "machine", "checker", "checker/consistency", "workloads", "nemesis", "harness/simulation", "harness/cluster/sim", "node/kv", "node/raft"},
	"harness/play/page":                     {"node/bugs"},
	"harness/play/write":                    {"harness/play/page", "node/bugs"},
	"harness/play/wasm":                     {"harness/play", "workloads"},
	"machine":                               {"history"},
	"machine/program":                       {"history", "machine", "machine/internal/strictjson"},
	"machine/host":                          {"history", "machine", "machine/internal/strictjson"},
	"simtest":                               {"history/", "checker", "machine", "workloads", "harness", "harness/cluster/sim", "harness/simulation/", "senkeitest"},
	"examples/":                             {"history", "machine"},
	"senkeitest/porcupine":                  {"internal/check/blackbox", "internal/check/modelreport", "internal/base/output"},
	"senkeitest":                            {"internal/check/blackbox", "internal/check/modelreport", "internal/check/judge", "internal/base/output", "internal/check/pipeline", "history/", "checker", "checker/isolation", "checker/model", "checker/specs", "harness", "harness/cluster", "harness/report"},
	"senkeitest/storetest":                  {"", "checker", "harness", "harness/cluster", "harness/systems/declared", "history", "internal/check/judge", "internal/run/binaries", "internal/run/runner", "internal/run/runsetup", "internal/run/runtimes", "internal/run/proof", "internal/run/recording", "internal/run/reproducer", "internal/virtual/search"},
	"internal/run/runner":                   {"checker", "checker/isolation", "harness", "harness/catalogue", "history", "internal/base/usage", "internal/maelstrom", "internal/run/binaries", "internal/run/cleanup", "internal/run/runsetup", "internal/run/runtimes", "internal/run/systems", "internal/virtual/search", "nemesis", "node/bugs"},
	"node/limits":                           {},
	"node/marks":                            {},
	"node/marks/markstest":                  {"node/marks"},
	"node/raft":                             {"node/limits", "node/marks"},
	"node/explore":                          {"node/raft"},
	"node/certtest":                         {},
	"node/codec":                            {},
	"node/kv":                               {"node/codec", "node/limits"},
	"node/kv/oracle":                        {"node/limits", "node/kv"}, // only its types, not its functions; see below
	"node/replica":                          {"node/codec", "node/limits", "node/marks", "node/raft", "node/kv"},
	"node/storage":                          {"node/raft", "node/kv", "node/replica"},
	"node/storage/memory":                   {"node/raft", "node/kv", "node/replica", "node/storage"},
	"node/storage/pebble":                   {"node/codec", "node/raft", "node/kv", "node/replica", "node/storage"},
	"node/storage/storagetest":              {"node/raft", "node/kv", "node/replica", "node/storage"},
	"node/transport":                        {"node/limits", "node/raft"},
	"node/transport/transporttest":          {},
	"node/api":                              {"node/limits", "node/raft", "node/kv", "node/replica"},
	"node/server":                           {"node/limits", "node/raft", "node/kv", "node/replica", "node/storage", "node/transport", "node/api"},
	"node/command":                          {"node/"},
	"node/bugs/":                            {},
	"node/labs":                             {},
	"node/processes":                        {},
	"internal/dev/released/api":             {},
	"internal/base/profilename":             {},
	"golden":                                {},
	"docs/course/":                          {},
	"docs/extending/quorum":                 {},
	"cmd/senkei-agent":                      {"harness/agent/command"},
	"cmd/senkei-node":                       {"node/command"},
	"cmd/senkei":                            {"", "internal/run/runner", "internal/maelstrom/", "internal/virtual/launch", "internal/virtual/search", "internal/compose/composefile", "internal/run/scaffold", "internal/check/violation", "internal/check/judge", "internal/base/output", "internal/check/pipeline", "internal/run/fingerprint", "history/", "checker/", "workloads", "nemesis", "machine/", "harness/", "node/bugs/", "node/command", "node/explore", "node/labs", "node/marks", "internal/base/junit", "internal/run/binaries", "internal/batch/cataloguerunner", "internal/batch/campaignrunner", "internal/batch/sweep", "internal/base/usage", "internal/batch/worker", "internal/check/converge", "internal/check/certcheck", "internal/run/cleanup", "internal/run/hunt", "internal/batch/labrunner", "internal/run/prover", "internal/run/reproducer", "internal/run/runsetup", "internal/run/runtimes", "internal/run/systems", "internal/run/recording", "internal/batch/tally", "internal/run/proof", "internal/virtual/delve", "internal/check/diagnosis", "internal/virtual/why", "internal/virtual/coverage"},
	"":                                      {},
	"machine/internal/strictjson":           {},
}

// anyMayImport lists the packages that every package may import.
var anyMayImport = []string{
	"internal/check/signature", "internal/base/userimage",
	"internal/base/child", "internal/base/cmdline", "internal/base/gocmd", "internal/base/redact",
	"internal/base/diskloss", "internal/base/exchange", "internal/base/logline", "internal/base/nodedata",
	"internal/base/diskspace", "internal/base/scenename", "internal/base/textfmt", "internal/base/yamlread",
}

// pure lists the deterministic packages. They import no Senkei packages except each other, so
// everything that they call is pure too. "x/" stands for x and everything below it, except test
// packages.
var pure = []string{
	"internal/base/cmdline", "internal/base/textfmt", "internal/base/yamlread",
	"internal/check/violation", "internal/check/converge", "internal/check/observed", "internal/check/replicas",
	"internal/check/changes", "internal/check/secondopinion",
	"internal/check/signature", "internal/base/diskloss",
	"internal/maelstrom/protocol", "internal/maelstrom/service", "internal/maelstrom/workload",
	"history", "history/instant", "history/internal/", "history/edn/", "history/porcupinelog", "history/table", "history/txn/", "checker/", "workloads", "nemesis", "machine",
	"harness/cluster", "harness/cluster/sim/", "harness/schema", "harness/spelling", "harness/expect", "harness/loop", "harness/systems/reference",
	"node/codec", "node/explore", "node/kv/", "node/limits", "node/marks", "node/raft", "node/replica",
	"node/storage", "node/storage/memory", "internal/base/profilename", "internal/base/scenename",
}

// pureImports lists the external packages that pure packages may import. Their impure parts are
// listed in impure.
var pureImports = []string{
	"bufio", "bytes", "cmp", "container/heap", "context", "crypto/sha256", "encoding/base64", "encoding/binary", "encoding/csv", "encoding/hex", "encoding/json", "errors", "fmt",
	"hash/maphash", // for hash tables only: hashes differ between processes, so no output may depend on them
	"io", "iter", "maps", "math", "math/big", "math/bits", "math/rand/v2", "reflect", "path", "regexp", "slices", "sort", "strconv", "strings",
	"time", "unicode", "unicode/utf16", "unicode/utf8", "unique", "unsafe",
	"github.com/anishathalye/porcupine", "github.com/cespare/xxhash/v2", "github.com/fxamacker/cbor/v2",
	"github.com/go-json-experiment/json/jsontext",
	"github.com/goccy/go-yaml", "github.com/goccy/go-yaml/ast", "github.com/goccy/go-yaml/lexer",
	"github.com/goccy/go-yaml/parser", "github.com/goccy/go-yaml/token", "github.com/tidwall/btree",
}

// alsoImports lists the exceptions to pureImports.
var alsoImports = map[string][]string{
	// Open and Create need os. Decode needs sync, because it decodes in parallel and delivers the
	// events in order. No pure code calls them; they are here because the history types and their
	// file I/O share a package.
	"history": {"os", "sync"},
}

// impure lists the names that read a clock, wait, start background work or use shared randomness.
var impure = map[string][]string{
	"context":      {"WithDeadline", "WithDeadlineCause", "WithTimeout", "WithTimeoutCause"},
	"time":         {"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"},
	"math/rand/v2": {"Int", "IntN", "Int32", "Int32N", "Int64", "Int64N", "Uint32", "Uint32N", "Uint64", "Uint64N", "N", "Float32", "Float64", "Perm", "Shuffle", "ExpFloat64", "NormFloat64"},
}

type source struct {
	dir  string // the package's directory, relative to the root
	path string
	file *ast.File
	set  *token.FileSet
}

// sources parses every Go file of the repository that is not a test.
func sources(t *testing.T) []source {
	var all []source
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		foreign := []string{"testdata", "bench", "store", "dist", "packaging", "added"} // not packages of this module
		if d.IsDir() && path != "." && (strings.HasPrefix(d.Name(), ".") || slices.Contains(foreign, d.Name())) {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		dir := filepath.ToSlash(filepath.Dir(path))
		if dir == "." {
			dir = ""
		}
		all = append(all, source{dir: dir, path: path, file: file, set: set})
		return nil
	}))
	require.Greater(t, len(all), 50)
	return all
}

func under(pkg, pattern string) bool {
	if tree, ok := strings.CutSuffix(pattern, "/"); ok {
		return pkg == tree || strings.HasPrefix(pkg, pattern)
	}
	return pkg == pattern
}

func TestImportsFollowTheArchitecture(t *testing.T) {
	for _, s := range sources(t) {
		rule, found := "", false
		for pattern := range mayImport {
			if under(s.dir, pattern) && len(pattern) >= len(rule) {
				rule, found = pattern, true
			}
		}
		require.True(t, found, "%s: the package %q has no rule; add one to mayImport", s.path, s.dir)
		for _, spec := range s.file.Imports {
			path, err := strconv.Unquote(spec.Path.Value)
			require.NoError(t, err)
			if path != "senkei" && !strings.HasPrefix(path, "senkei/") {
				continue
			}
			pkg := strings.TrimPrefix(strings.TrimPrefix(path, "senkei"), "/")
			allowed := slices.ContainsFunc(mayImport[rule], func(pattern string) bool { return under(pkg, pattern) })
			allowed = allowed || slices.Contains(anyMayImport, pkg)
			require.True(t, allowed, "%s imports %q, which %q may not", s.path, path, s.dir)
		}
	}
}

func TestTheOracleCallsNothingOfTheStoreThatItJudges(t *testing.T) {
	functions := map[string]bool{} // exported functions and methods
	judge := func(n ast.Node) bool {
		if x, ok := n.(*ast.SelectorExpr); ok && functions[x.Sel.Name] {
			t.Errorf("the oracle uses %s, which is code of package kv", x.Sel.Name)
		}
		return true
	}
	all := sources(t)
	for _, s := range all {
		for _, d := range s.file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && s.dir == "node/kv" && f.Name.IsExported() {
				functions[f.Name.Name] = true
			}
		}
	}
	require.True(t, functions["Apply"] && functions["Decode"])
	for _, s := range all {
		if s.dir == "node/kv/oracle" {
			ast.Inspect(s.file, judge)
		}
	}
}

// isPure reports whether a package of Senkei must be pure.
func isPure(pkg string) bool {
	return !strings.HasSuffix(pkg, "test") && slices.ContainsFunc(pure, func(pattern string) bool { return under(pkg, pattern) })
}

func TestPurePackagesDependOnNothingThatIsNot(t *testing.T) {
	seen := map[string]bool{} // patterns
	for _, s := range sources(t) {
		if !isPure(s.dir) {
			continue
		}
		for _, pattern := range pure {
			if under(s.dir, pattern) {
				seen[pattern] = true
			}
		}
		for _, spec := range s.file.Imports {
			path, err := strconv.Unquote(spec.Path.Value)
			require.NoError(t, err)
			if pkg, own := strings.CutPrefix(path, "senkei/"); own {
				require.True(t, isPure(pkg), "%s imports %q, which is not pure", s.path, path)
				continue
			}
			require.True(t, slices.Contains(pureImports, path) || slices.Contains(alsoImports[s.dir], path), "%s imports %q", s.path, path)
		}
	}
	require.Len(t, seen, len(pure), "a pure package has moved: %v", seen)
}

func TestPurePackagesReadNoClockAndStartNothing(t *testing.T) {
	for _, s := range sources(t) {
		if !isPure(s.dir) {
			continue
		}
		names := map[string]string{} // local name of an import -> path
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			name := filepath.Base(path)
			if path == "math/rand/v2" {
				name = "rand"
			}
			if spec.Name != nil {
				name = spec.Name.Name
			}
			names[name] = path
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s starts a goroutine", s.set.Position(n.Pos()))
			case *ast.SelectorExpr:
				if x, ok := n.X.(*ast.Ident); ok && x.Obj == nil && slices.Contains(impure[names[x.Name]], n.Sel.Name) {
					t.Errorf("%s uses %s.%s", s.set.Position(n.Pos()), x.Name, n.Sel.Name)
				}
			}
			return true
		})
	}
}

func TestEveryPackageSaysWhatItIs(t *testing.T) {
	documented := map[string]bool{}
	for _, s := range sources(t) {
		documented[s.dir] = documented[s.dir] || s.file.Doc != nil
	}
	for dir, ok := range documented {
		require.True(t, ok, "the package %q has no doc comment", dir)
	}
}

// rootFilesMax limits the number of files in the root of checker, which is the part that library
// users read.
const rootFilesMax = 10

func TestTheRootOfCheckerIsThin(t *testing.T) {
	var files []string
	for _, s := range sources(t) {
		if s.dir == "checker" {
			files = append(files, s.path)
		}
	}
	require.NotEmpty(t, files)
	require.LessOrEqual(t, len(files), rootFilesMax, "%v", files)
}

// fileLinesMax limits the length of a file, so that it can be read in one sitting.
const fileLinesMax = 500

func TestFilesCanBeReadInOneSitting(t *testing.T) {
	for _, s := range sources(t) {
		text, err := os.ReadFile(s.path)
		require.NoError(t, err)
		lines := strings.Count(string(text), "\n")
		require.LessOrEqual(t, lines, fileLinesMax, "%s has %d lines", s.path, lines)
	}
}

// yamlParsers lists the functions of YAML libraries that parse text, by import path. Other YAML packages are forbidden.
var yamlParsers = map[string][]string{
	"github.com/goccy/go-yaml": {
		"Unmarshal", "UnmarshalWithOptions", "UnmarshalContext", "NewDecoder", "YAMLToJSON", "JSONToYAML", "PathString",
	},
	"github.com/goccy/go-yaml/ast":   {},
	"github.com/goccy/go-yaml/token": {},
	"sigs.k8s.io/yaml":               {"Unmarshal", "UnmarshalStrict", "YAMLToJSON", "YAMLToJSONStrict", "JSONToYAML"},
}

func TestOnlyOnePackageParsesYAML(t *testing.T) {
	for _, s := range sources(t) {
		if s.dir == "internal/base/yamlread" {
			continue
		}
		forbidden := map[string][]string{} // by the local name of an import
		for _, spec := range s.file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			if strings.Contains(path, "compose-go") {
				require.Equal(t, "internal/compose/composefile", s.dir, "%s: only that package checks a compose file's limits", s.path)
			}
			if !strings.Contains(path, "yaml") || strings.HasPrefix(path, "senkei/") {
				continue
			}
			parsers, isKnown := yamlParsers[path]
			require.True(t, isKnown, "%s imports %q; use internal/base/yamlread", s.path, path)
			name := strings.TrimPrefix(filepath.Base(path), "go-")
			if spec.Name != nil {
				name = spec.Name.Name
			}
			forbidden[name] = parsers
		}

		ast.Inspect(s.file, func(n ast.Node) bool {
			if call, ok := n.(*ast.SelectorExpr); ok {
				if x, ok := call.X.(*ast.Ident); ok && slices.Contains(forbidden[x.Name], call.Sel.Name) {
					t.Errorf("%s parses YAML without limits; use internal/base/yamlread", s.set.Position(n.Pos()))
				}
			}
			return true
		})
	}
}
