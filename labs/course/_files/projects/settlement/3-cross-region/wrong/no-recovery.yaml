about: Only the handler of a request drives a payment. After a crash or a timeout, no node finishes the payment.
kind: safety
edits:
  - {file: commit.go, from: "\tgo s.resume()\n", to: ""}
loses: [L2, L13]
