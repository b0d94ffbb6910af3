# Five times, the regions are cut off from each other for 30 s, while slow messages are on their way.
format: 1
faults:
  - {kind: slow, form: region, at: 0s, for: 1s, nodes: [n1, n2, n3], quality: {delay: 150ms}}
  - {kind: partition, form: region, at: 0.8s, for: 30s, nodes: [n1, n2, n3], thin: true}
  - {kind: slow, form: region, at: 34s, for: 1s, nodes: [n1, n2, n3], quality: {delay: 150ms}}
  - {kind: partition, form: region, at: 34.8s, for: 30s, nodes: [n1, n2, n3], thin: true}
  - {kind: slow, form: region, at: 68s, for: 1s, nodes: [n1, n2, n3], quality: {delay: 150ms}}
  - {kind: partition, form: region, at: 68.8s, for: 30s, nodes: [n1, n2, n3], thin: true}
  - {kind: slow, form: region, at: 102s, for: 1s, nodes: [n1, n2, n3], quality: {delay: 150ms}}
  - {kind: partition, form: region, at: 102.8s, for: 30s, nodes: [n1, n2, n3], thin: true}
  - {kind: slow, form: region, at: 136s, for: 1s, nodes: [n1, n2, n3], quality: {delay: 150ms}}
  - {kind: partition, form: region, at: 136.8s, for: 30s, nodes: [n1, n2, n3], thin: true}
