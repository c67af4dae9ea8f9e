hours: 3 to 5
functions:
  - path: node/raft/quorum.go
    names: [quorum, tally.record, tally.count]
  - path: node/raft/log.go
    names: [raftLog.upToDate]
  - path: node/raft/roles.go
    names: [Raft.becomeCandidate]
  - path: node/raft/election.go
    names:
      - Raft.resetElectionTimer
      - Raft.requestVotes
      - Raft.preCampaign
      - Raft.campaign
      - Raft.handlePreVote
      - Raft.handlePreVoteReply
      - Raft.handleVote
      - Raft.handleVoteReply
      - Raft.countVotes
      - Raft.hearLeader
scripts:
  - election_majority
  - cluster_of_one
  - election_one_vote_a_term
  - election_up_to_date_log
  - election_stale_vote
  - election_repeated_vote
  - election_split_vote
  - election_restart_keeps_vote
  - election_higher_term
  - election_leader_moves_timer
  - election_vote_moves_timer
  - election_refusal_keeps_timer
  - election_prevote_teaches_term
  - election_prevote_keeps_leader
  - election_vote_keeps_leader
  - election_stale_prevote
  - election_learners_do_not_count
  - lease_binds_without_leader
en:
  summary: Elect a leader, at most one a term.
  questions:
    - Which two values must a server never forget, and before which messages must they be durable?
    - A vote is asked for twice by the same candidate, because the network repeats messages. What is the second answer?
    - Three of five servers campaign at the same moment. How does it end, and what would happen if all timers were equal?
    - Which messages move the election timer on, and why does a refused vote not?
  hints:
    - Begin with the small ones, which decide nothing alone (quorum, tally, upToDate, resetElectionTimer), then follow one
      election through its messages in node/raft/testdata/election_majority.txt. Paper §5.2 and §5.4.1; thesis §9.6 for pre-votes.
    - A campaign has two rounds. preCampaign asks with term+1 and changes nothing that is persistent; once a majority grants,
      countVotes calls campaign, which raises the term and asks again. Only the PreVote request leaves through send.
      The Vote request and every reply must wait for the disk, and leave through sendAfterPersist. That includes refusals, also of a
      pre-vote or of an old leader, because they reveal this server's term. Look at r.hardDurable for when the own vote counts.
    - "handleVote refuses if the term is old, if r.hard.Vote names somebody else, or if the candidate's log is not up to date; else it
      stores the vote, resets the timer and grants. Step has raised the term before. handleVoteReply drops answers of other terms.
      countVotes compares granted with quorum(c.Voters()), leaves out the own vote until it is durable, and goes back to a
      follower when a majority refused. hearLeader refuses an old leader by an AppendReply with this server's own term and the Index of
      the message as Match; from a leader of this term it moves electionAt, heardUntil and leaseBoundUntil on."
ja:
  summary: リーダーを選出する。1つのタームにリーダーは高々1台である。
  questions:
    - サーバが決して忘れてはならない値は2つある。それは何か。また、どのメッセージを送る前に永続化されていなければならないか。
    - ネットワークが複製したために、同じ候補者から投票要求が2回届いた。2回目にはどう答えるべきか。
    - 5台のうち3台が同時に立候補した。どのように決着するか。全サーバの待ち時間が等しかったらどうなるか。
    - 選挙タイマーをリセットするのはどのメッセージか。投票を拒否したときにリセットしないのはなぜか。
  hints:
    - まず、それ自体では何も決めない小さな関数（quorum、tally、upToDate、resetElectionTimer）を書く。次にnode/raft/testdata/election_majority.txt で1回の選挙のメッセージを追う。論文の§5.2と§5.4.1、事前投票は博士論文の§9.6を読むこと。
    - 選挙は2段階である。preCampaignはターム+1で尋ねるだけで、永続状態を何も変えない。過半数が同意するとcountVotesがcampaignを呼び、そこで初めてタームを上げて投票を求める。sendで送るのはPreVoteの要求だけである。Voteの要求とすべての返事は、ディスクへの書き込みを待つ必要があるのでsendAfterPersistで送る。事前投票や古いリーダーへの拒否も、自分のタームを伝えるので例外ではない。自分の票をいつ数えてよいかはr.hardDurableが教えてくれる。
    - handleVoteは、タームが古い場合、r.hard.Voteが別の候補者である場合、候補者のログが自分より古い場合に拒否する。それ以外では投票先を記録し、タイマーをリセットして同意する（タームはStepがすでに上げている）。handleVoteReplyは別のタームの返事を捨てる。countVotesは同意数をquorum(c.Voters())と比べる。自分の票は永続化されるまで数えず、過半数に拒否されたらフォロワーに戻る。hearLeaderは古いリーダーに対し、自分のタームと、Matchに元のメッセージのIndexを入れたAppendReplyで拒否を返す。現在のリーダーから届いたときは、electionAt、heardUntil、leaseBoundUntilを先に進める。
