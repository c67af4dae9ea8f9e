//go:build js && wasm

// Command wasm is the WebAssembly program in the player's page. It exposes a play.Caller to the page's scripts.
package main

import (
	"syscall/js"

	"senkei/internal/course/play"
	"senkei/workloads"
)

// The linker sets these variables to the name of the bug that was built into the node, if any, and to
// Senkei's version.
var builtWith, version string

func main() {
	p, err := play.New(1, play.Node{Bug: builtWith}, workloads.Named)
	if err != nil {
		panic(err)
	}
	c := play.Caller{Player: p, Version: version, Made: workloads.Register().Property}
	js.Global().Set("senkei", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return c.Call(args[0].String(), args[1].String())
	}))
	js.Global().Call("senkeiReady")
	select {} // stay alive to serve the page's calls
}
