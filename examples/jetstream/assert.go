package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// patience is how long a recovered cluster may take to pass a last check. It must be less than times.recover.
	// A replica may keep a consumed message until its next periodic check, for up to 150 seconds.
	patience      = 3 * time.Minute
	retryInterval = 3 * time.Second
)

// reported holds the messages of the assertions that have held, because once is enough.
var reported sync.Map

// always reports an assertion to Senkei. The message becomes the signature of a failure, so values go into the details.
func always(holds bool, message, details string, args ...any) {
	if _, isRepeated := reported.LoadOrStore(message, true); holds && isRepeated {
		return
	}

	line, _ := json.Marshal(map[string]any{"antithesis_assert": map[string]any{ // these types always have an encoding
		"assert_type": "always", "hit": true, "condition": holds, "message": message, "details": fmt.Sprintf(details, args...),
	}})
	fmt.Println(string(line))
}

// mismatch is the error for an answer that contradicts an assertion, as opposed to a request that failed.
type mismatch string

func (m mismatch) Error() string { return string(m) }

func mismatchf(format string, args ...any) error { return mismatch(fmt.Sprintf(format, args...)) }

// eventually asserts that check succeeds within the patience.
func eventually(message string, check func() error) {
	deadline := time.Now().Add(patience)
	err := check()
	for err != nil && time.Now().Before(deadline) {
		time.Sleep(retryInterval)
		err = check()
	}

	if _, isMismatch := errors.AsType[mismatch](err); err != nil && !isMismatch {
		always(false, "requests succeed after the faults", "while checking that %s: %v", message, err)
		return
	}
	always(err == nil, message, "%v", err)
}
