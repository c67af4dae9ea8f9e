// Package serve serves an output directory as web pages: a list of runs, a single run, a comparison of two runs, a live
// view of a run in progress, and campaigns. Start at [Open] and [Store.Handler].
//
// The server is read-only. It reaches files only through an [os.Root], so no path or symbolic link leads
// out of the directory, and it treats all their content as untrusted. It keeps no state other than a cache
// of those files.
package serve
