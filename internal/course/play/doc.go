// Package play implements the interactive player: a simulated cluster of five servers that a user watches and disturbs
// in a browser. The servers run the reference node's own code in the simulator, compiled to WebAssembly.
//
// A Player records every action in a simulation.Plan. Because simulations are deterministic, the plan is enough
// to rewind the session, to share it as a link, and to repeat it with "senkei replay". The page's scripts call
// the Player through a Caller, and draw its Frame. The package reads no clock: the page decides how fast
// virtual time passes.
package play
