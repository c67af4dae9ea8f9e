package schedulefile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheNoteOnOverlappingPacketFaultsSaysHowTheyCombine(t *testing.T) {
	const delay, loss, reset = "fault: delay, delay: 20ms", "fault: loss, percent: 10", "fault: reset"
	for _, c := range []struct{ first, second, want string }{
		{delay, loss, "their effects add up"},
		{delay, reset, "the reset hides all other effects"},
		{reset, loss, "the reset hides all other effects"},
	} {
		steps := "at: 1s, for: 9s, targets: n1, " + c.first + "; at: 3s, for: 1s, targets: n1, " + c.second
		_, notes, err := readWithNotes(minuteOnFiveNodes(), steps)
		require.NoError(t, err, steps)
		require.Contains(t, strings.Join(notes, "\n"), "where it meets the fault of line 1, "+c.want, steps)
	}
}
