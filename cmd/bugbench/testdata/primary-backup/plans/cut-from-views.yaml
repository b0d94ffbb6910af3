# Each server in turn loses the view service, but still reaches the other servers.
format: 1
faults:
  - {kind: partition, form: link, links: [n1>views, views>n1], at: 1s, for: 4s}
  - {kind: partition, form: link, links: [n2>views, views>n2], at: 7s, for: 4s}
  - {kind: partition, form: link, links: [n3>views, views>n3], at: 13s, for: 4s}
