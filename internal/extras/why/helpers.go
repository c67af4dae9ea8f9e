package why

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/gostack"
)

// This file tells the functions that decide something from those that only act for their callers.

const (
	// A function of at most accessorStatements is a helper. So is one of at most helperStatements that has
	// sharedCallers different callers, or that calls another process. A function that calls another process
	// for several callers is a helper at any length.
	accessorStatements = 3
	helperStatements   = 15
	sharedCallers      = 3
)

// These hold the beginnings of the names of the functions with which a client dials or calls a server.
var (
	dialCalls   = []string{"net.Dial", "net.(*Dialer)", "net/rpc.Dial"}
	rpcCalls    = []string{"net/rpc.(*Client).Call", "net/rpc.(*Client).Go"}
	remoteCalls = slices.Concat(dialCalls, []string{"net/rpc.(*Client)", "net/http.(*Client)", "google.golang.org/grpc.(*ClientConn)"})
)

func isOneOf(f gostack.Frame, calls []string) bool {
	return slices.ContainsFunc(calls, func(name string) bool { return strings.HasPrefix(f.Function, name) })
}

// passesThrough reports whether the stack with the given index has one of the calls.
func (c *code) passesThrough(stack int, calls []string) bool {
	return slices.ContainsFunc(c.goroutines[stack].Stack, func(f gostack.Frame) bool { return isOneOf(f, calls) })
}

// roles holds what the stacks of a trace say about functions, by their names.
type roles struct {
	isTraced      map[string]bool
	callers       map[string][]gostack.Frame // one frame of each
	callsRemote   map[string]bool
	reachesRemote map[string]bool // through any number of calls
	changesFiles  map[string]bool // on a serving node
	engines       []string        // the owners of those functions
	storesOwners  []string        // of the main packages; see gostack.Owner
}

// learnRoles takes note of the calls in a whole stack, with the frames of all libraries.
func (c *code) learnRoles(stack gostack.Stack) {
	r := &c.roles
	callee, isRemote, reachesRemote := "", false, false
	for _, f := range stack {
		if !f.IsOwn() {
			isRemote = isRemote || isOneOf(f, remoteCalls)
			reachesRemote = reachesRemote || isRemote
			continue
		}

		if owner := gostack.Owner(f.File); strings.HasPrefix(f.Function, "main.") && !slices.Contains(r.storesOwners, owner) {
			r.storesOwners = append(r.storesOwners, owner)
		}
		if callee != "" && !gostack.Stack(r.callers[callee]).Has(f.Function) {
			r.callers[callee] = append(r.callers[callee], f)
		}
		callee = f.Function
		r.isTraced[f.Function] = true
		if reachesRemote {
			r.reachesRemote[f.Function] = true
		}

		// A generated stub makes the call on behalf of the function above it.
		if isRemote {
			r.callsRemote[f.Function] = true
			isRemote = c.fileOf(f).isGenerated
		}
	}
}

// learnWriter takes note of a stack on which a serving node changes a file.
func (c *code) learnWriter(stack gostack.Stack) {
	for _, f := range stack {
		c.roles.changesFiles[f.Function] = true
		if owner := gostack.Owner(f.File); !slices.Contains(c.roles.engines, owner) {
			c.roles.engines = append(c.roles.engines, owner)
		}
	}
}

// replicationLibrary matches the files of libraries that replicate, which they may do without a disk.
var replicationLibrary = regexp.MustCompile(`(?i)raft|paxos|consensus|replica|etcd|dragonboat|gossip|memberlist`)

// isEngine reports whether the library of a frame does a store's own work, unlike one that traces, routes or encodes.
func (c *code) isEngine(f gostack.Frame) bool {
	return replicationLibrary.MatchString(f.File) || slices.Contains(c.roles.engines, gostack.Owner(f.File))
}

// isStores reports whether a frame is in the store itself, and not in a library. That is a module with the same owner as
// a main package, or one that the user is working on, also if a replace directive gives it a version.
func (c *code) isStores(f gostack.Frame) bool {
	source := cmp.Or(c.folders[path.Dir(f.File)], f.File)
	isLocal := !strings.Contains(source, "@") && !strings.Contains(source, "/vendor/")
	return isLocal || !strings.Contains(f.File, "@") || slices.Contains(c.roles.storesOwners, gostack.Owner(f.File))
}

// These match the plain names of functions, apart from chorePath, which matches their files. A log may be Raft's, so that
// word alone says nothing.
var (
	chorePath  = regexp.MustCompile(`(?i)/(metrics?|stats|telemetry|tracing|logger|logging|audit)(/[^/]+)?\.go$`)
	choreName  = regexp.MustCompile(`(?i)metric|^(d?printf?|dlog|logf|(debug|info|warn|trace)(f|ln|log)?)$`)
	openerName = regexp.MustCompile(`^([Oo]pen|[Nn]ew)`)
	routerName = regexp.MustCompile(`(?i)middleware|interceptor`)
)

// plainName returns the name of a frame's declared function, without its package and its receiver.
func plainName(f gostack.Frame) string {
	name := f.DeclaredName()
	return name[strings.LastIndex(name, ".")+1:]
}

// isChore reports whether a frame's function only observes the store, to judge by its name or its file.
func isChore(f gostack.Frame) bool {
	return choreName.MatchString(plainName(f)) || chorePath.MatchString(f.File)
}

// isStoreLogic reports whether a frame is in the store itself, and neither generated nor a chore.
func (c *code) isStoreLogic(f gostack.Frame) bool {
	return c.isStores(f) && !c.fileOf(f).isGenerated && !isChore(f)
}

// isDispatch reports whether a frame only passes on a request, from one of several cases or as a middleware.
func (c *code) isDispatch(f gostack.Frame) bool {
	s := c.siteOf(f)
	return s.isInCase || routerName.MatchString(f.Function) || slices.Contains(s.calls, call{"ServeHTTP", f.Line})
}

// isHelper reports whether a frame's function is an accessor, a wrapper such as persist or call, or one that only opens
// something.
func (c *code) isHelper(f gostack.Frame) bool {
	isOpener := openerName.MatchString(plainName(f)) && c.siteOf(f).statements >= 0 && !c.siteOf(f).hasLoop
	isWrapper := c.countCallers(f) >= sharedCallers || c.roles.callsRemote[f.Function] || isOpener
	isTransport := c.roles.callsRemote[f.Function] && c.countCallers(f) > 1
	return c.isAccessor(f) || isTransport || isWrapper && c.siteOf(f).statements <= helperStatements
}

func (c *code) isAccessor(f gostack.Frame) bool {
	statements := c.siteOf(f).statements
	return 0 <= statements && statements <= accessorStatements
}

// countCallers counts the functions that call that of f, directly or through an accessor.
func (c *code) countCallers(f gostack.Frame) (count int) {
	for _, caller := range c.roles.callers[f.Function] {
		if c.isAccessor(caller) {
			count += max(1, len(c.roles.callers[caller.Function]))
		} else {
			count++
		}
	}
	return count
}
