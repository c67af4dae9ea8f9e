package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A valid verdict means that Senkei saw nothing wrong. So a warning may stand beside one only if it is no sign of a bug,
// and the page warningList says why. The tests below find the statements that give a warning, and look their words up.

const warningList = "docs/reference/warnings.md"

// verdictPackages lists the packages that make or print verdicts.
var verdictPackages = []string{
	"cmd/senkei/", "senkeitest/", "simtest",
	"checker/changes", "checker/converge", "checker/linearizable/secondopinion", "checker/parallel", "checker/pipeline",
	"checker/election", "checker/promise", "checker/replicas", "checker/violation",
	"harness", "harness/record/", "harness/runner/", "harness/verdict/",
	"internal/campaign", "internal/campaign/campaignrunner", "internal/campaign/matrix", "internal/certcheck",
	"internal/course/labrunner", "internal/gosim/launch", "internal/hunt", "internal/maelstrom", "internal/replay/",
	"internal/run/", "internal/setupcheck", "internal/shrink", "internal/sweep/", "internal/why",
}

// The reasons why a function may give a warning that is not listed.
const (
	neverValid   = "the verdict beside it is never valid"
	passesOn     = "it passes on or formats the warnings of other functions"
	ofNoVerdict  = "it is about the user's command or input, or about the output, and is no part of a verdict"
	ofFileFormat = "it says how a history file was read"
)

// needsNoEntry lists the files and functions that give such warnings.
var needsNoEntry = map[string]string{
	"cmd/senkei/internal/campaigncmd/campaign_output.go: addShardProblems": neverValid,
	"cmd/senkei/internal/campaigncmd/matrix_output.go: MatrixText":         neverValid,
	"cmd/senkei/internal/replaycmd/shrink.go":                              neverValid,
	"cmd/senkei/internal/simcmd/user_node.go: reportUserNodeFailure":       neverValid,
	"cmd/senkei/internal/simcmd/user_node_output.go: addSavedPlan":         neverValid,
	"cmd/senkei/internal/verdicttext/groups.go: AddGroups":                 neverValid,
	"harness/verdict/internal/liveness/served.go: Scan":                    neverValid,
	"harness/verdict/facts.go":                                             neverValid,
	"harness/verdict/judge.go: write":                                      neverValid,
	"internal/replay/proof/fix_check.go: Run":                              neverValid,
	"internal/maelstrom/check.go: annotate":                                neverValid,
	"harness/record/facts/facts.go":                                        neverValid,
	"checker/pipeline/check.go: addDetails":                                neverValid,
	"internal/run/tally/tally.go: Abort":                                   neverValid,
	"checker/violation/picture.go":                                         neverValid,
	"internal/hunt/gaps.go: warnOfUndecidedSwaps":                          neverValid,
	"internal/hunt/stop.go: noteAnswers":                                   neverValid,
	"internal/sweep/seedsearch/no_service.go: watchService":                neverValid,
	"harness/verdict/internal/liveness/restarts.go: CheckNodes":            neverValid,
	"internal/maelstrom/figures.go: checkAvailability":                     neverValid,
	"internal/maelstrom/figures.go: checkSuccesses":                        neverValid,
	"internal/maelstrom/stall.go: explainStalls":                           neverValid,
	"internal/run/experiment/simrunner/cross_check_runs.go":                neverValid,
	"internal/run/experiment/simrunner/journal_order.go":                   neverValid,
	"internal/run/experiment/simrunner/keep.go":                            neverValid,

	"cmd/senkei/internal/verdicttext/result.go: levelsText":  passesOn,
	"cmd/senkei/internal/verdicttext/text.go":                passesOn,
	"harness/record/migrate_result.go: migrateResult":        passesOn,
	"harness/verdict/defined_faults.go: acceptedMaintenance": passesOn,
	"harness/verdict/result_files.go: writeFiles":            passesOn,
	"internal/gosim/launch/run.go: newJob":                   passesOn,

	"cmd/senkei/internal/maelstromcmd/maelstrom.go: warnOfPastedDashes": ofNoVerdict,
	"cmd/senkei/internal/replaycmd/replay_seeds.go: saveScenario":       ofNoVerdict,
	"cmd/senkei/internal/simcmd/sim.go: MarkLatest":                     ofNoVerdict,
	"internal/replay/recording/store.go: relocate":                      ofNoVerdict,
	"internal/run/experiment/simrunner/debug.go":                        ofNoVerdict,

	"checker/pipeline/ignored.go: reportRevisions": ofFileFormat,
	"internal/certcheck/verify.go: Verify":         ofFileFormat,
}

