name: trial
canary: {profile: swarm, bug: stale-leader-local-read, blind: true, seeds: 1-200}
simulations:
- {profile: swarm, seeds: 1-20000, shards: 40}
- {profile: swarm, bug: fsync-after-ack, seeds: 1-4000, shards: 8}
