package table

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"senkei/history/instant"
	"senkei/history/internal/fields"
)

// role is the meaning of a column, such as client, key or start.
//
// A new role needs an entry in roleNames and a case in rowReader.parseField. To be recognized by its column
// name, it also needs entries in commonNames and roleOrder. There can be at most 32 roles, because
// operation.unused has one bit for each.
type role uint8

const (
	roleClient   role = iota
	roleFunction      // the operation's name
	roleKey
	roleValue    // the argument, or a read's result if there is no result column
	roleExpected // the value that a compare-and-set compares with
	roleStart
	roleEnd
	roleResult // a returned value or an outcome
	roleStatus // the outcome
	roleError
	roleEventType // an event row's type: invoke, ok, fail or info
	roleTime      // an event row's time
	roleDuration
	roleNode
	roleRevision
	roleFirst   // position of the invocation in the history
	roleLast    // position of the completion
	roleTxnID   // the transaction's id, if each row is one statement
	roleFound   // whether a read found its key
	roleSwapped // whether a compare-and-set stored its value
	roleCount
	roleNone = roleCount
)

// roleNames holds the name of each role. The --columns flag accepts these names, and Encode uses them as
// column headers. They must not change, because users' commands and files depend on them.
var roleNames = [roleCount]string{
	"client", "function", "key", "value", "expected", "start", "end", "result", "status", "error",
	"type", "time", "duration", "node", "revision", "first", "last", "txn", "found", "swapped",
}

func (r role) String() string { return roleNames[r] }

// parseRole returns the role with the given name in --columns. Besides roleNames, it accepts "process" for the client,
// and "f" or "op" for the function.
func parseRole(name string) (role, bool) {
	switch name {
	case "process":
		return roleClient, true
	case "f", "op":
		return roleFunction, true
	}
	i := slices.Index(roleNames[:], name)
	return role(i), i >= 0
}

// commonNames lists the headers that a column commonly has for each role (meaning), such as "thread" for the
// client column. The names are normalized by foldName, and the likeliest come first.
//
// Some names are ambiguous: "return" may head the end times or the results. sample.fitsRole then looks at the
// column's contents to choose.
var commonNames = [roleCount][]string{
	roleClient: strings.Fields(`client clientid clientname process processid proc pid thread threadid threadname tid
		worker workerid workername session sessionid user userid goroutine goroutineid actor agent connection connectionid conn caller`),
	roleFunction: strings.Fields(`f func function functionname fn op operation operationtype operationname optype opname opcode
		method action command cmd verb requesttype type kind event label name call request`),
	roleKey: strings.Fields(`key k keyname object objectid obj register reg resource resourceid item itemid variable var cell
		record recordid account entity path topic queue lock`),
	roleValue: strings.Fields(`value val v arg args argument arguments input inputs inputvalue in param params parameter parameters operand
		data payload body content written writtenvalue writevalue new newvalue element elem item`),
	roleExpected: strings.Fields("expected expectedvalue expect old oldvalue compare comparevalue"),
	roleStart: strings.Fields(`start starttime startedat started startts startat starttimestamp begin begintime beginat began tbegin tstart t0
		call calltime calledat called invoke invoketime invokedat invoked invocation invocationtime inv tinv
		begints callts invokets invocationts requestts calltimestamp invoketimestamp invokeat
		request requesttime requestedat req sent sentat sendtime issued issuedat submitted submittedat time timestamp ts`),
	roleEnd: strings.Fields(`end endtime endedat ended endts endat endtimestamp finish finishtime finishedat finished stop stoptime stopped tend t1
		complete completetime completedat completed completion completiontime return returntime returnedat returned ret tret
		finishts completets completionts returnts responsets returntimestamp completetimestamp returnat
		response respondedat resp res tres done donetime doneat received receivedat receivetime ack acktime ackedat acknowledged ok`),
	roleResult: strings.Fields(`result results output outputs out return returned returnvalue returnedvalue ret retval rval
		response resp res reply answer observed read readvalue valueread found got outputvalue resultvalue`),
	roleStatus: strings.Fields(`status outcome ok success succeeded successful state resultstatus statuscode responsecode code
		httpstatus httpcode httpstatuscode httpresponsecode responsestatus`),
	roleError: strings.Fields(`error err errors errormessage errormsg errmsg errortext errortype errorcode errcode errno exception exceptions exc
		exceptiontype exceptionmessage failure failures failuremessage failed iserror timedout timeout`),
	roleEventType: strings.Fields("type event eventtype phase kind stage status what state msg message"),
	roleTime:      strings.Fields("time timestamp ts at when t date datetime"),
	roleDuration:  strings.Fields("duration elapsed elapsedtime latency took responsetime servicetime rtt"),
	roleNode:      strings.Fields("node nodeid nodename server serverid host hostname replica endpoint"),
	roleRevision:  strings.Fields("revision rev modrevision version"),
	roleFirst:     strings.Fields("first"),
	roleLast:      strings.Fields("last"),
	roleFound:     strings.Fields("found isfound keyfound notfound isnotfound"),
	roleSwapped:   strings.Fields("swapped"),
}

