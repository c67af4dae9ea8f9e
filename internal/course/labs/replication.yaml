hours: 5 to 8
functions:
  - path: node/raft/quorum.go
    names: [Configuration.agreed]
  - path: node/raft/log.go
    names: [raftLog.matches, raftLog.merge, raftLog.conflict]
  - path: node/raft/progress.go
    names: [progress.accepted, progress.refused]
  - path: node/raft/replication.go
    names: [Raft.sendAppend, Raft.handleAppend, Raft.handleAppendReply, Raft.advanceCommit]
scripts:
  - replication_commit
  - replication_delayed_duplicate
  - commit_figure8
  - commit_figure8e
  - replication_lost_message
  - replication_reordered
  - replication_heartbeat_commit
  - replication_probing
  - replication_conflict_hint
  - replication_figure7
  - replication_old_answer
  - replication_leader_disk
en:
  summary: Bring every log in line with the leader's, and know what is committed.
  questions:
    - An Append arrives a second time, long after those that followed it. What must the log look like afterwards?
    - Up to which index may a follower commit, when its log is longer than what the message at hand covers?
    - A majority holds an entry. When is it nevertheless not committed?
    - Who owns the slice of entries of a message, and what happens to it if the log is changed in place?
  hints:
    - Play node/raft/testdata/replication_commit.txt with a pencil. An Append names the entry before its entries; that one must be
      there (§5.3). The reply says up to where both logs are known to agree, not how long the follower's log is.
    - merge removes something only where an entry of the same index has another term. The follower commits
      min(m.Commit, the last entry that this message verified). agreed sorts the values of the voters and takes the one that a
      majority has reached; the leader itself counts with what is durable, r.log.stable.
    - "advanceCommit looks up the term of the agreed index and commits only if that is the current term (§5.4.2, Figure 8). A refusal
      carries the last entry that may agree: conflict steps back over all entries of higher terms, on both sides. refused
      ignores what is older than what is known: index <= match, or another place than the one being probed."
ja:
  summary: すべてのログをリーダーのログに一致させ、何がコミットされたかを知る。
  questions:
    - あるAppendが、その後に続いたAppendよりずっと遅れてもう一度届いた。処理後のログはどうなっているべきか。
    - 手元のメッセージが扱う範囲より自分のログのほうが長いとき、フォロワーはどのインデックスまでコミットしてよいか。
    - 過半数のサーバがあるエントリを持っている。それでもコミットされたと言えないのはどのような場合か。
    - メッセージに含まれるエントリのスライスは誰のものか。ログをその場で書き換えると、それはどうなるか。
  hints:
    - node/raft/testdata/replication_commit.txt を紙と鉛筆で追う。Appendは送るエントリの直前のエントリを示し、受け手はそれを持っていなければならない（§5.3）。返事が示すのはフォロワーのログの長さではなく、両者のログが一致すると分かった位置である。
    - mergeがエントリを消すのは、同じインデックスのエントリのタームが異なるときだけである。フォロワーはm.Commitと「このメッセージで確認できた最後のエントリ」の小さいほうまでコミットする。agreedは投票権を持つサーバの値を整列し、過半数が到達した値を返す。リーダー自身は永続化されたr.log.stableで数える。
    - advanceCommitは合意されたインデックスのタームを調べ、現在のタームであるときだけコミットする（§5.4.2、図8）。拒否の返事は、まだ一致しうる最後のエントリを伝える。conflictは両側で、より大きいタームのエントリをまとめて飛ばす。refusedは、すでに分かっていることより古い拒否を無視する。