func TestEveryWarningBesideAValidVerdictIsListed(t *testing.T) {
	listed := listedWarnings(t)
	unused := maps.Clone(needsNoEntry)

	// A warning may get its words from another function.
	functions := map[string]string{}
	for _, s := range sources(t) {
		for _, decl := range s.file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok {
				functions[f.Name.Name] += stringsIn(f)
			}
		}
	}

	for _, s := range sources(t) {
		if !underAny(s.dir, verdictPackages) || under(s.dir, "harness/cluster/compose/") { // its notes are on the user's file
			continue
		}
		for _, decl := range s.file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}

			place := s.path + ": " + f.Name.Name
			for _, at := range unlistedWarnings(f, functions, listed) {
				if needsNoEntry[place] == "" && needsNoEntry[s.path] == "" {
					t.Errorf("%s: %s gives a warning that %s lacks; make it a verdict, or say there why it is no sign of a bug",
						s.set.Position(at), f.Name.Name, warningList)
				}
				delete(unused, place)
				delete(unused, s.path)
			}
		}
	}

	for place := range unused {
		t.Errorf("%s gives no unlisted warning; remove it from needsNoEntry", place)
	}
}

func TestEveryListedWarningIsStillGiven(t *testing.T) {
	var texts []string
	for _, s := range sources(t) {
		texts = append(texts, stringsIn(s.file))
	}

	for _, words := range listedWarnings(t) {
		if !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, words) }) {
			t.Errorf("%s lists %q, which no code says", warningList, words)
		}
	}
}

func TestTheSearchForUnlistedWarningsFindsThem(t *testing.T) {
	functions := map[string]string{"describeLie": "a node lied", "describeLoad": "the run was slow"}
	for code, want := range map[string]int{
		`v.Warn("a node lied")`:                                             1,
		`v.Warn("the run was slow")`:                                        0,
		`v.Warn("the run was slow"); v.Warn("a node lied")`:                 1,
		`text := "the run " + "was slow"; r.note(record.WarningNote, text)`: 0,
		`text := "a node lied"; r.note(record.WarningNote, text)`:           1,
		`r.Notes = append(r.Notes, "a node lied")`:                          1,
		`v.Warn("%s", r.describeLie())`:                                     1,
		`v.Warn("%s", r.describeLoad())`:                                    0,
		`v.Warn("%s", passedOn)`:                                            0,
		`print("Warning: a node lied")`:                                     1,
		`return Verdict{Status: checker.Valid, Reason: "a node lied"}`:      1,
		`return Verdict{Status: checker.Invalid, Reason: "a node lied"}`:    0,
		`v := Verdict{Status: Valid}; if bad { v.Reason = "a node lied" }`:  1,

		`v := Verdict{Status: Valid}; if bad { v.Status, v.Reason = Unknown, "a node lied" }`: 0,
		`return Verdict{Status: Valid, Kind: checker.Measurement, Reason: "9 messages"}`:      0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		require.NoError(t, err)
		require.Len(t, unlistedWarnings(file.Decls[0].(*ast.FuncDecl), functions, []string{"the run was slow"}), want, code)
	}
}

// listedWarnings returns the longest fixed words of each warning in the list, where "…" stands for the words that vary.
func listedWarnings(t *testing.T) (all []string) {
	page, err := os.ReadFile(warningList)
	require.NoError(t, err)

	for line := range strings.Lines(string(page)) {
		row, ok := strings.CutPrefix(strings.TrimSpace(line), `| "`)
		if !ok {
			continue
		}
		warnings, reason, _ := strings.Cut(row, `" |`)
		require.NotEmpty(t, strings.Trim(reason, " |"), "%s lacks its reason", warnings)

		for warning := range strings.SplitSeq(warnings, `", "`) {
			longest := slices.MaxFunc(strings.Split(warning, "…"), func(a, b string) int { return len(a) - len(b) })
			all = append(all, strings.TrimSpace(longest))
		}
	}
	return all
}

