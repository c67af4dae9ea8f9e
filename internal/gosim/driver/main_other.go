//go:build !linux || portable

package main

import "log"

func main() { log.Fatal("the simulation of Go stores needs Linux") }
