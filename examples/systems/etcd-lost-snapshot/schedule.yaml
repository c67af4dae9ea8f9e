# A follower misses enough entries to need a snapshot.
- {at: 2s, for: 3s, fault: kill, targets: follower}
# It loses power soon after installing the snapshot.
- {after: [step 1 is over, 200ms], for: 500ms, fault: power, targets: step-1}
