package pipeline

import "io"

// RenderReport is the real renderer. Package report imports this package, so report_test.go has to pass it in.
var RenderReport func(io.Writer, *Result) error
