package rules

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record/signature"
	"senkei/internal/dev/golden"
)

// kindsWithoutWords lists the kinds that need no row in harness/record/signature/kinds.go.
var kindsWithoutWords = []string{
	// These are signed with further facts of the run.
	"not-linearizable", "lost", "missing", "node-crashed", "node-exited", "no-restart", "forbidden-line",
	"failed-assertion", "broken-invariant", "design", "wrong-answer-after-faults",
	// These are no violations.
	"checkers-disagree", "interrupted", "measurement", "no-answer", "not-understood", "prompt-unknowns", "run-problems",
	"node-stalled", "replicas-not-settled", "thin-evidence",
}

// Users keep signatures in their files. So a line of this golden file may be added, but never changed or removed.
func TestKindsAndTheirSignaturesStayTheSame(t *testing.T) {
	var lines []string
	for _, s := range sources(t) {
		for _, kind := range constantsOfType(s, "checker", "Kind") {
			if slices.Contains(kindsWithoutWords, kind) {
				lines = append(lines, kind+"\n")
				continue
			}

			v := checker.Verdict{Property: "CHECK", Kind: checker.Kind(kind)}
			if _, hasRow := signature.OfKind(v); !hasRow {
				t.Errorf("%s: the kind %s needs a row in harness/record/signature/kinds.go", s.path, kind)
			}
			v.Subject = "SUBJECT"
			signed, _ := signature.OfKind(v)
			lines = append(lines, fmt.Sprintf("%-26s %s\n", kind, signed))
		}
		for _, anomaly := range constantsOfType(s, "isolation", "Anomaly") {
			lines = append(lines, "subject of isolation-anomaly: "+anomaly+"\n")
		}
	}

	slices.Sort(lines)
	golden.Equal(t, "signatures", strings.Join(lines, ""))
}

// constantsOfType returns the values of the constants in s that have the given string type.
func constantsOfType(s source, pkg, name string) (values []string) {
	if s.file.Name.Name != pkg {
		name = pkg + "." + name
	}
	for n := range ast.Preorder(s.file) {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || spec.Type == nil || types.ExprString(spec.Type) != name {
			continue
		}
		for _, e := range spec.Values {
			if value, err := strconv.Unquote(types.ExprString(e)); err == nil {
				values = append(values, value)
			}
		}
	}
	return values
}

// mayLackKind lists the packages and files that set a status of Invalid without a kind, with the reason.
var mayLackKind = map[string]string{
	"checker/consistency": "its own type of verdict; sessions.go converts it",
	"checker/isolation":   "its own type of verdict; property.go converts it",
	"harness/verdict/internal/liveness/expectations.go": "expectation.check adds the kind",
	"internal/run/tally":    "verdicts on many runs",
	"internal/replay/proof": "verdicts on many runs",

	"internal/run/experiment/experimenttest": "a fake, whose runs come with their signatures",
	"internal/replay/plan.go":                "the outcome of a plan comes with its signatures",
	"checker/converge/converge.go":           "every finding has a kind",
	"internal/maelstrom/figures.go":          "its verdicts have a kind whatever their status",
}

func TestEveryViolationHasAKind(t *testing.T) {
	for _, s := range sources(t) {
		if mayLackKind[s.dir] != "" || mayLackKind[s.path] != "" {
			continue
		}
		for _, at := range violationsWithoutKind(s.file) {
			t.Errorf("%s: this Invalid verdict needs a Kind, and a row in harness/record/signature/kinds.go", s.set.Position(at))
		}
	}
}

func TestTheSearchForViolationsWithoutAKindFindsThem(t *testing.T) {
	for code, want := range map[string]int{
		`_ = checker.Verdict{Status: checker.Invalid}`:               1,
		`v.Status, v.Summary = checker.Invalid, "wrong"`:             1,
		`switch { case a: v.Status = Invalid; default: v.Kind = k }`: 1,
		`_ = checker.Verdict{Status: checker.Invalid, Kind: k}`:      0,
		`v.Status = checker.Invalid; v.Kind = k`:                     0,
		`_ = v.Status == checker.Invalid`:                            0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		require.NoError(t, err)
		require.Len(t, violationsWithoutKind(file), want, code)
	}
}

// violationsWithoutKind returns the literals and the blocks that set a Status to Invalid, and no Kind.
func violationsWithoutKind(file *ast.File) (all []token.Pos) {
	for n := range ast.Preorder(file) {
		fields := fieldsSetBy(n)
		if strings.TrimPrefix(fields["Status"], "checker.") == "Invalid" && fields["Kind"] == "" {
			all = append(all, n.Pos())
		}
	}
	return all
}

// fieldsSetBy returns the expressions that a literal, or the statements of a block, assign to fields.
func fieldsSetBy(n ast.Node) map[string]string {
	fields := map[string]string{}
	var statements []ast.Stmt
	switch n := n.(type) {
	case *ast.CompositeLit:
		for _, e := range n.Elts {
			if pair, ok := e.(*ast.KeyValueExpr); ok {
				fields[types.ExprString(pair.Key)] = types.ExprString(pair.Value)
			}
		}
	case *ast.BlockStmt:
		statements = n.List
	case *ast.CaseClause:
		statements = n.Body
	}

	for _, statement := range statements {
		assignment, ok := statement.(*ast.AssignStmt)
		if !ok || len(assignment.Lhs) != len(assignment.Rhs) {
			continue
		}
		for i, target := range assignment.Lhs {
			if field, ok := target.(*ast.SelectorExpr); ok {
				fields[field.Sel.Name] = types.ExprString(assignment.Rhs[i])
			}
		}
	}
	return fields
}
