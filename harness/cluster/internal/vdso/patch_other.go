//go:build !linux || !amd64 || portable

package vdso

import "errors"

var errUnsupportedPlatform = errors.New("processes can be given clocks of their own only on Linux on x86-64")

// Set always fails on this platform.
func Set(int, Clock) error { return errUnsupportedPlatform }

// Get always fails on this platform.
func Get(int) (Clock, error) { return Clock{}, errUnsupportedPlatform }

// Available always returns an error on this platform.
func Available() error { return errUnsupportedPlatform }

// TrueTime returns the zero Now, because no clock can be set on this platform.
func TrueTime() Now { return Now{} }
