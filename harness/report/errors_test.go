package report

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func listErrors(counts errorCounts) (lines []string) {
	for _, row := range counts.rows() {
		lines = append(lines, row.Times+" "+row.Outcome+" "+row.Text)
	}
	return lines
}

func TestErrorsThatDifferInACodeOrANodeAreCountedApart(t *testing.T) {
	counts := errorCounts{}
	counts.add(&history.Op{Outcome: history.Failed, Err: "HTTP 503 from n1"})
	for range 4 {
		counts.add(&history.Op{Outcome: history.Failed, Err: "HTTP 500 from n2"})
	}
	for range 30 {
		counts.add(&history.Op{Outcome: history.Unknown, Err: "timeout"})
		counts.add(&history.Op{Outcome: history.Failed})
	}
	require.Equal(t, []string{"30 unknown timeout", "4 failed HTTP 500 from n2", "1 failed HTTP 503 from n1"}, listErrors(counts))
}

func TestOnlyNumbersThatKeepChangingAreMasked(t *testing.T) {
	counts := errorCounts{}
	for i := range 3000 {
		text := fmt.Sprintf("request 0x%x: read 127.0.0.1:%d->127.0.0.1:%d: reset", i*7919, 40000+i, 7001+i%3/2)
		counts.add(&history.Op{Outcome: history.Failed, Err: text})
	}
	require.Equal(t, []string{
		"2,000 failed request *: read 127.0.0.1:*->127.0.0.1:7001: reset",
		"1,000 failed request *: read 127.0.0.1:*->127.0.0.1:7002: reset",
	}, listErrors(counts))
}
