// Command arm64 compiles main packages for a simulation on arm64, only to fill Go's build cache.
//
//	arm64 PACKAGE...
//
// The emulated machine of boot.sh shares that cache. It then only has to link, and need not compile.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"

	"senkei/internal/gosim/overlay"
)

func main() {
	log.SetFlags(0)
	if err := compile(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func compile(packages []string) error {
	dir, err := os.MkdirTemp("", "senkei-arm64-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	for _, pkg := range packages {
		target := overlay.Target{Package: pkg, Arch: "arm64", Output: filepath.Join(dir, "program")}
		if err := overlay.Build(context.Background(), target); err != nil {
			return err
		}
	}
	return nil
}