// unlistedWarnings returns the places in f that give a warning with none of the listed words. The words may stand at that
// place, in the declaration of a variable that it uses, or in one of the functions, which are given by name. A place without
// any words only passes on a warning that another one has made.
func unlistedWarnings(f *ast.FuncDecl, functions map[string]string, listed []string) (all []token.Pos) {
	variables := map[string]string{}
	wordsOf := func(code ast.Node) string {
		text := stringsIn(code)
		for n := range ast.Preorder(code) {
			switch n := n.(type) {
			case *ast.Ident:
				text += variables[n.Name]
			case *ast.CallExpr:
				if name := nameOf(n.Fun); !slices.Contains(plumbing, name) {
					text += functions[name]
				}
			}
		}
		return text
	}

	isValidAtFirst := false
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			if n.Tok == token.DEFINE {
				variables[nameOf(n.Lhs[0])] = wordsOf(n.Rhs[0])
			}
		case *ast.ValueSpec:
			variables[n.Names[0].Name] = stringsIn(n)
		case *ast.CompositeLit:
			isValidAtFirst = isValidAtFirst || isValid(fieldsSetBy(n))
		}
	}

	ast.Inspect(f, func(n ast.Node) bool {
		warning := warningAt(n, isValidAtFirst)
		if warning == nil {
			return true
		}

		text := wordsOf(warning)
		isListed := slices.ContainsFunc(listed, func(words string) bool { return strings.Contains(text, words) })
		if prose.MatchString(text) && !isListed {
			all = append(all, warning.Pos())
		}
		return warning != n
	})
	return slices.Compact(all)
}

// plumbing lists the functions whose strings are no part of a warning.
var plumbing = []string{"Add", "Warn", "AddWarning", "Error", "String", "Count", "Sentence", "Enumerate", "Cause", "PrintLine"}

// prose matches a text with at least two words.
var prose = regexp.MustCompile(`\pL \pL`)

// warningAt returns the code by which n gives a warning, or nil. isValidAtFirst says that the enclosing function makes a
// valid verdict, so that a reason without a status may be added to that one.
func warningAt(n ast.Node, isValidAtFirst bool) ast.Node {
	switch n := n.(type) {
	case *ast.CallExpr:
		isMarked := slices.ContainsFunc(n.Args, func(arg ast.Expr) bool {
			return hasName(arg, "WarningNote", "RankWarning") || strings.HasPrefix(types.ExprString(arg), `"Warning: `)
		})
		if isMarked || hasName(n.Fun, "Warn", "AddWarning", "AddDoubt", "asWarning") {
			return n
		}

	case *ast.AssignStmt:
		if hasName(n.Lhs[0], "Notes", "Untested", "Warning", "Warnings", "warnings", "Caveats", "Reservation") {
			return n
		}

	case *ast.CompositeLit:
		if fields := fieldsSetBy(n); isValid(fields) && explains(fields) {
			return n
		}

	case *ast.BlockStmt, *ast.CaseClause:
		// The reason of a check that has passed is shown as a warning.
		fields := fieldsSetBy(n)
		if explains(fields) && (isValid(fields) || fields["Status"] == "" && isValidAtFirst) {
			return assignmentOfReason(n)
		}
	}
	return nil
}

func isValid(fields map[string]string) bool {
	return strings.TrimPrefix(fields["Status"], "checker.") == "Valid"
}

// explains reports whether the fields of a verdict include a reason that is no mere measurement.
func explains(fields map[string]string) bool {
	return fields["Reason"] != "" && fields["Reason"] != `""` && !strings.HasSuffix(fields["Kind"], "Measurement")
}

// assignmentOfReason returns the last statement of a block that assigns to a field Reason.
func assignmentOfReason(block ast.Node) (last ast.Node) {
	for n := range ast.Preorder(block) {
		assignment, ok := n.(*ast.AssignStmt)
		if ok && slices.ContainsFunc(assignment.Lhs, func(e ast.Expr) bool { return hasName(e, "Reason") }) {
			last = n
		}
	}
	return last
}

// nameOf returns the name of a variable, a field or a function, and "" for any other expression.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

func hasName(e ast.Expr, names ...string) bool { return slices.Contains(names, nameOf(e)) }

// stringsIn returns the string literals in n, joined.
func stringsIn(n ast.Node) string {
	var text strings.Builder
	for n := range ast.Preorder(n) {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			value, _ := strconv.Unquote(literal.Value)
			text.WriteString(value)
		}
	}
	return text.String()
}
