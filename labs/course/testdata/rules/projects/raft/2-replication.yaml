rules:
  consistency-check: {wrong: no-log-matching}
  repairs-logs:
    about: A leader does not lower nextIndex after a refusal.
    edits: [{file: consensus.go, from: "p.next = min(p.next, index+1)", to: ""}]
  truncates-at-conflict: {wrong: always-truncates}
  election-restriction: {wrong: longest-log-wins}
  commit-rule: {wrong: commits-old-terms}
  forwards:
    about: A leader ignores the commands that its followers forward.
    edits: [{file: consensus.go, from: "n.accept(raftReadEntry(b).kitCommand)", to: ""}]
  applies-in-order: {wrong: applies-after-unlock}
  at-most-once: {wrong: forgets-committed-ids}
  reports-commits:
    about: A node reports its commit index only while it does not lead, so the commit rule cannot be checked.
    edits:
      - file: consensus.go
        from: "CommitIndex: n.commit,"
        to: "CommitIndex: map[bool]int{true: n.commit}[n.progress == nil],"
correct:
  followers-commit-first:
    about: In a group of three, a follower commits an entry of the current term as soon as it has the entry.
    edits:
      - file: consensus.go
        from: 'n.commitTo(min(number(b["commit"]), index))'
        to: |-
          n.commitTo(min(number(b["commit"]), index))
          if n.quorum == 2 && n.termAt(index) == n.term {
            n.flush()
            n.commitTo(index)
          }
