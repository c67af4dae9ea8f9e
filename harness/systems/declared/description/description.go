package description

import (
	"slices"
	"time"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file defines the YAML format of descriptions. Users' files depend on the yaml tags, so a field must not be
// renamed. The struct tag "must" marks a required field, and the struct tag "words" lists the values that a field may
// have. A new field also needs a row in docs/reference/descriptions.md or requests.md.

// Description is the parsed YAML description of a system under test. The doc tag of each field is
// its documentation, and also appears in the JSON schema.
type Description struct {
	System    Scalar            `yaml:"system" doc:"the name of the store" must:"yes"`
	About     Scalar            `yaml:"about" doc:"one sentence that says what it is"`
	Like      Scalar            `yaml:"like" doc:"a known store that supplies every omitted field"`
	Vars      Ordered[Scalar]   `yaml:"vars" doc:"variables with their defaults, which --set NAME=VALUE replaces; any field can use them as {{.Vars.NAME}}"`
	Promise   Promise           `yaml:"promise" doc:"the store's guarantees to its clients; reports refer to them" must:"yes"`
	Nodes     int               `yaml:"nodes" doc:"the number of nodes, unless --nodes is given; 3 if absent"`
	Ports     Ordered[int]      `yaml:"ports" doc:"the ports of each node by name, the client port first; the number is the port inside a container, or 0 for any; peer+1 is the port after peer"`
	Processes Ordered[Process]  `yaml:"processes" doc:"the programs of one node by name; they are killed, paused and cut off together"`
	Endpoints Endpoints         `yaml:"endpoints" doc:"the nodes of a cluster that is running, instead of processes: addresses by node name, a list of addresses, or one text with commas; an address is host:port or a URL, and a named node may have one for each port"`
	Compose   *Compose          `yaml:"compose" doc:"a compose file whose services are the nodes, instead of processes"`
	Ready     []RequestTemplate `yaml:"ready" doc:"a request that a node must answer before it counts as started; it must not depend on the others"`
	Start     Scalar            `yaml:"start" doc:"the order of the first start. together (the default): all nodes at once. first: the first node, and the others once it is ready. in-turn: each node once the one before it is ready" words:"together first in-turn"`
	Quorum    Flag              `yaml:"quorum" doc:"false if the store does not need a majority of its nodes, so that reports do not mention one"`
	Roles     Ordered[Role]     `yaml:"roles" doc:"groups of nodes that differ, by name, instead of nodes, ports, processes and ready"`
	Form      []Forming         `yaml:"form" doc:"requests that form the cluster once all nodes are ready; each is retried until it succeeds"`
	Leader    *Leader           `yaml:"leader" doc:"how to ask a node for the leader, if the store has one"`
	Replicas  *Replicas         `yaml:"replicas" doc:"how to ask a node for its applied index and a hash of its state; nodes that differ at one index are a violation"`
	Times     Times             `yaml:"times" doc:"timing for this store, if the defaults do not fit"`
	Clients   Clients           `yaml:"clients" doc:"what all operations have in common"`
	Objects   Ordered[Object]   `yaml:"objects" doc:"the clients' operations: by kind of object (register, set, ...), then by function (read, write, ...)"`
	Program   *Program          `yaml:"program" doc:"a client program that speaks one JSON object per line, instead of operations"`
	Workload  *Program          `yaml:"workload" doc:"a workload program, which sends requests of its own and asserts their results, beside Senkei's clients or instead of them"`
	Faults    Ordered[Fault]    `yaml:"faults" doc:"faults of your own by name, for --nemesis and schedules; one replaces a built-in fault of the same name"`
	Logs      Logs              `yaml:"logs" doc:"checks on the nodes' own output that can fail a run"`

	Maintenance Ordered[Maintenance] `yaml:"maintenance" doc:"an operator's requests by name, such as compact; seeds and hunts mix them with faults, and schedules can time them"`
	Choices     Ordered[[]Scalar]    `yaml:"choices" doc:"other values that a seed may give to variables, unless --set fixes them; the promise must hold with each"`

	folder    string            // directory of the file; relative paths start here
	source    string            // see [Description.Source]
	overrides map[string]string // see [Description.Overrides]
	isKnown   bool              // it is built in

	secrets secrets
	// ignoredSettings has a warning for each variable or choice that has no effect.
	ignoredSettings []string
	date            time.Time // Times.Date
	tls             tlsSetup
	grpc            *protocol.GRPCSchemas

	// A cluster's nodes may have different roles. The forRole method makes a copy of the description for one
	// role, and sets these fields to the role's name and nodes. They are empty in the original.
	role    string
	members []history.NodeID
}

// Promise holds the guarantees that a system claims.
type Promise struct {
	Consistency Scalar          `yaml:"consistency" doc:"the strongest model that it promises" words:"linearizable sequential causal eventual none" must:"yes"`
	Reads       Scalar          `yaml:"reads" doc:"whether a read, or a refused compare-and-set, may return a value that was overwritten before it began. fresh (the default): never. stale: it may, such as while a deposed leader still answers; changes are still ordered" words:"fresh stale"`
	Crash       Scalar          `yaml:"crash" doc:"what survives the crash of a node. keeps-all (the default): every change that was acknowledged or read. keeps-acknowledged: a change may be rolled back until it is acknowledged, even if it was read. keeps-nothing: a node restarts empty, so data is lost only if all nodes are down at the same time. crash-stop: a node that crashed must never return, so Senkei kills only a minority and restarts no node; the others lose nothing" words:"keeps-all keeps-acknowledged keeps-nothing crash-stop"`
	Available   Scalar          `yaml:"available" doc:"majority: a majority of the nodes accepts writes again within times.recover, however long the others are away" words:"majority"`
	Terms       Scalar          `yaml:"terms" doc:"whether the nodes may report two leaders of one term. exclusive: never, as in Raft. shared: they may, because the reported term lags or means something else" words:"exclusive shared"`
	Revisions   Scalar          `yaml:"revisions" doc:"how the revisions of registers are ordered. per-key (the default): within each key. store-wide: each change gets a higher revision than any that the store has shown before" words:"per-key store-wide"`
	Watches     Scalar          `yaml:"watches" doc:"how a lasting watch delivers a revision that changes several keys. ordered (the default): in any number of messages. atomic: in one" words:"ordered atomic"`
	Compaction  Scalar          `yaml:"compaction" doc:"when the store discards old revisions. any-time (the default). on-request: only if the maintenance request compact asks for it, and only revisions that it had reached when that request ended" words:"any-time on-request"`
	Isolation   Ordered[Scalar] `yaml:"isolation" doc:"the isolation settings that transactions can request, such as repeatable-read, each with the level that the store promises for it; the first is the default"`
	Note        Scalar          `yaml:"note" doc:"one sentence: when the promise holds, and where the store says so"`
}

// Process is one program of a node.
type Process struct {
	Image      Scalar        `yaml:"image" doc:"an image that the Docker daemon has"`
	Build      Scalar        `yaml:"build" doc:"a folder with a Dockerfile"`
	Binary     Scalar        `yaml:"binary" doc:"a local executable or script, by its path or by its name in PATH; in a container it sees the system folders and this file's folder"`
	Package    Scalar        `yaml:"package" doc:"a Go main package to build: a folder such as ./cmd/server, or an import path in the module around this file; --runtime sim needs it"`
	Tags       []Scalar      `yaml:"tags" doc:"build tags for the package, in addition to those in GOFLAGS"`
	Pack       []Scalar      `yaml:"pack" doc:"other files and folders that the binary needs in a container; patterns such as /usr/lib/store/*/bin name several"`
	ImageArgs  []Text        `yaml:"image-args" doc:"leading arguments when it is started from an image, such as the program if the image has no entry point"`
	Args       []Text        `yaml:"args" doc:"its arguments, as templates"`
	Env        Ordered[Text] `yaml:"env" doc:"its environment, as templates"`
	Files      Ordered[Text] `yaml:"files" doc:"files in the data directory, written before the first start only, as templates"`
	StopSignal Scalar        `yaml:"stop-signal" doc:"the signal that the terminate fault sends; if absent, the image's STOPSIGNAL or SIGTERM" words:"SIGTERM SIGINT SIGQUIT SIGHUP SIGUSR1 SIGUSR2"`

	Version *ProcessVersion `yaml:"version" doc:"how to learn its version, and the settings that only some versions have"`
}

// RequestTemplate is the template of a request, together with the rules that classify the response. Exactly one of
// the fields that select a protocol, such as HTTP, GRPC or Redis, must be set.
type RequestTemplate struct {
	Port     Scalar        `yaml:"port" doc:"the port to send the request to; the first if absent"`
	TCP      Scalar        `yaml:"tcp" doc:"the port that must accept a connection; for ready only"`
	HTTP     Text          `yaml:"http" doc:"a request such as GET /keys/{{.Key}}"`
	GRPC     Text          `yaml:"grpc" doc:"a unary gRPC method, such as etcdserverpb.KV/Range; body is its request in JSON"`
	Headers  Ordered[Text] `yaml:"headers" doc:"of the request over HTTP, gRPC or NATS; names and values are templates"`
	Body     Text          `yaml:"body" doc:"of the request over HTTP, gRPC or NATS"`
	Stream   *Stream       `yaml:"stream" doc:"the HTTP response is a stream of JSON values: rules see the list of its items, up to the last one wanted"`
	Redis    []Text        `yaml:"redis" doc:"a command of Redis' protocol, such as [GET, '{{.Key}}']"`
	NATS     Text          `yaml:"nats" doc:"the subject of a request over NATS, JetStream included, such as $JS.API.STREAM.INFO.name"`
	Postgres Text          `yaml:"postgres" doc:"an SQL statement for PostgreSQL, with $1, $2, ... for args"`
	MySQL    Text          `yaml:"mysql" doc:"an SQL statement for MySQL, with ? for args"`
	Command  []Text        `yaml:"command" doc:"a local program and its arguments; its output is the answer, and a non-zero exit status is an error; not for operations"`
	Program  Scalar        `yaml:"program" doc:"a question to the client program, which gets this word as f; not for operations"`
	Args     []Text        `yaml:"args" doc:"of the SQL statement"`
	Answers  []Rule        `yaml:"answers" doc:"the first matching rule decides; an answer that matches none is info"`
}

// Stream describes a streaming HTTP response, such as a watch.
type Stream struct {
	Items     Scalar        `yaml:"items" doc:"the path of a list in each JSON value of the stream" must:"yes"`
	Until     Ordered[Text] `yaml:"until" doc:"the values at these paths in the last item wanted, as templates; omitted in follow, whose stream stays open"`
	Compacted Scalar        `yaml:"compacted" doc:"for follow: the path of the oldest revision that is left, in the JSON value which says that the wanted ones are compacted"`
	Canceled  Scalar        `yaml:"canceled" doc:"for follow: the path that is true in the JSON value with which the store ends the watch, if it leaves the stream open"`
	Progress  Scalar        `yaml:"progress" doc:"for follow: the path of the revision in a JSON value without items, which says that all changes up to that revision have been sent"`
	Created   Scalar        `yaml:"created" doc:"for follow: the path that is true in the JSON value which confirms the watch; neither that value nor an earlier one counts as progress"`
}

// Rule classifies a response. It applies if all of its conditions hold.
type Rule struct {
	Status   Statuses        `yaml:"status" doc:"of HTTP, such as 200 or 2xx; of gRPC, such as OK or NOT_FOUND; or a list of these"`
	Error    Pattern         `yaml:"error" doc:"a regular expression that the error's text must match, such as Redis' READONLY or an SQL state"`
	Match    Pattern         `yaml:"match" doc:"a regular expression that the answer's text must match"`
	Has      Scalar          `yaml:"has" doc:"a path that must be in the answer, and not null"`
	Lacks    Scalar          `yaml:"lacks" doc:"a path that must not be in the answer, or be null"`
	Where    Ordered[Text]   `yaml:"where" doc:"the values required at these paths, as templates"`
	Expects  Scalar          `yaml:"expects" doc:"for a cas: the rule fits only if the request expects an empty key (nothing), or only if it expects a value" words:"nothing value"`
	Is       Scalar          `yaml:"is" doc:"ok: it happened. absent: it happened, and there was nothing. refused: the compare-and-set found another value. fail: it certainly had no effect. not-leader: the same, because only the leader serves; the client tries the next node. info: the outcome is unknown. gone: the healthy store says that the stored data no longer exists. compacted: the store has discarded the revision that a range asked for. next: go on with the next step" words:"ok absent refused fail not-leader info gone compacted next" must:"yes"`
	Value    Scalar          `yaml:"value" doc:"the path of the result: names and numbers joined by dots, * for every element, . for the whole answer, header:NAME for a response header"`
	As       Scalar          `yaml:"as" doc:"how the value is encoded. json: the value itself. text: a string that holds the value as JSON. string: a string that is the value. base64: such a string in base64. any: JSON, and any other content is a value that nobody wrote. text-or-any, string-or-any, base64-or-any: the same for those encodings" words:"json text string base64 any text-or-any string-or-any base64-or-any"`
	Each     Text            `yaml:"each" doc:"a template that builds the JSON text of a value from the field at that path, or from each match if value has a *"`
	Revision Scalar          `yaml:"revision" doc:"the path of the revision that the key has now"`
	Take     Ordered[Scalar] `yaml:"take" doc:"paths of values that later steps get as {{.Taken.NAME}}; those of form last for the run"`
}

// Operation describes the requests for one function: a single RequestTemplate, or a sequence of Steps.
type Operation struct {
	RequestTemplate `yaml:",inline"`
	Steps           []RequestTemplate `yaml:"steps" doc:"several questions in turn: an answer that is next leads to the next one"`
	Txn             Scalar            `yaml:"transaction" doc:"run the SQL steps in one transaction of this isolation" words:"serializable repeatable-read read-committed"`
}

// Object describes the operations on one kind of object, such as a register. Its keys are function names,
// such as read and write.
type Object = Ordered[Operation]

// Leader describes how to ask a node for the current leader.
type Leader struct {
	RequestTemplate `yaml:",inline"`
	Is              Scalar           `yaml:"leader" doc:"the path of the leader: a node's name, its announced address, a list of host and port, or its own ID (see self)"`
	Role            Scalar           `yaml:"role" doc:"the role whose nodes can lead; that of the clients if absent"`
	Self            Scalar           `yaml:"self" doc:"the path of the answering node's own ID"`
	Term            Scalar           `yaml:"term" doc:"the path of the term; without one, a change of the answer counts as a new term"`
	Commit          Scalar           `yaml:"commit" doc:"the path of the commit index: the last entry that the answering node knows to be committed"`
	Last            Scalar           `yaml:"last" doc:"the path of the index of the last entry in its log"`
	Applied         Scalar           `yaml:"applied" doc:"the path of the index of the last entry applied to its state; state needs it"`
	State           Scalar           `yaml:"state" doc:"the path of its state after that entry, or of a digest of it: two nodes with the same applied index must report the same state"`
	Claims          *RequestTemplate `yaml:"claims" doc:"a question that a node answers with ok if it believes that it leads; it is enough by itself"`
}

// Times overrides Senkei's default timing settings, such as how long a fault lasts, for a store that needs
// other values.
type Times struct {
	Hold      Duration `yaml:"hold" doc:"how long a fault is in force"`
	Interval  Duration `yaml:"interval" doc:"from one fault to the next"`
	Recover   Duration `yaml:"recover" doc:"from the last heal until all nodes agree"`
	OpTimeout Duration `yaml:"op-timeout" doc:"when a client gives up"`
	Date      Scalar   `yaml:"date" doc:"the date on which a simulation begins, such as 2028-02-29 or 2028-02-29T23:59:50Z; if absent, one on which the store's certificates are valid"`
}

// Clients holds the settings shared by all operations.
type Clients struct {
	Role     Scalar `yaml:"role" doc:"the role whose nodes serve clients"`
	Port     Scalar `yaml:"port" doc:"the port that operations use; the first if absent"`
	Of       Scalar `yaml:"of" doc:"the node that a client uses: its own, or the one that its own node names as the leader" words:"own leader"`
	User     Scalar `yaml:"user" doc:"of SQL, Redis and NATS"`
	Password Scalar `yaml:"password" doc:"of SQL, Redis and NATS"`
	Database Scalar `yaml:"database" doc:"of SQL"`
	Answers  []Rule `yaml:"answers" doc:"rules that follow those of each operation"`

	Headers   Ordered[Text] `yaml:"headers" doc:"of every request over HTTP or gRPC, such as Authorization; a value may use {{.Taken.NAME}} from form"`
	TLS       *TLS          `yaml:"tls" doc:"encrypt HTTP and gRPC; {} trusts this machine's certificate authorities"`
	SigV4     *SigV4        `yaml:"sigv4" doc:"sign every HTTP request with AWS Signature Version 4"`
	Proto     []Scalar      `yaml:"proto" doc:"the .proto files of the gRPC services; without any, the server is asked by reflection"`
	ProtoPath []Scalar      `yaml:"proto-path" doc:"folders in which their imports are found"`
}

// Promised returns the system's guarantee as a phrase, such as "promises to be linearizable".
func (d *Description) Promised() string {
	if d.Promise.Consistency.text == "none" {
		return "promises no consistency"
	}
	promised := "promises to be " + d.Promise.Consistency.text
	if d.Promise.Reads.text == "stale" {
		promised += ", but for reads, which may be stale"
	}
	switch d.Promise.Crash.text {
	case "keeps-acknowledged":
		promised += ", but for changes that a crash takes back before they are acknowledged"
	case "keeps-nothing":
		promised += ", until all nodes are down at the same time"
	case "crash-stop":
		promised += ", as long as only a minority crashes and no crashed node returns"
	}
	return promised
}

// MajorityServes reports whether the store promises to accept writes while a minority of its nodes is away.
func (d *Description) MajorityServes() bool { return d.Promise.Available.text == "majority" }

// AsksOwnNode reports whether every operation is certain to go only to the node that its client is assigned to.
// That is the node that the history records. The result is false in three cases:
//   - The YAML file tells Senkei to send every request to the leader.
//   - A rule says not-leader, which sends the request on to other nodes.
//   - The user supplies an external program to send the requests. That program may contact any node.
func (d *Description) AsksOwnNode() bool {
	return d.Program == nil && !d.AsksLeader() && !d.hasNotLeaderRule()
}

// AsksLeader reports whether the clients send every request to the leader.
func (d *Description) AsksLeader() bool { return d.Clients.Of.text == "leader" }

// Sentence returns the system's name, guarantee and note as one sentence for reports.
func (d *Description) Sentence() string {
	text := d.System.text + " " + d.Promised()
	if d.Promise.Note.text != "" {
		text += ": " + d.Promise.Note.text
	}
	return text
}

// Programs returns the names of the nodes' processes.
func (d *Description) Programs() []string {
	var names []string
	for _, name := range d.allProcesses().Names() {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// IsClaimsOnly reports whether the only way to find the leader is to ask each node whether it leads. That is
// the case if the description says how to ask this (l.Claims), but not where to find the leader's name in a
// response (l.Is).
func (l *Leader) IsClaimsOnly() bool { return l.Claims != nil && l.Is.text == "" }
