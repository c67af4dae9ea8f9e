# Change the lines marked EDIT, then try the description, and test the store:
#   senkei system check system.yaml --runtime sim
#   senkei hunt system.yaml --runtime sim
# "senkei help systems.md" is the tutorial. "senkei system schema" prints every field.
system: "rpcstore"

# EDIT: the strongest model that the store promises: linearizable, sequential, causal, eventual or none.
# Add available: majority if a majority of the nodes must serve while the others are down, as in Raft.
# If a node cannot recover from a crash, as in a Raft without a disk, add crash: crash-stop.
promise: {consistency: linearizable}

nodes: 3
ports: {client: 0}  # by name; 0 lets Senkei choose the number
processes:
  server:
    package: "./server"  # the server's main package, which Senkei builds
    args:  # EDIT if these are wrong: the names are from the server's source, and the values are guesses
      - --id={{sum .Number -1}}
      - --cluster={{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$.Addr "client" $n}}{{end}}  # EDIT if a node must not list itself: .Others in place of .Nodes
      - --data={{.Data}}

# A node counts as started once it passes these checks. They must not need the other nodes.
ready:
  - tcp: client

# A Raft store also needs leader, replicas, a short log and short timeouts. See "Test a Raft store" in the tutorial.

# The client program performs the operations. EDIT its functions connect, read and write in client.go.
program:
  package: "./senkeiclient"
  objects: {register: [read, write]}
