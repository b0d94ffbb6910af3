# A power loss during an append leaves a last record whose header is complete and whose data ends in zeros. Tan drops other
# kinds of torn records when it opens its log, but it returns this checksum error. The node panics at every start.
# A record tears only if it crosses a sector boundary, so the plan has many power losses.
# symptom: panic: tan: crc mismatch
# control: logdb=pebble
format: 1
lab: compose-dragonboat
compose: [../compose.yaml]
open: in dragonboat 076c7f6497dc, tan.IsInvalidRecord does not include ErrCRCMismatch
run: {on: sim, seed: 1, seeds: 8, time: 20s, rate: 400, set: "logdb=tan"}
faults:
  - {kind: power-loss, nodes: [n1], at: 0s, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n2], at: 500ms, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n3], at: 1000ms, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n1], at: 1500ms, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n2], at: 2000ms, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n3], at: 2500ms, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n1], at: 3000ms, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n2], at: 3500ms, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n3], at: 4000ms, for: 100ms, step: "fsync=*.log"}
