package live

import "syscall"

// OutsideSignals lists the signals that end a node from outside the run. Any other may come from the node's own failure.
var OutsideSignals = []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGKILL, syscall.SIGTERM}
