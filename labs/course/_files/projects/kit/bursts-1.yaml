# Requests are held back and then arrive together. The node loses power as it serves some of these bursts.
format: 1
faults:
  # Clients time out, so that a retry arrives together with its original.
  - {kind: clog, at: 0s, for: 1900ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 2s, for: 20ms, nodes: [n1], when: [8 acks or 200ms]}
  - {kind: clog, at: 2100ms, for: 1900ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 4100ms, for: 20ms, nodes: [n1], when: [ack or 200ms]}
  # Writes overlap. The restarts that follow show whether the file has them in the order of their replies.
  - {kind: clog, at: 4200ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 4600ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 5s, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 5400ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 5800ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 6200ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 6600ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 7s, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 7400ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 7800ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 8200ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 8600ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 9s, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 9400ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 9800ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: clog, at: 10200ms, for: 300ms, quality: {hold: true}, links: [clients>n1]}
  # The power fails during an fsync, while other requests wait or read.
  - {kind: clog, at: 10600ms, for: 400ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 11050ms, for: 20ms, nodes: [n1], when: [2 fsyncs or 100ms, 200us]}
  - {kind: clog, at: 11150ms, for: 400ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 11600ms, for: 20ms, nodes: [n1], when: [3 fsyncs or 100ms, 200us]}
  - {kind: clog, at: 11700ms, for: 400ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 12150ms, for: 20ms, nodes: [n1], when: [4 fsyncs or 100ms, 200us]}
  - {kind: clog, at: 12250ms, for: 400ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 12700ms, for: 20ms, nodes: [n1], when: [2 fsyncs or 100ms, 200us]}
  - {kind: clog, at: 12800ms, for: 400ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 13250ms, for: 20ms, nodes: [n1], when: [3 fsyncs or 100ms, 200us]}
  - {kind: clog, at: 13350ms, for: 400ms, quality: {hold: true}, links: [clients>n1]}
  - {kind: power-loss, at: 13800ms, for: 20ms, nodes: [n1], when: [4 fsyncs or 100ms, 200us]}
