# Messages overtake each other, first everywhere and then only between the groups. Some arrive again much later.
format: 1
faults:
  - {kind: slow, form: all, at: 0s, for: 4s, nodes: [n1, n2, n3, n4, n5, n6], quality: {jitter: 100ms}}
  - {kind: slow, form: all, at: 4s, for: 5s, nodes: [n1, n2, n3, n4, n5, n6], quality: {jitter: 350ms}}
  - kind: slow
    at: 9s
    for: 5s
    links: [n1>n4, n1>n5, n1>n6, n2>n4, n2>n5, n2>n6, n3>n4, n3>n5, n3>n6,
            n4>n1, n4>n2, n4>n3, n5>n1, n5>n2, n5>n3, n6>n1, n6>n2, n6>n3]
    quality: {jitter: 900ms, late_per_mille: 200, late_within: 2s}
