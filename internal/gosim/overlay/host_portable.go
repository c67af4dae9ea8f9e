//go:build portable

package overlay

// isPortable makes a build with the files of other systems refuse to simulate, as those systems do.
const isPortable = true
