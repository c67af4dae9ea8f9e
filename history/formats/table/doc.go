// Package table reads and writes histories in tabular form, with one row per operation or per event. [Decode]
// reads delimiter-separated values as programs and spreadsheets write them, with quoting as in RFC 4180.
// [DecodeObjects] reads rows that are JSON objects, and [Encode] writes a table that Decode reads back exactly.
//
// Here is a typical table:
//
//	client,op,key,value,start,end,status
//	a,put,x,1,10,30,ok
//	b,get,x,1,20,40,ok
//	a,put,x,2,50,60,timeout
//
// Client a writes 1 to x, while client b concurrently reads 1. The last write timed out, so its outcome is
// unknown, and it may take effect at any time after 50.
//
// # How a table is read
//
// Tables have no fixed schema, so the reader infers one, in four steps:
//
//  1. Look at the first rows to find the separator and the header. Add rows of every other kind that the
//     table has (see sample and sampler).
//  2. Give each column a role, such as client, key or start (see layout). [Options].Columns takes precedence,
//     then well-known column names. Without a header, roles are guessed from the cells.
//  3. Interpret each row as a request, a result and an outcome (see rowReader and interpreter).
//  4. Split each operation into a start and an end event, sort the events, and pass them to a
//     [history.Assembler] (see sequencer). Rows that are already events are passed on directly.
//
// # Avoiding wrong guesses
//
// A wrong guess could produce a wrong verdict, so the reader follows these rules:
//
//   - If it detects that a table has two plausible readings, it returns an error that names the flag or the
//     edit that resolves the ambiguity. Roles guessed without a header are stated in a note.
//   - A vague error, such as "timeout" or "failed" in a status column, means an unknown outcome. As in Jepsen,
//     a definite failure requires proof that the operation had no effect.
//   - Operations of different clients on one key count as concurrent if their times merely touch.
//   - Unused columns and cells are reported in [history.History].Ignored, unless they are known or declared to
//     be irrelevant.
//   - Streaming never changes the result. If a later row contradicts an assumption behind events that were
//     already emitted, the reader returns [history.ErrNotStreamed], and the caller starts over.
package table
