package live

import (
	"context"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestALineIsFoundHoweverTheLogIsCutUp(t *testing.T) {
	pattern := regexp.MustCompile("^ab$")
	rapid.Check(t, func(t *rapid.T) {
		pieces := rapid.SliceOf(rapid.StringMatching("[ab\n]{0,4}")).Draw(t, "pieces")
		want := slices.Contains(slices.Collect(strings.Lines(strings.Join(pieces, ""))), "ab\n")

		err := AwaitLine(pattern, time.Nanosecond, func(_ context.Context, w io.Writer) error {
			if len(pieces) == 0 {
				return io.EOF
			}
			_, err := io.WriteString(w, pieces[0])
			pieces = pieces[1:]
			return err
		})(t.Context())
		require.Equal(t, want, err == nil, "%v", err)
	})
}
