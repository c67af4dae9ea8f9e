package senkei

import _ "embed"

// Dockerfile is the repository's Dockerfile. Its targets node and agent build the images of the reference
// node and of its agent. For those, the build context must hold the Dockerfile, and the two static binaries in bin/.
//
//go:embed Dockerfile
var Dockerfile string
