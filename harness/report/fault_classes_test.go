package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/nemesis"
)

func TestOnlyKindsThatExistHaveALook(t *testing.T) {
	kinds := append(nemesis.Kinds().Names(), history.CutOffForGood, "noise")
	for kind := range faultLooks {
		require.Contains(t, kinds, kind)
	}
}

func TestAUsersOwnFaultIsDrawnByItsEffect(t *testing.T) {
	r := Report{CrashKinds: []string{"reboot"}}
	require.Equal(t, faultLook{classDown, "reboot"}, r.lookOf("reboot"))
	require.Equal(t, faultLook{classOther, "compact"}, r.lookOf("compact"))
}

func TestClassesDifferWithoutTheirColours(t *testing.T) {
	var plain []stripeClass
	patterns := map[string]bool{}
	for _, style := range stripeStyles {
		if style.Pattern == "" {
			plain = append(plain, style.Class)
			continue
		}
		require.False(t, patterns[style.Pattern], style.Class)
		patterns[style.Pattern] = true
		require.Contains(t, Style, fmt.Sprintf(".stripe.%s { fill: url(#%[1]s); }", style.Class))
	}
	require.Equal(t, []stripeClass{classLeader, classDown}, plain, "one is light, and the other dark")
}

func TestEachClassHasColoursForBothSchemes(t *testing.T) {
	for _, style := range stripeStyles {
		require.Equal(t, 2, strings.Count(Style, fmt.Sprintf("--%s: #", style.Class)), style.Class)
		require.Equal(t, 2, strings.Count(Style, fmt.Sprintf("--%s-line: #", style.Class)), style.Class)
	}
}
