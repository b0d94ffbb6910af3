# A1 is not checked: without pre-vote, a correct Raft can be unavailable during a partial partition.
run: multi-master --stage 2 --bin {bin} --time 20s --check S1,S2,S3,S4,S5,M1,R1 -- {bug}
bugs:
  - name: term-not-saved
    about: A node keeps its term and its vote only in memory.
    plan: plans/term-not-saved.yaml
  - name: follower-not-saved
    about: A follower keeps the entries that it receives only in memory.
  - name: no-election-restriction
    about: A node votes without comparing the candidate's log with its own.
  - name: longest-log-wins
    about: A voter compares the lengths of the logs, and not their last terms.
  - name: votes-twice
    about: A node votes for several candidates in one term.
    plan: plans/slow-elections.yaml
  - name: counts-old-votes
    about: A candidate counts a vote from an earlier term.
    plan: plans/counts-old-votes.yaml
  - name: accepts-old-leader
    about: A node accepts an append from the leader of an earlier term.
  - name: no-log-matching
    about: A follower does not check the term of the entry before the new entries.
  - name: always-truncates
    about: A follower truncates its log at every append, even at a late one without a conflict.
    plan: plans/late-appends.yaml
  - name: commits-past-match
    about: A follower limits its commit index by the end of its log, and not by the last matching entry.
  - name: commits-old-terms
    about: A leader commits an entry of an earlier term by counting its replicas (Figure 8 of the paper).
  - name: local-reads
    about: A leader answers read-only transactions from its own state.
