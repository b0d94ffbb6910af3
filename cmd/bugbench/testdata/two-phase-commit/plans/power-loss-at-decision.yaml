# The coordinator and a slow participant lose power after the other participant has committed.
format: 1
faults:
  - {kind: disk, form: slow, nodes: [p2], damage: {form: slow, delay: 100ms}, at: 0.5s, for: 1s}
  - {kind: power-loss, nodes: [coordinator, p2], at: 1.4s, for: 200ms}
  - {kind: disk, form: slow, nodes: [p2], damage: {form: slow, delay: 100ms}, at: 4.5s, for: 1s}
  - {kind: power-loss, nodes: [coordinator, p2], at: 5.4s, for: 200ms}
  - {kind: disk, form: slow, nodes: [p2], damage: {form: slow, delay: 100ms}, at: 8.5s, for: 1s}
  - {kind: power-loss, nodes: [coordinator, p2], at: 9.4s, for: 200ms}
  - {kind: disk, form: slow, nodes: [p2], damage: {form: slow, delay: 100ms}, at: 12.5s, for: 1s}
  - {kind: power-loss, nodes: [coordinator, p2], at: 13.4s, for: 200ms}
  - {kind: disk, form: slow, nodes: [p2], damage: {form: slow, delay: 100ms}, at: 16.5s, for: 1s}
  - {kind: power-loss, nodes: [coordinator, p2], at: 17.4s, for: 200ms}
