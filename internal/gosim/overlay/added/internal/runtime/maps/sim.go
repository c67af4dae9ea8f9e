//go:build ignore

package maps

import _ "unsafe" // for linkname

//go:linkname simRand runtime.SimRand
func simRand() uint64
