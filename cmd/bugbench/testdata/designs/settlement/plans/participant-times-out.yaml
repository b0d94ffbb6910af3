# The leaders in EU lose their links to the other leaders as a decision is sent. All keep their majorities.
format: 1
faults:
  - {kind: partition, form: link, at: 2s, for: 130s, step: resolve, links: [l1>l2, l2>l1, l1>l4, l4>l1, l6>l2, l2>l6, l6>l4, l4>l6]}
