about: The node acknowledges a move and leaves range M in group A. The west then needs the east for its own range.
kind: skips-topic
edits:
  - {file: main.go, from: "\"move_range_ok\"}, s.Move(m)", to: "\"move_range_ok\"}, nil"}
loses: [S7, A1]
