package signature_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/check/signature"
)

func TestALineForAnUnorderedPowerCutHidesNoOrdinaryOne(t *testing.T) {
	ordinary := signature.Signature{Property: signature.Durability, Symptom: signature.MissingWrites, Fault: signature.PowerCut}
	unordered := ordinary
	unordered.Fault = signature.UnorderedPowerCut

	require.True(t, signature.Known{"durability: missing writes, across a power cut"}.Has(unordered))
	require.True(t, signature.Known{unordered.String()}.Has(unordered))
	require.False(t, signature.Known{unordered.String()}.Has(ordinary))
}
