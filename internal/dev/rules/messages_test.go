package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// mayReadText lists the functions that may compare or search a message, with the reason. A key is a file, or a
// file and a function.
var mayReadText = map[string]string{
	"checker/violation/stored_texts.go":            "files that record no targets",
	"harness/record/signature/kinds.go: ofSummary": "violations that have no kind, such as those of a user's own check",
	"harness/record/migrate_result.go":             "results that record no kinds",
	"harness/record/migrate.go":                    "runs that record a fact only within a text",
	"harness/record/problems.go: parseExit":        "runtimes that report an exit only as a text",
	"harness/record/notes.go: Warnings":            "a stored result marks its remarks by repeating them",
	"harness/report/verdict.go: IsDesignFinding":   "results that record no kinds",
	"harness/cluster/system.go: Marked":            "a caller's own sentinel errors",
	"harness/report/svg.go: isSignificant":         "which lines of a stored trace a picture leaves out",
	"harness/report/trace.go: familyOf":            "the kinds of messages in a stored trace",
	"internal/dev/power/trial.go: outcome":         "the names of checks, in the results of any release",
	"internal/dev/picturetest/picture.go":          "a test that reads a report as a person would",
	"internal/dev/picturetest/sentences.go":        "a test that reads a report as a person would",

	// These compare two texts from the same source, which a rewording changes alike.
	"checker/keys.go: BrokenKeys":                 "finds the parts that belong to the same check",
	"harness/record/signature/signature.go: IsOf": "the property of a signature is an identifier",
	"checker/verdict.go: joinSummaries":           "avoids saying a thing twice",
	"harness/report/page.go: newPage":             "avoids saying a thing twice",
	"harness/report/verdict.go: verdictRows":      "avoids saying a thing twice",
	"harness/report/verdict.go: newWeakerModels":  "avoids saying a thing twice",
	"nemesis/fault.go: With":                      "avoids saying a thing twice",
	"cmd/senkei/faults.go: listFaults":            "shortens a line for display",
	"internal/base/redact/redact.go: Error":       "masks secrets",

	// These read what other programs wrote.
	"harness/cluster/docker/daemon.go: canUpdate":                            "the Docker daemon",
	"harness/systems/declared/description/error_signs.go: rejectWebPage":     "the store under test",
	"harness/systems/declared/description/proposals.go: ConditionsOf":        "the store under test",
	"harness/systems/declared/description/proposals.go: ProposeValue":        "the store under test",
	"harness/systems/declared/description/template.go: templateErrorText":    "text/template",
	"harness/systems/declared/transaction.go: runRedisTxn":                   "Redis",
	"harness/systems/declared/internal/protocol/unclear.go: IsProtocolError": "net/http",
	"harness/systems/declared/description/validate_rules.go: checkRules":     "NATS",
	"harness/internal/stacktrace/cause.go":                                   "the output of nodes and workload programs",
	"harness/internal/stacktrace/scanner.go":                                 "the output of nodes and workload programs",
	"harness/internal/stacktrace/tracebacks.go":                              "the output of nodes and workload programs",
	"internal/gosim/world/log_watch.go: take":                                "the log of a node",
	"internal/base/gostack/gostack.go":                                       "Go's tracebacks",
	"internal/why/stuck.go: describeWait":                                    "Go's tracebacks",
	"internal/base/gocmd/gocmd.go: Output":                                   "the go command",
	"internal/base/gocmd/cgo.go: hasFailed":                                  "the go command",
	"internal/base/gocmd/complaints.go: Complaints":                          "the go command",
	"harness/cluster/compose/composefile/load.go: Fire":                      "compose-go",
	"history/formats/edn/form/form.go: duplicateKeyword":                     "EDN keywords",
	"history/formats/edn/text_ignored.go: mayBeginOperation":                 "Jepsen's log",
	"history/formats/detect.go: looksKV":                                     "EDN keywords",
	"history/formats/porcupinelog/kv.go: unknownFields":                      "EDN keywords",
}

