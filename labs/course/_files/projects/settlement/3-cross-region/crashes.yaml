# All nodes of one group are killed while payments between the regions are in progress: first group A, then group B.
# A cut before each crash makes sure that some payments are unfinished.
format: 1
faults:
  - {kind: partition, form: region, at: 1s, for: 1500ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: region, at: 2s, for: 1s, nodes: [n1, n2, n3]}
  - {kind: partition, form: region, at: 6s, for: 1500ms, nodes: [n1, n2, n3]}
  - {kind: kill, form: region, at: 7s, for: 1s, nodes: [n4, n5, n6]}
