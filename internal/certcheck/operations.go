// Package certcheck reads a certificate and verifies it against a history, for "senkei verify". Packages
// checker/verify and checker/verify/levels check the evidence itself. This package also finds the certificate's
// model, and compares the certificate's initial values with those that the user gave with --initial. Start at [Verify].
package certcheck

import (
	"fmt"
	"io"

	"senkei/checker/certificate"
	"senkei/checker/pipeline"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// operations reads a certificate of linearizability from "in", and verifies it against h. If "initial" is not nil,
// the certificate must assume those initial values.
//
// It returns the certificate, and the history that the certificate's operation IDs refer to. Normally that is
// just h. For a certificate in format version 2, the returned history also has writes at the start, which set
// the initial values.
//
// The error is a pipeline.UsageError if "initial" does not fit the model. It wraps certificate.ErrVersion if the
// format is unknown, and verify.ErrTooLarge if a part cannot be verified. Any other error rejects the certificate.
func operations(
	in io.Reader, h history.History, initial *history.Initial,
) (certificate.Certificate, history.History, error) {
	c, err := certificate.Decode(in, h)
	if err != nil {
		return c, h, err
	}
	if initial != nil {
		h, err = checkInitialValues(h, c, *initial)
		if err != nil {
			return c, h, err
		}
	}
	return c, h, verifyCertificate(h, c)
}

// checkInitialValues returns an error if the certificate's initial values differ from "initial".
//
// Its first result is the history that the certificate refers to, which is normally h. But a certificate in format
// version 2 expresses initial values as extra writes at the start of the history. For such a certificate, the
// result is h with those writes added.
func checkInitialValues(
	h history.History, c certificate.Certificate, initial history.Initial,
) (history.History, error) {
	if written := initial.Written(h); len(written.Ops) > len(h.Ops) && certificate.Digest(written) == c.History {
		return written, nil
	}
	if m, ok := specs.Named(c.Model); ok && len(initial.Keys) > 0 {
		var err error
		initial, err = pipeline.ResolveInitial(m, initial, h.Groups().Keys())
		if err != nil {
			return h, err
		}
	}
	for _, k := range c.Keys {
		if said := initial.Of(k.Key); said != k.Initial {
			return h, fmt.Errorf("it says that key %q began with %s, but --initial says %s", k.Key, k.Initial, said)
		}
	}
	return h, nil
}

// verifyCertificate verifies a certificate against the model that the certificate names.
func verifyCertificate(h history.History, c certificate.Certificate) error {
	m, ok := specs.Named(c.Model)
	if !ok {
		known := textfmt.JoinNames(specs.All(), func(s specs.Spec) string { return s.ID })
		return fmt.Errorf("it uses the unknown model %q; the models are %s", c.Model, known)
	}
	if !m.Supports(h) {
		return fmt.Errorf("it is for the model %s, which does not fit this history", c.Model)
	}
	return m.Verify(h, c)
}
