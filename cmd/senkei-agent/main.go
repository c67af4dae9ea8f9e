// Command senkei-agent injects network faults for one node. It runs as the first process of the container
// that provides the node's network namespace. It is the same program as "senkei agent"; see package
// harness/cluster/agent/command.
package main

import (
	"os"

	"senkei/harness/cluster/agent/command"
)

func main() { os.Exit(command.Main()) }
