about: One command checks the fence of a commit and another moves the cursor, so the shard can change owners in between.
kind: safety
edits:
  - file: state.go
    from: "\tif !g.owns(r.Member, r.Shard, r.Generation) {\n\t\treturn refused(\"join again\")\n\t}\n\tg.cursors"
    to: "\tg.cursors"
  - file: main.go
    from: "{ return replica.Submit(Command{Commit: &r}, wait) })"
    to: "{\n\t\t\tcheck := Poll{r.Consumer, Read{Shard: r.Shard}, r.Generation}\n\
      \t\t\treply, err := replica.Submit(Command{Poll: &check}, wait)\n\
      \t\t\tif err != nil || reply[\"type\"] == \"refused\" {\n\t\t\t\treturn reply, err\n\t\t\t}\n\
      \t\t\treturn replica.Submit(Command{Commit: &r}, wait)\n\t\t})"
loses: [G2]
