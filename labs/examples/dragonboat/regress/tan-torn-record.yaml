# A power loss during an append leaves a last record whose header is complete and whose data ends in zeros. Tan drops other
# kinds of torn records when it opens its log, but it returns this checksum error. The node panics at every start.
# A record tears only if it crosses a sector boundary, so the entries are padded.
# symptom: panic: .*tan: crc mismatch
# control: logdb=pebble
format: 1
lab: compose-dragonboat
compose: [../compose.yaml]
open: in dragonboat 076c7f6497dc, tan.IsInvalidRecord does not include ErrCRCMismatch
signature: ["crash/v4.panicNow: tan crc mismatch", R1/*]
seeds_suffice: lab's own tests check that this plan shows the bug
run: {on: sim, seed: 1, seeds: 16, time: 14s, set: "logdb=tan,padding=8000"}
faults:
  - {kind: power-loss, nodes: [n1], at: 1s, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n1], at: 4s, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n1], at: 7s, for: 100ms, step: "fsync=*.log"}
  - {kind: power-loss, nodes: [n1], at: 10s, for: 100ms, step: "fsync=*.log"}
