package rules

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// pure lists the deterministic packages, by the patterns of architecture_test.go. They import no packages of Senkei
// except each other, so everything that they call is pure too. Packages whose names end in "test" are exempt.
var pure = []string{
	// base
	"internal/base/cmdline", "internal/base/errmark", "internal/base/exchange", "internal/base/logline",
	"internal/base/schema", "internal/base/spelling", "internal/base/textfile", "internal/base/textfmt",
	"internal/base/yamlread",

	// history
	"history", "history/formats/edn/", "history/formats/porcupinelog", "history/formats/table",
	"history/formats/txnfiles", "history/instant", "history/internal/", "history/txn/",

	// node
	"machine", "node/codec", "node/kv/", "node/limits", "node/marks", "node/raft", "node/replica", "node/storage",
	"node/storage/memory",

	// checker
	"checker/",

	// plan and harness
	"workloads", "nemesis/", "harness/cluster", "harness/cluster/diskloss", "harness/runner/loop",
	"harness/systems/reference", "harness/verdict/internal/liveness", "harness/verdict/internal/runcheck",
	"harness/record/signature", "harness/record/polling", "harness/record/recovery",

	// run and features
	"internal/sim", "internal/sim/internal/", "internal/sim/invariants", "internal/sim/rules", "internal/sim/steps",
	"internal/maelstrom/protocol", "internal/maelstrom/service", "internal/maelstrom/workload",
	"internal/course/explore",
}

// schedulers lists the packages below a pure folder that spread its work over the processors, within a time limit,
// or call one that does.
var schedulers = []string{"checker/blackbox", "checker/parallel", "checker/pipeline", "checker/promise"}

// pureImports lists the external packages that pure packages may import. Their impure parts are
// listed in impure.
var pureImports = []string{
	"bufio", "bytes", "cmp", "container/heap", "context", "crypto/sha256", "encoding/base64", "encoding/binary",
	"encoding/csv", "encoding/hex", "encoding/json", "errors", "fmt",
	"hash/maphash", // for hash tables only: hashes differ between processes, so no output may depend on them
	"io", "iter", "maps", "math", "math/big", "math/bits", "math/rand/v2", "reflect", "path", "regexp", "slices",
	"sort", "strconv", "strings", "time", "unicode", "unicode/utf16", "unicode/utf8", "unique", "unsafe",

	"github.com/anishathalye/porcupine", "github.com/cespare/xxhash/v2", "github.com/fxamacker/cbor/v2",
	"github.com/go-json-experiment/json/jsontext",
	"github.com/goccy/go-yaml", "github.com/goccy/go-yaml/ast", "github.com/goccy/go-yaml/lexer",
	"github.com/goccy/go-yaml/parser", "github.com/goccy/go-yaml/token", "github.com/tidwall/btree",
	"golang.org/x/text/encoding/unicode", "golang.org/x/text/transform",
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
	"context": {"WithDeadline", "WithDeadlineCause", "WithTimeout", "WithTimeoutCause"},
	"time":    {"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"},
	"math/rand/v2": {
		"Int", "IntN", "Int32", "Int32N", "Int64", "Int64N", "Uint32", "Uint32N", "Uint64", "Uint64N", "N",
		"Float32", "Float64", "Perm", "Shuffle", "ExpFloat64", "NormFloat64",
	},
}

// isPure reports whether a package of Senkei must be pure.
func isPure(pkg string) bool {
	return underAny(pkg, pure) && !underAny(pkg, schedulers) && !strings.HasSuffix(pkg, "test")
}

// impureImports returns a message for each import of s that a pure package must not have.
func impureImports(s source) (problems []string) {
	for _, spec := range s.file.Imports {
		imported, isOwn := ownDir(importPath(spec))
		isAllowed := isPure(imported)
		if !isOwn {
			isAllowed = slices.Contains(pureImports, imported) || slices.Contains(alsoImports[s.dir], imported)
		}

		if !isAllowed {
			problems = append(problems, fmt.Sprintf("%s imports %s", s.set.Position(spec.Pos()), imported))
		}
	}
	return problems
}

// impureCode returns a message for each place where s starts a goroutine, or uses a name that impure lists.
func impureCode(s source) (problems []string) {
	forbidden := map[string][]string{} // by the local name of an import
	for _, spec := range s.file.Imports {
		name := path.Base(strings.TrimSuffix(importPath(spec), "/v2"))
		if spec.Name != nil {
			name = spec.Name.Name
		}
		forbidden[name] = impure[importPath(spec)]
	}

	for n := range ast.Preorder(s.file) {
		switch n := n.(type) {
		case *ast.GoStmt:
			problems = append(problems, fmt.Sprintf("%s starts a goroutine", s.set.Position(n.Pos())))

		case *ast.SelectorExpr:
			// The parser resolves local names, so a name without an object is not a variable that hides a package.
			x, ok := n.X.(*ast.Ident)
			if ok && x.Obj == nil && slices.Contains(forbidden[x.Name], n.Sel.Name) {
				problems = append(problems, fmt.Sprintf("%s uses %s.%s", s.set.Position(n.Pos()), x.Name, n.Sel.Name))
			}
		}
	}
	return problems
}

func TestPurePackagesDependOnNothingThatIsNot(t *testing.T) {
	for _, s := range sources(t) {
		if !isPure(s.dir) {
			continue
		}
		for _, problem := range impureImports(s) {
			t.Errorf("%s, which is not pure: move the code that needs it to a caller", problem)
		}
	}
}

func TestPurePackagesReadNoClockAndStartNothing(t *testing.T) {
	for _, s := range sources(t) {
		if !isPure(s.dir) {
			continue
		}
		for _, problem := range impureCode(s) {
			t.Errorf("%s in a pure package: leave time, randomness and concurrency to a caller", problem)
		}
	}
}

func TestNoPurePackageHasMoved(t *testing.T) {
	packages := importsOf(sources(t)).packages()
	for _, pattern := range pure {
		exists := slices.ContainsFunc(packages, func(pkg string) bool { return under(pkg, pattern) && isPure(pkg) })
		require.True(t, exists, "pure lists %s, which matches no package", pattern)
	}
}

func TestTheChecksOfPurityFindImpureCode(t *testing.T) {
	const text = `package p
import "os"
import "senkei/harness"
import "senkei/history"
import clock "time"
import "math/rand/v2"
var _ = clock.Now()
var _ = clock.Second
var _ = rand.IntN(2)
func f(rand *rand.Rand) { rand.IntN(2) }
func g() { go g() }`
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, "p.go", text, 0)
	require.NoError(t, err)
	s := source{dir: "p", path: "p.go", file: file, set: set}

	require.Equal(t, []string{"p.go:2:8 imports os", "p.go:3:8 imports harness"}, impureImports(s))
	require.Equal(t,
		[]string{"p.go:7:9 uses clock.Now", "p.go:9:9 uses rand.IntN", "p.go:11:12 starts a goroutine"}, impureCode(s))
}
