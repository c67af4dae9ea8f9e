//go:build player

package coursecmd

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"io"
)

// Only release binaries, which are built with the tag "player", embed the page of "senkei play". Other builds get
// embeddedPage from player_none.go.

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
