// Package userimage classifies the errors about container images that a user has named.
package userimage

import "errors"

// ErrUnavailable marks an image that the Docker daemon neither has nor can build. Only the user can fix that, so the
// senkei command treats it as a wrong argument, and not as a failure of its own.
var ErrUnavailable = errors.New("the image is unavailable")
