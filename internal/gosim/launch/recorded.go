package launch

import (
	"errors"
	"io/fs"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
)

// ReadRun returns the input of the simulated run in dir, and its record. The record lacks a digest if the run was cut
// short.
func ReadRun(dir harness.Dir) (experiment.Spec, Record, error) {
	ended, err := dir.ReadTest()
	if err != nil {
		return experiment.Spec{}, Record{}, err
	}

	// "senkei run" writes no record for state machines, whose history alone gives the digest.
	stored, recordErr := ReadRecord(dir)
	isRecordMissing := errors.Is(recordErr, fs.ErrNotExist)
	if recordErr != nil && !isRecordMissing {
		return experiment.Spec{}, Record{}, recordErr
	}
	if isRecordMissing && ended.Runtime == record.MachineSim {
		if stored.Digest, err = digest("", dir); err != nil {
			return experiment.Spec{}, Record{}, err
		}
	}

	spec, err := experiment.ReadSpec(dir)
	switch {
	case !errors.Is(err, fs.ErrNotExist):
	case !isRecordMissing:
		spec, err = specOfJob(dir, stored)
	case ended.Runtime == record.MachineSim:
		spec, err = specOfTest(dir, ended)
	default:
		err = recordErr
	}

	spec.Test = spec.Test.WithProvenance(ended.Test)
	spec.Test.Name = ended.Name
	return spec, stored, err
}
