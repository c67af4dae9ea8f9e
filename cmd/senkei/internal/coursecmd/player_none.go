//go:build !player

package coursecmd

// embeddedPage returns nil, because this build does not embed the page of "senkei play". The page takes a
// minute to build, so only release binaries embed it. They are built with the tag "player".
func embeddedPage() ([]byte, error) { return nil, nil }
