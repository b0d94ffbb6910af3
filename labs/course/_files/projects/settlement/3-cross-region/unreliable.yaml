# For 3 s, messages between the regions are lost, but some arrive 1 to 6 s later, in any order.
# Then messages are lost, duplicated, and delayed by up to 1 s.
format: 1
faults:
  - kind: duplicate
    form: late
    at: 0s
    for: 3s
    links: [n1>n4, n1>n5, n1>n6, n2>n4, n2>n5, n2>n6, n3>n4, n3>n5, n3>n6,
            n4>n1, n4>n2, n4>n3, n5>n1, n5>n2, n5>n3, n6>n1, n6>n2, n6>n3]
    quality: {loss_per_mille: 1000, late_per_mille: 200, late_within: 6s}
  - kind: slow
    form: region
    at: 4s
    for: 6s
    links: [n1>n4, n1>n5, n1>n6, n2>n4, n2>n5, n2>n6, n3>n4, n3>n5, n3>n6,
            n4>n1, n4>n2, n4>n3, n5>n1, n5>n2, n5>n3, n6>n1, n6>n2, n6>n3]
    quality: {jitter: 1s, loss_per_mille: 200, duplicate_per_mille: 200}
