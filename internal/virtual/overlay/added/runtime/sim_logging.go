//go:build ignore

package runtime

import (
	"internal/goarch"
	"internal/stringslite"
	"unsafe"
)

// Logging must not change a run. So while a goroutine is inside a logger, it does not yield at locks, reads the clock
// for free, and draws from a random stream that nothing else uses.

// simLoggers holds the beginnings of the names of logging functions.
var simLoggers = [...]string{
	"log.", "log/slog.", "fmt.Print", "fmt.Sprint",
	"go.uber.org/zap.", "go.uber.org/zap/zapcore.", "github.com/rs/zerolog.", "github.com/sirupsen/logrus.",
	"github.com/hashicorp/go-hclog.", "github.com/go-kit/log.", "github.com/golang/glog.", "k8s.io/klog/v2.",

	// These fill a cache at its first use, which a log line may bring forward.
	"sync.(*Pool).pinSlow", "time.(*Location).get", "encoding/json.typeEncoder",
}

// simLogWrappers holds the usual names of the functions in which programs wrap their loggers.
var simLogWrappers = [...]string{
	".Tracef", ".Debugf", ".Infof", ".Noticef", ".Warnf", ".Warningf", ".Errorf", ".Logf", ".DPrintf",
	".tracef", ".debugf", ".infof", ".warnf", ".logf",
}

const simCallSiteBits = 14

// simCallSites caches simIsLogger. An entry is twice a return address, plus one if that lies in a logger.
var simCallSites [1 << simCallSiteBits]uint32

// SimIsLogging reports whether a logger is among the callers. It must run on a user goroutine.
//
//go:noinline
func SimIsLogging() bool {
	if !sim.isNode {
		return false
	}
	for frame := unsafe.Pointer(getfp()); frame != nil; frame = *(*unsafe.Pointer)(frame) {
		pc := *(*uintptr)(add(frame, goarch.PtrSize))
		site := &simCallSites[pc*simGoldenRatio>>(64-simCallSiteBits)]
		if uintptr(*site>>1) != pc {
			*site = uint32(pc << 1)
			if simIsLogger(pc) {
				*site |= 1
			}
		}
		if *site&1 != 0 {
			return true
		}
	}
	return false
}

// simIsLogger reports whether a return address lies in a logging function, which may have been inlined.
func simIsLogger(pc uintptr) bool {
	f := findfunc(pc)
	if !f.valid() {
		return false
	}
	for u, frame := newInlineUnwinder(f, pc-1); frame.valid(); frame = u.next(frame) {
		name := u.srcFunc(frame).name()
		for _, prefix := range &simLoggers {
			if stringslite.HasPrefix(name, prefix) {
				return true
			}
		}
		for _, suffix := range &simLogWrappers {
			if stringslite.HasSuffix(name, suffix) {
				return true
			}
		}
	}
	return false
}
