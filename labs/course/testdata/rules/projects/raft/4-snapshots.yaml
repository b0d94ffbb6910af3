rules:
  takes-snapshots: {wrong: no-snapshots}
  discards-on-disk: {wrong: file-keeps-growing}
  discards-for-absent-followers:
    about: No node takes a snapshot while a follower lags.
    edits:
      - {file: consensus.go, from: "type raftNode struct {", to: "type raftNode struct {\nlagging bool"}
      - {file: consensus.go, from: "n.c.Snapshots == nil ||", to: "n.c.Snapshots == nil || n.lagging ||"}
      - {file: consensus.go, from: "slices.Sort(matches)", to: "slices.Sort(matches)\nn.lagging = matches[0] < n.last()-3"}
      - {file: consensus.go, from: '"commit": n.commit}', to: '"commit": n.commit, "lagging": n.lagging}'}
      - {file: consensus.go, from: "\tentries, _ :=", to: "n.lagging = b[\"lagging\"] == true\nentries, _ :="}
  sends-snapshots:
    about: A leader never sends its snapshot.
    edits: [{file: consensus.go, from: "if p.next <= n.base && !p.waiting {", to: "if false {"}]
  restarts-from-snapshot: {wrong: restart-skips-snapshot}
  reports-whole-indexes:
    about: A node counts the reported index of its last entry from its snapshot.
    edits: [{file: consensus.go, from: "LastIndex: n.last(),", to: "LastIndex: n.last() - n.base,"}]
  reports-covered-entry:
    about: A node reports an empty log if no entry follows its snapshot.
    edits: [{file: consensus.go, from: "LastIndex: n.last(),", to: "LastIndex: n.last() * min(1, n.last()-n.base),"}]
  keeps-padding:
    about: A node removes the padding from a command.
    edits:
      - file: consensus.go
        from: "raftEntry{0, command})"
        to: >-
          raftEntry{0, kitCommand{command.ID,
          string(kitEncode(listCommand{Value: kitDecode[listCommand]([]byte(command.Text)).Value}))}})
