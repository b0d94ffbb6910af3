# All nodes of one group are killed while payments between the regions are in progress: first group A, then group B.
# Slow links, and a cut before each crash, leave payments unfinished at every step of the protocol.
format: 1
faults:
  - kind: slow
    form: region
    at: 0s
    for: 8s
    links: [n1>n4, n1>n5, n1>n6, n2>n4, n2>n5, n2>n6, n3>n4, n3>n5, n3>n6,
            n4>n1, n4>n2, n4>n3, n5>n1, n5>n2, n5>n3, n6>n1, n6>n2, n6>n3]
    quality: {delay: 300ms}
  - {kind: partition, form: region, at: 2s, for: 1500ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: region, at: 2500ms, for: 1s, nodes: [n1, n2, n3]}
  - {kind: partition, form: region, at: 8s, for: 1500ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: region, at: 8500ms, for: 1s, nodes: [n4, n5, n6]}
