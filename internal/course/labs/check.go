package labs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Finding describes a problem that Check found in a student's solution. Usually it is the first rule that the
// solution breaks. A rule is a requirement that one of the lab's scripts or tests checks.
type Finding struct {
	Rule string // one sentence that cites the paper or the thesis; empty after a compile error
	// Unknown is set if the finding does not prove that the solution is wrong, for example because a script
	// timed out.
	Unknown bool
	// Differs is set if the student's code behaved differently from Senkei's own in one of the lab's test
	// scripts. A difference is not necessarily a mistake, so the field Unknown above is then set too. To find
	// out whether the solution is correct, the student should run it in the simulator.
	Differs bool
	Text    string // what happened, in several lines
	See     string // the script or test package, relative to the source root; may be empty
}

// runTimeout limits the running time of one script or test. Each normally takes a fraction of a second.
const runTimeout = time.Minute

// Check builds the student's solution and checks it against the lab's rules in order. It calls the passed
// callback for each rule that holds, and returns a finding for the first broken rule.
//
// If no rule is broken but the solution behaves differently from the real code, Check returns the first
// difference as a finding with Differs set. If there is no difference either, it returns nil.
func (w Work) Check(ctx context.Context, passed func(rule string)) (*Finding, error) {
	dir, err := os.MkdirTemp("", "senkei-lab-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	programs := map[string]string{}
	for _, pkg := range w.Lab.packages() {
		programs[pkg] = filepath.Join(dir, strings.ReplaceAll(pkg, "/", "-")+".test")
		err := w.build(ctx, pkg, programs[pkg], "test", "-c", "-vet=off")
		if broken, ok := errors.AsType[compileError](err); ok {
			return &Finding{Text: broken.text}, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return w.runTests(ctx, programs, passed)
}

// runTests runs the lab's scripts and tests. The programs map holds the path of each package's test binary.
func (w Work) runTests(ctx context.Context, programs map[string]string, passed func(rule string)) (*Finding, error) {
	var firstDifference *Finding
	for _, name := range w.Lab.Scripts {
		rule, f, err := w.runScript(ctx, programs["node/raft"], name)
		ruleFailed := f != nil && !f.Differs
		if err != nil || ruleFailed {
			return f, err
		}
		firstDifference = cmp.Or(firstDifference, f)
		passed(rule)
	}
	for _, t := range w.Lab.Tests {
		output, err := w.run(ctx, programs[t.Package], filepath.Join(w.Root, t.Package), "-test.run="+t.Run)
		if f := w.toFinding(err, output); f != nil {
			f.Rule, f.See = t.Rule, t.Package
			return f, nil
		}
		passed(t.Rule)
	}
	return firstDifference, ctx.Err()
}

// runScript runs the named script on the student's code, and compares the trace with that of the real code.
// The program argument is the path of the test binary. runScript returns the rule that the script checks,
// and a Finding if it found a problem.
func (w Work) runScript(ctx context.Context, program, name string) (string, *Finding, error) {
	path := "node/raft/testdata/" + name + ".txt"
	text, err := os.ReadFile(filepath.Join(w.Root, filepath.FromSlash(path)))
	if err != nil {
		return "", nil, err
	}
	dir, err := os.MkdirTemp("", "senkei-script-")
	if err != nil {
		return "", nil, err
	}
	defer os.RemoveAll(dir)
	own := filepath.Join(dir, "testdata", name+".txt")
	if err := errors.Join(os.Mkdir(filepath.Dir(own), 0o755), os.WriteFile(own, text, 0o644)); err != nil {
		return "", nil, err
	}
	rule := ruleOf(string(text))
	output, failed := w.run(ctx, program, dir, "-test.run=^TestInteractions$", "-rewrite", "-print-steps")
	differences := compare(string(text), extractTraces(output))
	broken := slices.IndexFunc(differences, func(d difference) bool { return d.isKnownMistake(name) })
	// If the script failed, decide whether to blame the student. A script is written for the messages that
	// Senkei's own code sends, so it can fail on a correct solution that sends different ones.
	//
	// If the student's code sent exactly the expected messages, it has no such excuse, and any failure counts.
	// Otherwise, only a known mistake, a timeout, or a fatal error such as a panic counts.
	failureCounts := len(differences) == 0 || broken >= 0 || errors.Is(failed,
		errTimeout) || fatalFailure.MatchString(output)
	if f := w.toFinding(failed, output); f != nil && failureCounts {
		f.Rule, f.See = rule, path
		return rule, f, ctx.Err()
	}
	switch {
	case broken >= 0:
		return rule, &Finding{Rule: rule, Text: differences[broken].explain(rule), See: path}, ctx.Err()
	case len(differences) == 0:
		return rule, nil, ctx.Err()
	case differences[0].isBackoff():
		return rule + " (Checked up to the first refusal, after which your back-off differs. " +
			"The simulated clusters check the rest.)", nil, ctx.Err()
	}
	f := &Finding{Rule: rule, Unknown: true, Differs: true, Text: differences[0].describe(rule), See: path}
	return rule + " (Checked in part, because your code acts unlike the real code.)", f, ctx.Err()
}

// explain tells the student how their output breaks a rule: it shows the required output next to theirs. It
// omits the rule's text, which is printed separately.
func (d difference) explain(rule string) string {
	text := d.context(rule) +
		fmt.Sprintf("must give  %s\nand gives  %s", cmp.Or(d.wanted, "(nothing)"), cmp.Or(d.found, "(nothing)"))
	if says := d.usualCause(); says != "" {
		return strings.ToUpper(says[:1]) + says[1:] + ".\n" + text
	}
	return text
}

// describe returns a message that shows the student a difference that may be harmless. Unlike the explain
// method, it does not call the student's output wrong.
func (d difference) describe(rule string) string {
	return d.context(rule) +
		fmt.Sprintf("real code  %s\nyour code  %s", cmp.Or(d.wanted, "(nothing)"), cmp.Or(d.found, "(nothing)"))
}

// context quotes the part of the test script where the difference occurred: that step's comment,
// followed by its commands.
//
// The comment is left out if it is the same as rule, the script's one-sentence summary, because the caller
// already prints that.
func (d difference) context(rule string) string {
	var text strings.Builder
	if d.comment != "" && d.comment != rule {
		fmt.Fprintf(&text, "The script says: %s\n", d.comment)
	}
	for _, command := range d.commands {
		fmt.Fprintf(&text, "    %s\n", command)
	}
	return text.String()
}

var errTimeout = errors.New("it did not end in time")

func (w Work) run(ctx context.Context, program, dir string, args ...string) (string, error) {
	limited, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	command := exec.CommandContext(limited, program, args...)
	command.Dir = dir
	// Property tests must give the same verdict each time, and leave no file in the source tree.
	command.Env = append(command.Environ(), "RAPID_SEED=1", "RAPID_NOFAILFILE=true")
	output, err := command.CombinedOutput()
	if limited.Err() != nil {
		err = errTimeout
	}
	return string(output), err
}

// toFinding explains why a test binary failed. It returns nil if err is nil.
func (w Work) toFinding(err error, output string) *Finding {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errTimeout):
		return &Finding{Unknown: true, Text: fmt.Sprintf("It did not end within %v. Most often that is a loop "+
			"without an end; a machine that is too busy does the same.", runTimeout)}
	}
	reason := reasonOf(output)
	if name, missing := strings.CutPrefix(reason, stubMarker); missing {
		reason = name + " is yet to write."
		left, err := w.Empty()
		for _, p := range left {
			if err == nil && p.Function == name {
				reason = fmt.Sprintf("%s:%d: %s is yet to write. Its comment says what it does.", p.Path, p.Line, name)
			}
		}
	}
	return &Finding{Text: reason}
}

var (
	panicked = regexp.MustCompile(`(?m)^\s*(?:panic: |.*test panicked: )(.*?)(?: \[recovered.*)?$`)
	asserted = regexp.MustCompile(`(?s)Error:\s*(.*?)\n\s*Test:\s`)
	message  = regexp.MustCompile(`Messages:\s*(.*)`)
)

// reasonOf extracts the reason for a failure from a test's output.
func reasonOf(output string) string {
	if found := panicked.FindStringSubmatch(output); found != nil {
		return found[1]
	}
	if found := message.FindStringSubmatch(output); found != nil {
		return found[1]
	}
	if found := asserted.FindStringSubmatch(output); found != nil {
		return strings.ReplaceAll(found[1], "\t", "")
	}
	return strings.TrimSpace(output)
}
