# A slow disk makes a follower's apply loop lag behind its log.
- {at: 1s, for: 3s, every: 5s, fault: disk, targets: n3, trouble: slow, delay: 50ms}
# The follower misses entries, so it receives a snapshot while it is still taking older ones of its own.
- {at: 3s, for: 300ms, every: 5s, fault: reset, targets: n3}
# It is killed before it takes the next one.
- {at: 4s, for: 100ms, every: 5s, fault: kill, targets: n3}
