hours: 3 to 5
functions:
  - path: node/raft/log.go
    names: [raftLog.takeUnstable, raftLog.stableTo, raftLog.takeCommitted]
  - path: node/raft/raft.go
    names: [Raft.Persisted]
  - path: node/storage/write.go
    names: [endsGroup, group.write, WriteAll]
scripts:
  - cluster_of_one
  - election_restart_keeps_vote
  - replication_leader_disk
  - replication_outlived_write
  - read_waits_for_state
  - checkquorum_disk
  - checkquorum_busy_disk
tests:
  - package: node/storage
    run: ^TestWriteAllGroupsWrites$
    rule: Group commit. One sync makes the entries of many clients durable, and only then are they told (thesis §10.2.1).
  - package: node/storage
    run: ^TestGroupedWritesEqualSingleWrites$
    rule: Writing together leaves what writing one by one leaves.
en:
  summary: Know what is durable, write many things at once, and promise nothing before.
  questions:
    - What does a loss of power take away that the end of a process does not?
    - A write is under way while another leader replaces the entries that it holds. What does its end say of the log?
    - Why may an entry be committed although this leader's own disk does not hold it yet?
    - Why must the state of the store never get ahead of the log on the same disk?
  hints:
    - There are three indices. handed is what the disk was asked to write, stable what it has written, commit what a majority has.
      The drawing at the top of node/raft/log.go shows them.
    - takeUnstable returns what lies after handed and moves handed to the end. stableTo believes an index only if the entry there
      still has the term that was written. takeCommitted stops at the smaller of commit and stable.
    - "Persisted raises stable, keeps the hard state that is durable, notes the time in diskWaitsAt, and then lets the role draw its
      conclusion: a leader counts for commitment, a candidate counts its own vote. WriteAll gathers Persist and Apply effects. It writes
      the group before any other effect, when the group is full, and at the end: all Persists in one call, then the changes. A Persist
      that installs a snapshot ends the group too, and is the first of the next one."
ja:
  summary: 何が永続化されたかを把握し、多くの書き込みをまとめ、それより先には何も約束しない。
  questions:
    - プロセスの終了では失われず、停電では失われるものは何か。
    - あるエントリの書き込み中に、別のリーダーがそのエントリを置き換えた。書き込みの完了はログについて何を意味するか。
    - リーダー自身のディスクにまだ書かれていないエントリを、コミットしてよいのはなぜか。
    - 状態機械の状態が、同じディスク上のログより先に進んではならないのはなぜか。
  hints:
    - 3つのインデックスがある。handedはディスクに書き込みを頼んだ位置、stableは書き込みが終わった位置、commitは過半数が持つ位置である。node/raft/log.go の冒頭に図がある。
    - takeUnstableはhandedより後のエントリを返し、handedを末尾まで進める。stableToは、その位置のエントリが書き込んだときと同じタームである場合だけ信用する。takeCommittedはcommitとstableの小さいほうで止まる。
    - Persistedはstableを進め、永続化されたhard stateを覚え、diskWaitsAtに時刻を記録してから、役割に応じて次に進む。リーダーならコミットを判定し、候補者なら自分の票を数える。WriteAllはPersistとApplyをグループにまとめ、それ以外の効果の前と、グループが満杯になったときと、最後に書き出す。すべてのPersistを1回の呼び出しで書き、その後に状態の変更を書く。スナップショットをインストールするPersistの前でもグループを書き出し、そのPersistは次のグループの先頭に入れる。
