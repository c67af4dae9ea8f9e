package table

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
)

// This file lists the words that the reader recognizes in cells. The lists can be extended, but with one rule: a word
// may stand for a definite failure only if it proves that the operation had no effect. A write that is wrongly counted
// as failed could make a correct store look faulty.

// outcome is how an operation ended, according to a status such as "ok" or "timeout" in the operation's row.
type outcome uint8

const (
	outcomeNone     outcome = iota // no indication
	outcomeOK                      // success
	outcomeFailed                  // definite failure
	outcomeUnknown                 // unknown outcome
	outcomeNotFound                // not found; see operation.resolveNotFound
)

// statusWords maps status words to outcomes. Only the exact word "fail" means that the operation definitely
// had no effect, as it does in Jepsen. Other words for failure, even "failed", give outcomeUnknown.
//
// A word such as "rollback" does prove that a transaction had no effect. That case is handled separately; see
// rollbackWords.
var statusWords = wordMap(map[outcome]string{
	outcomeOK:     "ok,okay,success,successful,succeeded,true,yes,done,completed,acked,acknowledged,commit,committed,applied,pass,passed,wahr,vrai,verdadero,vero,waar",
	outcomeFailed: "fail",
	outcomeNotFound: "not found,notfound,not_found,404 not found,key not found,keynotfound,no such " +
		"key,nosuchkey,errnokey,enoent",
	outcomeUnknown: "info,unknown,indeterminate,uncertain,maybe,pending,open,lost,timeout,timed out,time " +
		"out,timedout,timeout " +
		"error,deadline exceeded,context deadline exceeded," +
		"failed,failure,abort,aborted,rollback,rolled " +
		"back,rolledback,rolled_back,rolled-back,rejected,error,err,exception,false,no,falsch,faux,falso,onwaar,crashed,crash,cancelled,canceled,context canceled,disconnected,unavailable",
})

// statusOnlyWords maps further words of a status column to outcomes. In any other column they are likely to be data.
var statusOnlyWords = wordMap(map[outcome]string{
	outcomeOK:       strings.Join(presenceWords, ",") + ",stored,created,updated,written,deleted",
	outcomeNotFound: "miss,missing,absent",
})

// presenceWords say that the key was there. For a read that is a success, but an update may have been refused for it.
var presenceWords = []string{"found", "hit", "exists", "present"}

// booleanWords maps the words for true and false, taken as answers to "did the operation succeed?". A "false"
// gives outcomeUnknown, because it does not prove that the operation had no effect.
//
// In an error column, "true" means the opposite; see layout.parseErrorCell.
var booleanWords = wordMap(map[outcome]string{
	outcomeOK:      "true,yes,t,wahr,vrai,verdadero,vero,waar",
	outcomeUnknown: "false,no,f,falsch,faux,falso,onwaar",
})

// nullWords lists the spellings of null. A cell with one of these words is read as null, even if the client
// really wrote the word as a string.
var nullWords = wordMap(map[bool]string{
	true: `null,nil,none,<nil>,<null>,<none>,(nil),(null),undefined,\n,n/a,na,nan,nat,<na>,#n/a`,
})

// missingMarkers lists the words that a table may show for a read that found nothing. If some operation wrote
// such a word, the word is treated as an ordinary value instead.
var missingMarkers = wordMap(map[bool]string{
	true: "-,--,empty,missing,absent,nothing,unset,not set,no value,(empty),<empty>",
})

// eventTypeWords maps the words for event types to invoke, ok, fail or info.
var eventTypeWords = wordMap(map[string]string{
	"invoke": "invoke,invocation,invoked,inv,call,called,begin,began,start,started,request,req,issue,issued,submit,sent,send,request sent,sending request,request started",
	"ok":     "ok,commit,committed,return,returned,ret,end,ended,finish,finished,complete,completed,completion,response,resp,respond,reply,done,success,ack,receive,received,response received,received response,request finished,request completed",
	"fail":   "fail,failed,failure,abort,aborted,rollback,rolled back,rejected",
	"info":   "info,timeout,timed out,unknown,error,crash,crashed,exception",
})

// functionWords maps common synonyms, such as "get" and "put", to functions. The user needs no --map flag for these
// words.
var functionWords = wordMap(map[history.Func]string{
	history.Read:  "read,get,r,rd,load,fetch",
	history.Write: "write,put,set,w,wr,store",
	history.CAS: "cas,compare and set,compare and " +
		"swap,compare-and-set,compare-and-swap,compareandset,compareandswap,compare_and_set,compare_and_swap",
	history.Delete:  "delete,del",
	history.Acquire: "acquire,lock",
	history.Release: "release,unlock",
})

var knownFuncs = history.Funcs()

func isKnownFunc(f history.Func) bool { return slices.Contains(knownFuncs, f) }

// wordMap builds a lookup map from comma-separated lists of words.
func wordMap[M comparable](lists map[M]string) map[string]M {
	table := map[string]M{}
	for meaning, list := range lists {
		for _, word := range strings.Split(list, ",") {
			table[word] = meaning
		}
	}
	return table
}

// normalizeWord normalizes a word for lookup in this file's maps.
func normalizeWord(text string) string {
	return strings.ToLower(strings.TrimRight(strings.TrimLeft(foldWidth(text), ": "), ". "))
}

// foldWidth converts the full-width letters and digits of East Asian keyboards to ASCII.
func foldWidth(text string) string {
	if strings.IndexByte(text, 0xef) < 0 { // the first UTF-8 byte of every full-width character
		return text
	}
	return strings.Map(func(r rune) rune {
		if r >= '！' && r <= '～' {
			return r - '！' + '!'
		}
		return r
	}, text)
}

func isNullText(cell string) bool { return cell == "" || nullWords[normalizeWord(cell)] }

// isZeroText reports whether a cell may be the zero value of an unused field.
func isZeroText(cell string) bool { return isNullText(cell) || cell == `""` || cell == "0" }

func isTrue(cell string) bool { return cell == "1" || booleanWords[normalizeWord(cell)] == outcomeOK }

func isFalse(cell string) bool {
	return cell == "0" || booleanWords[normalizeWord(cell)] == outcomeUnknown
}

func isEvent(cell string) bool { return eventTypeWords[normalizeWord(cell)] != "" }

func isInvocation(cell string) bool { return eventTypeWords[normalizeWord(cell)] == "invoke" }

// functionOf returns the function that a word stands for, or "".
func functionOf(text string) history.Func {
	word := normalizeWord(text)
	if isKnownFunc(history.Func(word)) {
		return history.Func(word)
	}
	return cmp.Or(functionWords[word], opcodes[word])
}
