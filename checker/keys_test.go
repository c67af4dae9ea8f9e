package checker_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestSummaryListsBrokenKeys(t *testing.T) {
	verdicts := func(name string, keys, every int) (all []checker.Verdict) {
		for i := range keys {
			v := checker.Verdict{
				Key: fmt.Sprint(name, i), Status: checker.Valid, Summary: "the history is linearizable",
			}
			if i%every == 0 {
				v.Status, v.Summary = checker.Invalid, "the history is not linearizable"
			}
			all = append(all, v)
		}
		return all
	}
	unknown := checker.Verdict{Key: "late"}
	for _, c := range []struct {
		parts []checker.Verdict
		want  string
	}{
		{verdicts("", 12, 3), "the history is not linearizable; 4 of 12 keys are broken: 0, 3, 6, 9"},
		{verdicts("k", 12, 12), "the history is not linearizable; 1 of 12 keys is broken: k0"},
		{verdicts("", 1, 1), "the history is not linearizable"},
		{append(verdicts("k", 11, 5), unknown),
			"the history is not linearizable; 3 of 12 keys are broken: k0, k5, k10; 1 could not be checked"},
		{verdicts("", 400, 2), "the history is not linearizable; 200 of 400 keys are broken: 0, 2, 4, 6, " +
			"8, 10, 12, 14, 16, 18 and 190 more"},
		{verdicts("", 12, 3)[1:3], "the history is linearizable"},
	} {
		require.Equal(t, c.want, checker.MergeKeys("", c.parts...).Summary)
	}
}
