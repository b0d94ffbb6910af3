rules:
  matches-protocol:
    about: A node acknowledges a send with the position 0, although positions start at 1.
    of: queue/2-replicated
    edits:
      - {file: main.go, from: 'replica.Submit(Command{Send: &r}, wait)', to: 'Body{"type": "send_ok", "seq": 0}, nil'}
  definite-errors:
    about: Submit reports a timeout with a definite error.
    of: queue/2-replicated
    edits: [{file: project.go, from: 'Timeout, "the command was not', to: 'Unavailable, "the command was not'}]
  idempotent-requests: {of: queue/4-mirrors, wrong: batch-applied-twice}
  deterministic: {of: queue/3-consumer-groups, wrong: unsorted-members}

  # These are the mistakes of the Raft project, in the library. The reference of a course without consensus uses it too.
  linearizable-reads: {of: queue/2-replicated, consensus: none, wrong: local-reads}
  same-commands:
    <<: &own {of: queue/2-replicated, consensus: none}
    about: A node applies its own commands at once, and does not replicate them.
    edits:
      - {file: consensus.go, from: 'wait, r.raft.submit)', to: 'wait, r.applier.committed)'}
  any-member:
    <<: *own
    about: Only n1 starts elections, so no other node can replace it.
    edits:
      - {file: consensus.go, from: 'n.quiet >= n.timeout {', to: 'n.quiet >= n.timeout && n.c.ID == "n1" {'}
  durable:
    <<: *own
    about: A node keeps all of its state only in memory.
    edits:
      - {file: consensus.go, from: 'n.file.Append(n.unsaved...)', to: ''}
  applies-in-order:
    <<: *own
    about: A node collects committed entries under its lock, but passes them to the applier after the unlock.
    edits:
      - {file: consensus.go, from: 'type raftNode struct {', to: "type raftNode struct {\nready []kitCommand"}
      - file: consensus.go
        from: "\t\tdefer n.mu.Unlock()\n\t\tterm :="
        to: "\t\tdefer func() {\nready := n.ready\nn.ready = nil\nn.mu.Unlock()\nfor _, command := range ready {\nn.committed(command)\n}\n}()\n\t\tterm :="
      - {file: consensus.go, from: 'n.committed(e.kitCommand)', to: 'n.ready = append(n.ready, e.kitCommand)'}
  applies-again:
    <<: *own
    about: A restarted node takes its whole log for applied.
    edits:
      - {file: consensus.go, from: "\tn.unsaved = nil\n\n", to: "\tn.unsaved, n.commit = nil, n.last()\n\n"}
  one-vote:
    <<: *own
    about: A node votes for several candidates in one term.
    edits:
      - {file: consensus.go, from: ' && (n.vote == "" || n.vote == from)', to: ''}
  votes-atomically:
    <<: *own
    about: A node releases its lock between checking that it has not voted and voting.
    edits:
      - file: consensus.go
        from: "\t\tn.setTerm(term, from)\n"
        to: "\t\tn.save()\n\t\tn.mu.Unlock()\n\t\tn.mu.Lock()\n\t\tn.setTerm(n.term, from)\n"
  election-restriction:
    <<: *own
    about: A node votes without comparing the candidate's log with its own.
    edits:
      - {file: consensus.go, from: 'term == n.term && upToDate', to: 'term == n.term && (upToDate || true)'}
  last-term-first:
    <<: *own
    about: A voter compares the lengths of the logs, and not their last terms.
    edits:
      - file: consensus.go
        from: 'pre, theirs, ours := b["pre"] == true, number(b["last_term"]), n.log[n.last()].Term'
        to: 'pre := b["pre"] == true'
      - {file: consensus.go, from: 'theirs > ours || theirs == ours && ', to: ''}
  current-votes:
    <<: *own
    about: A candidate counts a vote from an earlier term.
    edits:
      - {file: consensus.go, from: 'term == n.term && b["granted"] == true', to: 'b["granted"] == true'}
  each-voter-once:
    <<: *own
    about: A candidate counts its votes in an integer, so a duplicated reply counts twice.
    edits:
      - {file: consensus.go, from: 'n.preVotes[from] = true', to: 'n.preVotes[string(rune(len(n.preVotes)))] = true'}
      - {file: consensus.go, from: 'n.votes[from] = true', to: 'n.votes[string(rune(len(n.votes)))] = true'}
  refuses-old-leader:
    <<: *own
    about: A node accepts an append from the leader of an earlier term.
    edits:
      - {file: consensus.go, from: 'if term < n.term {', to: 'if false {'}
  log-matching:
    <<: *own
    about: A follower does not check the term of the entry before the new entries.
    edits:
      - {file: consensus.go, from: 'conflict != number(b["prev_term"]) {', to: 'false {'}
  truncates-at-conflict:
    <<: *own
    about: A follower truncates its log at every append, even at a late one without a conflict.
    edits:
      - file: consensus.go
        from: "\tfor _, v := range b[\"entries\"].([]any) {"
        to: "\tif index < n.last() {\n\t\tn.put(index, n.log[index])\n\t}\n\tfor _, v := range b[\"entries\"].([]any) {"
  commits-up-to-match:
    <<: *own
    about: A follower limits its commit index by the end of its log, and not by the last matching entry.
    edits:
      - {file: consensus.go, from: 'min(index, number(b["commit"]))', to: 'min(n.last(), number(b["commit"]))'}
  commits-own-term:
    <<: *own
    about: A leader commits an entry of an earlier term by counting its replicas (Figure 8 of the paper).
    edits:
      - {file: consensus.go, from: '; n.log[index].Term == n.term {', to: '; true {'}
      - {file: consensus.go, from: 'n.put(n.last()+1, raftEntry{Term: n.term})', to: ''}
  resets-match-index:
    <<: *own
    about: A leader keeps matchIndex from its earlier term.
    edits:
      - file: consensus.go
        from: 'type raftNode struct {'
        to: "var raftMatch = map[string]int{}\n\ntype raftNode struct {"
      - {file: consensus.go, from: '{next: n.last() + 1}', to: '{next: n.last() + 1, match: raftMatch[id]}'}
      - {file: consensus.go, from: "max(f.next, index+1)\n", to: "max(f.next, index+1)\nraftMatch[from] = f.match\n"}
  current-replies:
    <<: *own
    about: A leader accepts a reply to an AppendEntries of its earlier term.
    edits:
      - {file: consensus.go, from: 'f == nil || term != n.term', to: 'f == nil'}
      - file: consensus.go
        from: 'index, next := number(b["index"]), f.next'
        to: 'index, next := min(number(b["index"]), n.last()), f.next'
  saves-term:
    <<: *own
    about: A node keeps its term and its vote only in memory.
    edits:
      - {file: consensus.go, from: "\tn.unsaved = append(n.unsaved, Body{\"term\": term, \"vote\": vote})\n", to: ''}
  saves-vote:
    <<: *own
    about: A node saves its term, but not its vote.
    edits:
      - {file: consensus.go, from: '"vote": vote}', to: '"vote": ""}'}
  saves-entries:
    <<: *own
    about: A follower keeps the entries that it receives only in memory.
    edits:
      - file: consensus.go
        from: "\t\t\tn.put(index, e)\n"
        to: "\t\t\tn.put(index, e)\nn.unsaved = n.unsaved[:len(n.unsaved)-1]\n"
      - file: consensus.go
        from: 'n.put(number(r["index"]), raftReadEntry(entry))'
        to: "if number(r[\"index\"]) <= n.last()+1 {\nn.put(number(r[\"index\"]), raftReadEntry(entry))\n}"
  saves-before-voting:
    <<: *own
    about: A node sends its vote first, and saves it afterwards.
    edits:
      - file: consensus.go
        from: 'n.send(from, Body{"type": "raft_voted", "pre": pre, "granted": granted})'
        to: "lines := n.unsaved\nn.unsaved = nil\nn.send(from, Body{\"type\": \"raft_voted\", \"pre\": pre, \"granted\": granted})\nn.unsaved = lines\nn.save()"
  saves-before-acknowledging:
    <<: *own
    about: A follower releases its lock during the fsync, so it acknowledges a duplicate before the entries are durable.
    edits:
      - file: consensus.go
        from: "\treply(true, index)\n"
        to: "if lines := n.unsaved; len(lines) > 0 {\nn.unsaved = nil\nn.mu.Unlock()\nn.file.Append(lines...)\nn.mu.Lock()\nif n.term != term {\nreturn\n}\n}\n\treply(true, index)\n"
correct:
  no-empty-entry:
    <<: *own
    about: A new leader appends no entry of its own, and a follower commits only what the leader has committed.
    edits:
      - {file: consensus.go, from: 'n.put(n.last()+1, raftEntry{Term: n.term})', to: ''}
      - {file: consensus.go, from: 'n.majority == 2 &&', to: 'false &&'}
      - {file: consensus.go, from: 'n.majority > 2 && ', to: ''}
