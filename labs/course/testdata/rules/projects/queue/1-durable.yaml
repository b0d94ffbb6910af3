rules:
  positions:
    about: Positions are counted over all shards together.
    edits:
      - {file: shard.go, from: "type recordID", to: "var total int\n\ntype recordID"}
      - {file: shard.go, from: "s.Add(Record{s.End() + 1,", to: "total++\ns.Add(Record{total,"}
      - {file: shard.go, from: '"seq": s.End()}', to: '"seq": total}'}
  immutable:
    about: A shard blanks the value of a record when 20 newer ones exist.
    edits:
      - file: shard.go
        from: "s.records = append(s.records, r)"
        to: "s.records = append(s.records, r)\nif r.Seq > 20 { s.records[r.Seq-21].Value = \"\" }"
  retry:
    about: A shard recognizes only a retry of each producer's last record.
    edits: [{file: shard.go, from: "; stored {", to: "; stored && r.Number == s.highest[r.Producer] {"}]
  overtaken:
    about: An overtaken send is stored.
    edits: [{file: shard.go, from: "r.Number < s.highest[r.Producer]", to: "false"}]
  overtaken-is-no-error:
    about: An overtaken send gets a timeout error.
    edits: [{file: shard.go, from: '"type": "refused", "why": why', to: '"type": "error", "code": 0, "text": why'}]
  appends:
    about: The highest number of a producer is kept for the whole node, so a send to another shard causes a refusal.
    edits:
      - {file: shard.go, from: "type recordID", to: "var highest = map[string]int{}\n\ntype recordID"}
      - {file: shard.go, from: "highest: map[string]int{}", to: "highest: highest"}
  any-value:
    about: A value ends at its first line break.
    edits:
      - {file: shard.go, from: 'import "slices"', to: "import \"slices\"\nimport \"strings\""}
      - {file: shard.go, from: "r.Number, r.Value}", to: 'r.Number, strings.Split(r.Value, "\n")[0]}'}
  end:
    about: The field end is the position of the last record in the reply.
    edits: [{file: shard.go, from: '"end": s.End()', to: '"end": min(s.End(), r.After+r.Max)'}]
  starts-after:
    about: A read includes the record at after.
    edits: [{file: shard.go, from: "s.After(r.After, r.Max)", to: "s.After(max(r.After-1, 0), r.Max)"}]
  at-most-max:
    about: A read returns one record too many.
    edits: [{file: shard.go, from: "s.After(r.After, r.Max)", to: "s.After(r.After, r.Max+1)"}]
  at-least-one:
    about: A read returns one record too few.
    edits: [{file: shard.go, from: "s.After(r.After, r.Max)", to: "s.After(r.After, r.Max-1)"}]
  beyond-the-end:
    about: A read beyond the end gets an error.
    edits:
      - file: shard.go
        from: "Read(r Read) Body {"
        to: 'Read(r Read) Body { if r.After > s.End() { return Body{"type": "error", "code": 11} }'
  durable: {wrong: no-fsync}
  shown-is-durable: {wrong: unlocks-before-fsync}
  rules-after-restart: {wrong: forgets-numbers}
  recovers:
    about: After a restart, the node serves no send for 7 s.
    edits:
      - {file: main.go, from: 'import "sync"', to: "import \"sync\"\nimport \"time\"\nvar started = time.Now()"}
      - file: main.go
        from: "r Send) (Body, error) {"
        to: 'r Send) (Body, error) { if len(lines) > 0 && time.Since(started) < 7*time.Second { return nil, &Error{Unavailable, ""} }'
  served-share:
    about: The node rejects every third send.
    edits:
      - {file: main.go, from: "shards := Shards{}", to: "shards, sends := Shards{}, 0"}
      - file: main.go
        from: "shard := shards.Get(r.Shard)"
        to: "if sends++; sends%3 == 0 { return nil, &Error{Unavailable, \"\"} }\nshard := shards.Get(r.Shard)"
  final-requests:
    about: The node does not serve a long read of one shard.
    edits:
      - file: shard.go
        from: "Read(r Read) Body {"
        to: 'Read(r Read) Body { if r.Max > 50 && r.Shard == "A/1" { return Body{"type": "error", "code": 0} }'
  syncs-folder:
    about: The node does not sync the folder of its new file.
    edits: [{file: node.go, from: "return dir.Sync()", to: "return nil"}]
correct:
  sporadic-errors:
    about: A read returns at most three records, and 3% of the sends get a timeout error after they took effect.
    edits:
      - {file: shard.go, from: "s.After(r.After, r.Max)", to: "s.After(r.After, min(r.Max, 3))"}
      - {file: main.go, from: "shards := Shards{}", to: "shards, sends := Shards{}, 0"}
      - {file: main.go, from: "return reply, nil", to: "if sends++; sends%33 == 0 { return nil, &Error{Timeout, \"\"} }\nreturn reply, nil"}
