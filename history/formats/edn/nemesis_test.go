package edn_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history/formats/edn"
)

func TestAnErrorEndsAnOperationOfTheNemesis(t *testing.T) {
	// Each word is one event, and "!" marks an error. A span gives the positions at which a fault began and was healed.
	for events, want := range map[string]string{
		"start start stop stop start start stop stop":               "0-2 4-6",
		"start start! stop stop start start stop stop":              "0-2 4-6",
		"start start stop stop! start start stop stop":              "0-2 4-6",
		"kill kill! start start! kill kill start start":             "0-2 4-6",
		"pause pause! kill kill resume resume start start":          "0-4 2-6",
		"start start! start start! stop stop start start stop stop": "0-4 6-8",
	} {
		var text strings.Builder
		for event := range strings.FieldsSeq(events) {
			f, hasFailed := strings.CutSuffix(event, "!")
			fmt.Fprintf(&text, "{:process :nemesis :type :info :f :%s", f)
			if hasFailed {
				text.WriteString(` :error "no route"`)
			}
			text.WriteString("}\n")
		}
		h, err := edn.Decode(strings.NewReader(text.String()), edn.Options{})
		require.NoError(t, err, events)

		var spans []string
		for _, s := range h.Faults {
			spans = append(spans, fmt.Sprintf("%d-%d", s.From, s.To))
		}
		require.Equal(t, want, strings.Join(spans, " "), events)
	}
}
