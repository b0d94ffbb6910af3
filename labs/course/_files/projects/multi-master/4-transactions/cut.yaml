# The groups are separated while votes are on their way, so some decisions reach a prepared range very late.
format: 1
faults:
  - kind: slow
    at: 0s
    for: 600ms
    links: [n1>n4, n1>n5, n1>n6, n2>n4, n2>n5, n2>n6, n3>n4, n3>n5, n3>n6,
            n4>n1, n4>n2, n4>n3, n5>n1, n5>n2, n5>n3, n6>n1, n6>n2, n6>n3]
    quality: {delay: 150ms}
  - {kind: partition, form: halves, at: 350ms, for: 9300ms, nodes: [n1, n2, n3]}
