hours: 4 to 6
functions:
  - path: node/raft/log.go
    names: [raftLog.meta, raftLog.compact, raftLog.install]
  - path: node/raft/snapshot.go
    names:
      - Raft.compact
      - Raft.startStreaming
      - Raft.sendChunk
      - Raft.handleSnapshot
      - Raft.expectChunk
      - Raft.install
      - Raft.handleSnapshotReply
scripts:
  - snapshot_lagging_follower
  - snapshot_delayed_append
  - snapshot_stale
  - snapshot_resumes
  - snapshot_reordered
  - snapshot_keeps_log
  - snapshot_conflicting_log
tests:
  - package: node/raft
    run: ^TestLogAgreesWithAPlainList$
    rule: Compacting and installing keep the log's entries, indices and sizes right, however far the disk lags behind.
en:
  summary: Forget the beginning of the log, and bring the state to those who need it.
  questions:
    - Which entries may a server drop from its log without asking anybody?
    - What of the last dropped entry must be kept, and which two rules need it?
    - A snapshot arrives whose end the log holds already. What happens to the entries after it, and why?
    - A chunk is lost, or the receiver restarts in the middle. Who knows where to go on?
  hints:
    - First compact the log and nothing else (raftLog.meta, raftLog.compact, Raft.compact). Then follow
      node/raft/testdata/snapshot_lagging_follower.txt. Figure 13 of the paper has the receiver's rules.
    - A snapshot is named by its index and term. The receiver keeps r.staged with the number of the chunk that is due, and answers
      each chunk with that number; the sender fills the window that begins there. Raft.stage and Raft.keepIfEarly are given.
      What holds nothing beyond r.log.commit is answered with an AppendReply.
    - "install keeps the tail if the log holds (meta.Index, meta.Term), else it begins anew. The caller can keep only what it was
      handed. Afterwards base, commit and applied are meta.Index, and so are stable and handed, unless they lie in a tail
      that was kept. Raft.compact leaves margin entries, waits until there are twice as many, and spares those that the receiver of a
      snapshot needs (Raft.spareForReceivers)."
ja:
  summary: ログの先頭を捨て、状態を必要とするサーバへ届ける。
  questions:
    - 他のサーバに尋ねずに、自分のログから捨ててよいエントリはどれか。
    - 最後に捨てたエントリについて残すべき情報は何か。それを必要とする規則を2つ挙げよ。
    - スナップショットの最後のエントリがすでにログにある。その後に続くエントリはどうするべきか。それはなぜか。
    - チャンクが失われたり、受け手が途中で再起動したりした。どこから再開すべきかを知っているのは誰か。
  hints:
    - まずログの圧縮だけを書く（raftLog.meta、raftLog.compact、Raft.compact）。次に node/raft/testdata/snapshot_lagging_follower.txt を追う。受け手の規則は論文の図13にある。
    - スナップショットはインデックスとタームで識別される。受け手はr.stagedに次に必要なチャンクの番号を持ち、どのチャンクにもその番号で答える。送り手はその番号から始まるウィンドウ内の未送信チャンクを送る。Raft.stageとRaft.keepIfEarlyは用意されている。r.log.commitより先を含まないスナップショットにはAppendReplyで答える。
    - installは、ログが(meta.Index, meta.Term)を持つなら続きを残し、そうでなければ最初からやり直す。呼び出し側が残せるのは、すでに渡されたものだけである。その後、base、commit、appliedはmeta.Indexになり、stableとhandedも、残した続きの中を指している場合を除いてmeta.Indexになる。Raft.compactはmargin個のエントリを残し、その2倍たまるまで待ち、スナップショットの受け手が必要とするエントリは捨てない（Raft.spareForReceivers）。