func TestNoCodeDependsOnTheWordingOfAMessage(t *testing.T) {
	unused := maps.Clone(mayReadText)
	for _, s := range sources(t) {
		for _, decl := range s.file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !readsMessage(f) {
				continue
			}

			place := s.path + ": " + f.Name.Name
			if mayReadText[s.path] == "" && mayReadText[place] == "" {
				t.Errorf("%s compares or searches a message; give the fact a field or a kind", place)
			}
			delete(unused, s.path)
			delete(unused, place)
		}
	}

	// An exception that outlives its code would excuse the next function of that name.
	for place := range unused {
		t.Errorf("%s reads no message; remove it from mayReadText", place)
	}
}

func TestTheSearchForCodeThatReadsMessagesFindsIt(t *testing.T) {
	for code, want := range map[string]bool{
		`_ = v.Summary == lostSummary`:                      true,
		`switch v.Reason {}`:                                true,
		`_ = strings.Contains(op.Err, marker)`:              true,
		`_ = strings.HasPrefix(err.Error(), prefix)`:        true,
		`_ = strings.Contains(text, "cut off from")`:        true,
		`_ = twoSides.FindStringSubmatch(fault.Text)`:       true,
		`_ = slices.Contains(skipped, v.Property)`:          true,
		`_ = slices.Contains(r.Remarks, note)`:              true,
		`_ = p.Name() == "known outcomes"`:                  true,
		`_ = v.Summary == "" || v.Kind == checker.NoAnswer`: false,
		`_ = errors.Is(reply.Err, ErrGone)`:                 false,
		`_ = strings.Join(core.Sentences, " ")`:             false,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		require.NoError(t, err)
		require.Equal(t, want, readsMessage(file), code)
	}
}

var (
	searchFunction = regexp.MustCompile(`^(Contains|Has(Pre|Suf)fix|Cut(Prefix|Suffix)?|(Last)?Index|EqualFold)$`)
	regexpMethod   = regexp.MustCompile(`^(MatchString|Find(All)?String\w*)$`)
	severalWords   = regexp.MustCompile(`[a-z]{2} [a-z]{2}`)
)

// readsMessage reports whether the code compares or searches a message. It goes by names, not by types, which
// keeps it fast.
func readsMessage(code ast.Node) bool {
	for n := range ast.Preorder(code) {
		var operands []ast.Expr
		fields := []string{"Summary", "Reason", "Sentences", "Property"}
		switch n := n.(type) {
		case *ast.BinaryExpr:
			if (n.Op == token.EQL || n.Op == token.NEQ) && !isZero(n.Y) {
				operands = []ast.Expr{n.X, n.Y}
			}
		case *ast.SwitchStmt:
			operands = []ast.Expr{n.Tag}
		case *ast.CaseClause:
			operands = n.List
		case *ast.CallExpr:
			f, ok := n.Fun.(*ast.SelectorExpr)
			if ok && (searchFunction.MatchString(f.Sel.Name) || regexpMethod.MatchString(f.Sel.Name)) {
				operands, fields = n.Args, append(fields, "Err", "Text", "Broken", "Remarks", "Symptoms", "Brief", "Caveats")
			}
		}
		if slices.ContainsFunc(operands, func(e ast.Expr) bool { return isMessage(e, fields) }) {
			return true
		}
	}
	return false
}

// isMessage reports whether e is one of the fields, the text of an error, or a literal of several words.
func isMessage(e ast.Expr, fields []string) bool {
	switch e := e.(type) {
	case *ast.BasicLit:
		return severalWords.MatchString(strings.ToLower(e.Value))
	case *ast.IndexExpr:
		return isMessage(e.X, fields)
	case *ast.SelectorExpr:
		return slices.Contains(fields, e.Sel.Name)
	case *ast.CallExpr:
		return len(e.Args) == 0 && isMessage(e.Fun, []string{"Error"})
	}
	return false
}

func isZero(e ast.Expr) bool {
	literal, isLiteral := e.(*ast.BasicLit)
	name, isName := e.(*ast.Ident)
	return isLiteral && literal.Value == `""` || isName && name.Name == "nil"
}
