# The stream's leader is cut off from its peers, and goes on appending its clients' writes to its log.
- {at: 2s, for: 15s, fault: reset, targets: leader}
