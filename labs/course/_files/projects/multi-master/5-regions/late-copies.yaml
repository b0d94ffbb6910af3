# Messages between nodes arrive a second time, up to 8 s later.
format: 1
faults:
  - {kind: duplicate, form: late, at: 0s, for: 6s, nodes: [n1, n2, n3, n4, n5, n6], quality: {late_per_mille: 300, late_within: 8s}}
