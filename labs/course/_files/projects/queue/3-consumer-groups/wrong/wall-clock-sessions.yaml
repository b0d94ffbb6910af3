about: Sessions are timed by the wall clock, so a consumer that crashes while the clock is ahead keeps its shards.
kind: liveness
edits:
  - file: main.go
    from: "cmp.Or(since[s], time.Now())"
    to: "cmp.Or(since[s], time.UnixMilli(time.Now().UnixMilli()))"
loses: [G4]
