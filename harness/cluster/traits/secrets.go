package traits

import (
	"senkei/harness/cluster"
	"senkei/internal/base/redact"
)

// SecretsOf returns the Redactor for the secrets of sys, or nil if it has none.
func SecretsOf(sys cluster.System) *redact.Redactor {
	source, err := cluster.SystemAs[redact.Source](sys)
	if err != nil {
		return nil
	}
	return source.Secrets()
}
