hours: 3 to 5
functions:
  - path: node/raft/configuration.go
    names: [Configuration.apply]
  - path: node/raft/configurations.go
    names: [configurations.at, configurations.truncate]
  - path: node/raft/membership.go
    names:
      - Raft.Reconfigure
      - Raft.followConfiguration
      - Raft.dismissLeaving
      - Raft.promoteLearners
      - Raft.leaveIfRemoved
scripts:
  - membership_add
  - membership_one_at_a_time
  - membership_learner_does_not_count
  - membership_rolls_back
  - membership_remove_leader
  - membership_removed_does_not_disturb
en:
  summary: Change who belongs to the cluster while it works.
  questions:
    - From which moment on does a new configuration count, and for whom?
    - Why do majorities before and after overlap if one voter comes or goes, and why not if two do?
    - The entry that holds a configuration is cut off the log. Who belongs to the cluster now?
    - A leader removes itself. Who counts for the majority that commits this?
  hints:
    - Thesis §4.1 and §4.2. A change is an ordinary entry of the log, in force as soon as it is there. Begin with
      Configuration.apply, which is a function of values, and configurations.
    - Reconfigure refuses while another change is not committed, and until the leader has committed an entry of its own term
      (knowsCommit); that is the correction of 2015. A newcomer joins as a learner, which no majority counts.
    - "followConfiguration makes a progress for each new member (next is the end of the log + 1, catchUpTo the end of it, and
      heardAt and catchUpSince are now) and marks in leaving who is no member any more; dismissLeaving forgets those once that index is
      committed. Both keep r.lead.order up to date. promoteLearners ends a round when match >= catchUpTo and the learner has replied
      (heardAt >= catchUpSince), and promotes if the round took at most an election timeout. leaveIfRemoved waits for the commit."
ja:
  summary: 動いているクラスタの構成を変える。
  questions:
    - 新しい構成はいつから、誰にとって有効になるか。
    - 投票者が1台だけ増減するなら変更前後の過半数は必ず重なる。それはなぜか。2台同時ではなぜ重なるとは限らないのか。
    - 構成を含むエントリがログから切り捨てられた。今、クラスタに属するのは誰か。
    - リーダーが自分自身を外す。この変更をコミットする過半数には誰を数えるか。
  hints:
    - 博士論文の§4.1と§4.2を読む。構成の変更は普通のログエントリであり、ログに入った時点で有効になる。値だけを扱うConfiguration.applyとconfigurationsから始めるとよい。
    - Reconfigureは、前の変更がコミットされるまでと、リーダーが自分のタームのエントリをコミットするまで（knowsCommit）、変更を拒否する。後者は2015年の訂正である。新しいサーバは学習者（learner）として加わり、過半数には数えない。
    - followConfigurationは新しいメンバーごとにprogressを作り（nextはログの末尾+1、catchUpToは末尾、heardAtとcatchUpSinceは現在時刻）、メンバーでなくなったサーバのleavingに印を付ける。dismissLeavingは、そのインデックスがコミットされたら忘れる。どちらもr.lead.orderを更新する。promoteLearnersはmatchがcatchUpTo以上になり、学習者から応答があれば（heardAt >= catchUpSince）ラウンドを終え、選挙タイムアウト以内に終わっていれば昇格させる。leaveIfRemovedはコミットを待つ。
