package runsetup

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/workloads"
)

// resolveIsolation sets two isolation levels in t: the level that transactions request, and the level that they are
// checked against.
func resolveIsolation(t *harness.Test, sys systems.System, w workloads.Workload) error {
	hasTransactionFlags := t.Level != "" || t.Isolation != "" || t.TxnLength != 0
	switch {
	case w.Object != history.OnStore && hasTransactionFlags:
		return usage.Errorf("--workload %s: --level, --isolation and --txn-length are for transactions: "+
			"choose one of %s", w.Name, transactionalWorkloadNames())
	case t.Level != "" && !slices.Contains(isolation.Levels, t.Level):
		return usage.Errorf("--level %q: choose one of %s",
			t.Level, textfmt.JoinNames(isolation.Levels, func(l isolation.Level) string { return string(l) }))
	case sys.IsReference() && t.Isolation != "":
		return usage.Errorf("--isolation %s: transactions of the reference store are always strictly "+
			"serializable; omit it", t.Isolation)
	case sys.Description == nil || w.Object != history.OnStore:
		return nil
	}
	asked, promised, err := sys.Description.Isolation(t.Isolation)
	if err != nil {
		return usage.Errorf("--isolation %s: %w", t.Isolation, err)
	}
	t.Isolation, t.Level = asked, cmp.Or(t.Level, promised)
	if asked != "" {
		t.LevelSummary = describeIsolation(t.System, asked, promised, t.Level)
	}
	return nil
}

// describeIsolation returns text that explains the three isolation levels of a run:
//
//   - "asked" is the level that transactions request.
//   - promised is the level that the system guarantees for that request.
//   - level is the level that the history is checked against.
func describeIsolation(system, asked string, promised, level isolation.Level) string {
	if level == promised {
		return fmt.Sprintf("Transactions ask for %s. They are checked against what %s promises for it: %s.",
			asked, system, promised.Words())
	}
	return fmt.Sprintf("Transactions ask for %s, for which %s promises %s. They are checked against another level: %s.",
		asked, system, promised.Words(), level.Words())
}

// transactionalWorkloadNames returns the names of the transactional workloads.
func transactionalWorkloadNames() string {
	all := slices.DeleteFunc(workloads.All(), func(w workloads.Workload) bool { return w.Object != history.OnStore })
	return textfmt.JoinNames(all, func(w workloads.Workload) string { return w.Name })
}
