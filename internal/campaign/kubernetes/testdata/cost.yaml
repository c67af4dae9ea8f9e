name: cost
simulations:
- {profile: swarm, seeds: 1-12000, shards: 2}
