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

// simCallSites caches simIsLogger. An entry is twice a return address, plus one if that lies in a logger.
//
// Nodes must not share it. A miss can grow the stack, so the order of a round would show in a node's addresses.
var simCallSites [1 << 12][4]uint32

// SimIsLogging reports whether a logger is among the callers. It must run on a user goroutine.
//
//go:noinline
func SimIsLogging() bool {
	if !sim.isNode {
		return false
	}
	for frame := unsafe.Pointer(getfp()); frame != nil; frame = *(*unsafe.Pointer)(frame) {
		pc := *(*uintptr)(add(frame, goarch.PtrSize))
		set := &simCallSites[pc/simSetBytes%uintptr(len(simCallSites))]
		plain := uint32(pc << 1)
		if set[0] != plain && set[1] != plain && simLookUpCallSite(set, pc) {
			return true
		}
	}
	return false
}

// simSetBytes is how much adjacent code shares one set of the cache. Few calls fit into it, and the calls of one package
// share few pages of the cache.
const simSetBytes = 64

// simLookUpCallSite returns simIsLogger(pc), and moves the answer to the front of its set.
func simLookUpCallSite(set *[4]uint32, pc uintptr) bool {
	i := 0
	for i < len(set)-1 && uintptr(set[i]>>1) != pc {
		i++
	}
	entry := set[i]
	if uintptr(entry>>1) != pc {
		entry = uint32(pc << 1)
		if simIsLogger(pc) {
			entry |= 1
		}
	}
	for ; i > 0; i-- {
		set[i] = set[i-1]
	}
	set[0] = entry
	return entry&1 != 0
}

// simIsLogger reports whether a return address lies in a logging function, which may have been inlined.
func simIsLogger(pc uintptr) bool {
	f := findfunc(pc)
	if !f.valid() {
		return false
	}
	for u, frame := newInlineUnwinder(f, pc-1); frame.valid(); frame = u.next(frame) {
		name := u.srcFunc(frame).name()
		if name == "" {
			continue
		}
		// Nearly all names fail the comparison of one byte, which needs no call.
		for _, prefix := range &simLoggers {
			if name[0] == prefix[0] && stringslite.HasPrefix(name, prefix) {
				return true
			}
		}
		for _, suffix := range &simLogWrappers {
			if name[len(name)-1] == suffix[len(suffix)-1] && stringslite.HasSuffix(name, suffix) {
				return true
			}
		}
	}
	return false
}
