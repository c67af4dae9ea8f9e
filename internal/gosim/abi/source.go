package abi

import "embed"

// Source holds the files of this package that the overlay compiles into the standard library.
//
//go:embed abi.go machine_amd64.go machine_arm64.go sockets.go traps.go
var Source embed.FS
