//go:build !linux

package main

import "errors"

// save is needed only for faulty disks, which only Linux has.
func save(string, string) error { return errors.ErrUnsupported }
