// Package docker runs a cluster in Docker containers. Create a Runtime with [New] and call its Start method.
// [Heal] removes the resources that a dead Senkei process left behind.
//
// A node consists of one container for each of its programs, and one "net container", much like the pause
// container of a Kubernetes pod. The net container owns the network namespace. It runs senkei-agent, "the agent",
// which injects network faults. The program containers join its namespace and keep their data in a volume. A node can
// therefore be killed, paused and restarted without losing its address or its network faults.
//
// One more container, the relay, carries commands from the daemon's API to the agents, whose ports are not published.
// Clients dial a "gate" on 127.0.0.1, a proxy in this process that refuses connections while its node does not listen.
// A request to a dead node therefore fails, as it does with local processes. Another proxy forwards UDP.
//
// A program that is given as a binary runs without any privileges. If the daemon runs on this machine, the program sees
// the system folders and its own files, read-only. One that is given as an image runs as it would under "docker run".
//
// The services of a compose file run the same way, each as a node with one program. Services that are not
// nodes, such as an init job, are called helpers. Each helper gets a net container too, so that its host name
// resolves even before it starts.
//
// The package uses only the daemon's API and never pulls an image. It touches only containers, networks and
// volumes that carry Senkei's labels.
package docker
