package main

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestEachWayTakesAsLongAsThePageSays(t *testing.T) {
	for name, way := range map[string]struct {
		do    func()
		takes time.Duration
	}{
		"together":      {together, time.Second},
		"one at a time": {oneAtATime, 3 * time.Second},
		"future":        {future, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				way.do()
				if took := time.Since(began); took != way.takes {
					t.Errorf("it takes %v, not %v", took, way.takes)
				}
			})
		})
	}
}
