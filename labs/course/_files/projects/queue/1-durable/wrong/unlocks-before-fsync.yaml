about: The node releases its lock before it writes a record, so reads and retries see records that are not on disk.
kind: safety
edits:
  - file: main.go
    from: "\t\t\tdefer mu.Unlock()\n\t\t\tshard := shards"
    to: "\t\t\tshard := shards"
  - file: main.go
    from: "\t\t\tif shard.End() > end {"
    to: "\t\t\tstored := shard.End() > end\n\t\t\tmu.Unlock()\n\t\t\tif stored {"
loses: [Q1, Q2, Q3]
