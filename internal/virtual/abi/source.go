package abi

import "embed"

// Source holds the files of this package that the overlay compiles into the standard library.
//
//go:embed abi.go sockets.go syscalls.go
var Source embed.FS
