# The store replies slowly, so 250 ms after an acknowledgement the next holder of the lease is waiting for its read. The
# partition then holds back its write, which TCP delivers after the lease has expired and other requests have succeeded.
format: 1
faults:
  - {kind: slow, links: [store>api1, store>api2], at: 1s, for: 3s, quality: {delay: 400ms}}
  - {kind: partition, form: one-way, links: [api1>store, api2>store], at: 3s, for: 14s, when: [3 acks, 250ms]}
