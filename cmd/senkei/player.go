//go:build player

package main

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"io"
)

// Only release binaries embed the page of `senkei play`. They are built with the tag "player". Other builds get
// embeddedPage from player_none.go, so keep the two in step.

//go:embed senkei-play.html.gz
var packedPage []byte

// embeddedPage returns the player page embedded in this binary.
func embeddedPage() ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packedPage))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}
