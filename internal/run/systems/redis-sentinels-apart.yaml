# Redis whose Sentinels are compose services of their own. A node's port "sentinel" leads to one of them.
like: redis-sentinel
# A server must be able to restart while its Sentinel is down.
ready:
  - {redis: [PING], port: redis, answers: [{match: PONG, is: ok}]}
form:
  - {on: every, redis: [ROLE], port: redis, answers: [{where: {"0": master}, is: ok}, {where: {"3": connected}, is: ok}]}
  - {on: every, redis: [SENTINEL, MASTERS], port: sentinel, answers: [{has: "0.3", is: ok}]}
# The compose file chooses the master's name, so this takes the first master: [[name, NAME, ip, HOST, ...]].
leader:
  redis: [SENTINEL, MASTERS]
  port: sentinel
  leader: "0.3"
  claims: {redis: [ROLE], port: redis, answers: [{where: {"0": master}, is: ok}]}
# By default, Sentinels wait 30 s before a failover, and 6 min before they repeat one that failed.
times: {recover: 8m}
