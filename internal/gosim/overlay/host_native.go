//go:build !portable

package overlay

const isPortable = false
