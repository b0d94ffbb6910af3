about: A second proposal replaces the logged decision, so a slow coordinator and the recovery can disagree.
kind: safety
edits:
  - file: shard.go
    from: "\tif r.Decision == nil {"
    to: "\tif true {"
loses: [S1, S3]
