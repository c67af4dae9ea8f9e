package launch

import (
	"crypto/x509"
	"slices"
	"time"

	"senkei/internal/gosim/abi"
	"senkei/internal/run/systems"
)

// This file chooses the date on which a simulation begins. Today's date would give a seed another run every day, and on
// a fixed date a fresh certificate may not be valid. So the date follows from the store's certificates.

// startDate returns the date on which the runs of sys begin.
func startDate(sys systems.System, certificates []*x509.Certificate) time.Time {
	if d := sys.Description; d != nil && !d.StartDate().IsZero() {
		return d.StartDate()
	}
	return dateWithin(certificates, time.Now())
}

// dateMargin is the distance that a date keeps from both ends of a certificate's validity, if that is long enough.
const dateMargin = 24 * time.Hour

// dateWithin returns the date nearest to the default on which the certificates are valid. It ignores those that are
// invalid on purpose or by neglect: they are not valid yet, or had expired when the newest was issued.
func dateWithin(certificates []*x509.Certificate, now time.Time) time.Time {
	date := time.Unix(0, abi.Epoch).UTC()
	issued := slices.DeleteFunc(slices.Clone(certificates), func(c *x509.Certificate) bool { return c.NotBefore.After(now) })
	if len(issued) == 0 {
		return date
	}
	newest := slices.MaxFunc(issued, func(a, b *x509.Certificate) int { return a.NotBefore.Compare(b.NotBefore) })
	from, until := newest.NotBefore, newest.NotAfter
	for _, c := range issued {
		if c.NotAfter.After(from) && c.NotAfter.Before(until) {
			until = c.NotAfter
		}
	}
	margin := min(dateMargin, until.Sub(from)/2)
	switch earliest, latest := from.Add(margin), until.Add(-margin); {
	case date.Before(earliest):
		return earliest
	case date.After(latest):
		return latest
	}
	return date
}
