# Messages between the regions are lost, duplicated and reordered, and take up to 1.5 s longer.
format: 1
faults:
  - kind: slow
    form: region
    at: 0s
    for: 10s
    links: [n1>n4, n1>n5, n1>n6, n2>n4, n2>n5, n2>n6, n3>n4, n3>n5, n3>n6,
            n4>n1, n4>n2, n4>n3, n5>n1, n5>n2, n5>n3, n6>n1, n6>n2, n6>n3]
    quality: {jitter: 1500ms, loss_per_mille: 200, duplicate_per_mille: 200, reorder_per_mille: 1000}
