package program

import "os"

// hasUnreadData always returns false on Windows.
//
// On other systems, Senkei uses it to tell when a client program has finished starting and begun to read its
// input. On Windows, Senkei sends the first operation without waiting, so that operation's latency includes the
// program's start-up time.
func hasUnreadData(*os.File) bool { return false }
