name: live
runs:
  systems: [node]
  workloads: [register, set, queue, bank]
  faults: [kill, "pause,partition"]
  runtimes: [local]
  seeds: 1-3
  time: 10s
  arguments: [--rate=100, --ops-per-key=100]
