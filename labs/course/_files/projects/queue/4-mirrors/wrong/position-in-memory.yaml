about: The leader keeps the mirror's position in a variable, and advances it even if the batch was not committed.
kind: liveness
edits:
  - file: main.go
    from: "\tfor range time.Tick(pullEvery) {"
    to: "\tends := map[string]int{}\n\tfor range time.Tick(pullEvery) {"
  - file: main.go
    from: "\t\tends := map[string]int{}\n\t\treplica"
    to: "\t\treplica"
  - file: main.go
    from: "ends[name] = shard.End()"
    to: "ends[name] = max(ends[name], shard.End())"
  - file: main.go
    from: "\t\t\treplica.Submit(Command{Copy: &got}, wait)\n"
    to: "\t\t\treplica.Submit(Command{Copy: &got}, wait)\n\t\t\tfor name, records := range got.Records {\n\t\t\t\tends[name] = records[len(records)-1].Seq\n\t\t\t}\n"
loses: [C1]
