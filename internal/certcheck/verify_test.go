package certcheck

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/certificate"
)

func TestACertificateIsVerifiedOnlyIfItDecidesEverything(t *testing.T) {
	const valid, invalid, unknown = certificate.Valid, certificate.Invalid, certificate.Unknown
	for _, c := range []struct {
		claims  []certificate.Status
		missing string
		want    Result
	}{
		{nil, "", Result{Status: Inconclusive}},
		{[]certificate.Status{valid, invalid}, "", Result{Status: Verified}},
		{[]certificate.Status{invalid, unknown}, "", Result{Status: Inconclusive}},
		{[]certificate.Status{valid}, "no read", Result{Status: Inconclusive, MissingEvidence: "no read"}},
		{[]certificate.Status{valid, invalid}, "no read", Result{Status: Verified}},
	} {
		var r Result
		r.grade(c.claims, c.missing)
		require.Equal(t, c.want, r, c.claims)
	}
}