// notFoundNames lists the names of a roleFound column in which true means that the key was absent.
var notFoundNames = strings.Fields("notfound isnotfound missing miss absent")

// endNamesByStart maps the name of a start column to the likely names of the end column. These names are
// tried first, so that a "return" column next to "call" is read as the end time, not as the result.
var endNamesByStart = map[string][]string{
	"call": strings.Fields("return ret response"), "calltime": strings.Fields("returntime"),
	"called": strings.Fields("returned"),
	"invoke": strings.Fields("complete return response ok"), "invocation": strings.Fields("response completion return"),
	"inv":     strings.Fields("res resp ret"),
	"request": strings.Fields("response reply"), "req": strings.Fields("resp res"),
	"sent": strings.Fields("received ack"),
	"tinv": strings.Fields("tres tret"),
}

// isBookkeepingName reports whether name suggests a column that holds neither keys nor outcomes.
func isBookkeepingName(name string) bool {
	if name == "id" { // as often the key as a row's number
		return false
	}
	return slices.Contains([]string{"num", "i", "n"}, name) || fields.KindOf(name) != fields.Unknown
}

// isCommonName reports whether name is a common column name for any role.
func isCommonName(name string) bool {
	return slices.ContainsFunc(commonNames[:], func(names []string) bool { return slices.Contains(names, name) })
}

// timeRoles are the roles of columns that hold a time or a duration.
var timeRoles = []role{roleStart, roleEnd, roleTime, roleDuration}

// isUnambiguousTimeName reports whether a column with this name can only hold times, and is commonly used for
// the kind of time r, such as roleStart or roleEnd. For roleEnd, "end" qualifies. "response" does not, because
// a column with that name may hold results instead.
func isUnambiguousTimeName(r role, name string) bool {
	for other, names := range commonNames {
		if !slices.Contains(timeRoles, role(other)) && slices.Contains(names, name) {
			return false
		}
	}
	return slices.Contains(commonNames[r], name)
}

// foldName lowercases name and keeps only its letters and digits, so that "Start Time", "start_time"
// and "startTime" are equal.
func foldName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// unitSuffixPattern matches a name that ends in the unit of its times: "start_ms", "Start (ms)", "startMs".
var unitSuffixPattern = regexp.MustCompile(`^(.*[\pL\d])(?:[^\pL\d]+(?:in )?(` + unitWords + `)[)\]]?|(` +
	camelCaseUnits + `))\s*$`)

const (
	unitWords      = `(?i:[nuµμm]?s|[nm]sec|secs?|seconds|(?:nano|micro|milli)s(?:ec(?:ond)?s?)?)`
	camelCaseUnits = `[NUM]s|Sec|Seconds|(?:Nano|Micro|Milli)s(?:econds)?`
)

// cutUnit splits a time unit off a column name. The unit is instant.Detect if there is none.
func cutUnit(name string) (rest string, unit instant.Unit) {
	parts := unitSuffixPattern.FindStringSubmatch(name)
	if parts == nil {
		return name, instant.Detect
	}
	switch word := strings.ToLower(parts[2] + parts[3]); {
	case strings.HasPrefix(word, "n"):
		unit = instant.Nanosecond
	case strings.HasPrefix(word, "mic"), !strings.HasPrefix(word, "m") && !strings.HasPrefix(word, "s"):
		unit = instant.Microsecond
	case strings.HasPrefix(word, "m"):
		unit = instant.Millisecond
	default:
		unit = instant.Second
	}
	return parts[1], unit
}
