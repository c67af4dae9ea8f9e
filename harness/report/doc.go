// Package report renders a run and its verdict as a single HTML page.
//
// Fill in a [Report] and pass it to [Write]. [Markdown] gives a short summary of the same Report,
// and [Drawing] renders a message trace as a standalone SVG.
//
// The page needs no network and never exceeds [MaxBytes]: if not all operations fit, it draws a
// sample that favours the violation. All text from the run is treated as untrusted, and a content
// security policy allows only the page's own style sheet and scripts, which are embedded from the
// assets directory. The package checks nothing and reads no clock, so the same Report always
// produces the same bytes.
package report
