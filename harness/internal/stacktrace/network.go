package stacktrace

import (
	"regexp"
	"strings"
)

const (
	// networkErrnoNames, networkErrnoNumbers and networkErrnoTexts are three spellings of the operating system's errors
	// for a connection. The numbers are those of Linux.
	networkErrnoNames   = `E(CONN(REFUSED|RESET|ABORTED)|PIPE|TIMEDOUT|HOSTUNREACH|NETUNREACH|NOTCONN|ADDRINUSE)`
	networkErrnoNumbers = `(32|98|101|103|104|107|110|111|113)`
	networkErrnoTexts   = `(?i:connection (refused|reset by peer|timed out)|software caused connection abort|broken pipe` +
		`|no route to host|network is unreachable|transport endpoint is not connected|address (already )?in use)`
)

// networkTypes lists the types by which standard libraries, and the usual clients of HTTP and gRPC, report a failed
// connection. Each entry is a regular expression for whole names.
var networkTypes = []string{
	// Python. A TimeoutError may also come from a future or a lock, so its type is not enough.
	`Connection(Refused|Reset|Aborted)?Error|BrokenPipeError|socket\.(timeout|gaierror)|ssl\.SSLEOFError`,
	`http\.client\.(RemoteDisconnected|IncompleteRead|BadStatusLine)|urllib\.error\.URLError`,
	`asyncio\.(exceptions|streams)\.IncompleteReadError`,
	`requests\.exceptions\.(ConnectionError|ConnectTimeout|ReadTimeout|ChunkedEncodingError)`,
	`urllib3\.exceptions\.(NewConnection|ConnectTimeout|ReadTimeout|Protocol|MaxRetry)Error`,
	`http(x|core)\.((Connect|Read|Write)(Error|Timeout)|RemoteProtocolError)`,
	`aiohttp\.client_exceptions\.(Client(Connector|Connection|ConnectionReset|OS|Payload)|ServerDisconnected)Error`,
	`aiohttp\.client_exceptions\.(Server|Connection|Socket)TimeoutError`,
	`redis\.exceptions\.(Connection|Timeout)Error`,

	// The JVM.
	`java\.net\.(Connect|Socket|SocketTimeout|NoRouteToHost|UnknownHost|Bind)Exception`,
	`java\.net\.http\.Http(Connect)?TimeoutException|java\.nio\.channels\.ClosedChannelException`,
	`io\.netty\.channel\.(AbstractChannel\$Annotated(Connect|Socket|NoRouteToHost)|ConnectTimeout|StacklessClosedChannel)Exception`,
	`org\.apache\.(http|hc\.\w+\.http)\.(conn\.)?(HttpHostConnect|ConnectTimeout|NoHttpResponse)Exception`,
}

// networkError matches the text of an error whose type or errno shows that a connection failed. Words elsewhere in a
// message show nothing, since a store may describe its own bug as "entry lost after connection reset".
var networkError = regexp.MustCompile(strings.Join([]string{
	`^(` + strings.Join(networkTypes, "|") + `)(:|$)`,

	// Python. The timeouts of its sockets have fixed messages.
	`^[\w.]+: (Multiple exceptions: )?\[Errno (` + networkErrnoNumbers + `\]|\d+\] ` + networkErrnoTexts + `)`,
	`^TimeoutError: (timed out|(_ssl\.c:\d+: )?The (read|write|handshake) operation timed out)$`,

	// The JVM's channels have no type for an errno, and give its text instead.
	`^java\.io\.IOException: ` + networkErrnoTexts + `$`,
	`^io\.netty\.channel\.unix\.Errors\$NativeIoException: .*: ` + networkErrnoTexts + `$`,
	`^io\.grpc\.Status(Runtime)?Exception: UNAVAILABLE\b`,

	// Node.js.
	`^\w*Error(: [a-z]+ | \[)` + networkErrnoNames + `\b`,
	`^(Error: socket hang up|TypeError: (fetch failed|terminated))$|^Error: 14 UNAVAILABLE: `,

	// Ruby names the type last.
	`\((Errno::` + networkErrnoNames + `|Net::(Open|Read|Write)Timeout)\)$`,

	// Rust.
	`\b(kind: |Kind\()(Connection(Refused|Reset|Aborted)|BrokenPipe|TimedOut|NotConnected|(Host|Network)Unreachable|AddrInUse)\b`,
	networkErrnoTexts + ` \(os error \d+\)`,

	// C++ ends the message of a system_error with the text of its errno. Boost adds the number.
	`^terminat.*\bsystem_error\b.*: ` + networkErrnoTexts + `($| \[system:)`,

	// Go prints no types, but each wrapper of an error puts its own words in front.
	`^panic(:| serving \S+:) (.*: )?(` + networkErrnoTexts + `|i/o timeout|use of closed network connection)$`,
}, "|"))

var (
	// nodeNetworkCode matches the property that holds the errno of an error in Node.js.
	nodeNetworkCode = regexp.MustCompile(`^  code: '` + networkErrnoNames + `',?$`)
	// grpcUnavailable matches the line below an exception of Python's gRPC client that has lost its server.
	grpcUnavailable = regexp.MustCompile(`^\s+status = StatusCode\.UNAVAILABLE$`)

	// pythonConnectionError matches the usual ways in which one request of Python's standard library fails.
	pythonConnectionError = regexp.MustCompile(`\b(Connection(Refused|Reset|Aborted)?Error|BrokenPipeError|URLError` +
		`|RemoteDisconnected|IncompleteRead|TimeoutError: timed out)\b`)
)
