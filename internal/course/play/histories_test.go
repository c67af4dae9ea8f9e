package play

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
	"senkei/workloads"
)

func TestPromisesChecksEachModel(t *testing.T) {
	register, err := workloads.Named("register")
	require.NoError(t, err)
	promises, err := Promises(`{"process":1,"type":"invoke","f":"write","key":"x","value":1}
{"process":1,"type":"ok","f":"write","key":"x","value":1}
{"process":2,"type":"invoke","f":"read","key":"x","value":null}
{"process":2,"type":"ok","f":"read","key":"x","value":null}`, register.Property)
	require.NoError(t, err)
	require.Len(t, promises, 8)
	require.Equal(t, "linearizable", promises[0].Model)
	require.Equal(t, "invalid", promises[0].Status)
	require.Equal(t, []int{1}, promises[0].Ops)
	golden.Says(t, promises[0].Reason)
	require.Equal(t, "valid", promises[1].Status)
	golden.Says(t, promises[1].Meaning)

	_, err = Promises(`{"process":1,"type":"ok","f":"write","value":1}`, register.Property)
	require.Error(t, err)
}
