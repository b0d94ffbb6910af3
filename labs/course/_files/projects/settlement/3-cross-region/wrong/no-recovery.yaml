about: Only the handler of a request drives a payment. After a crash or a timeout, no node finishes the payment.
edits:
  - {file: commit.go, from: "\tgo s.resume()\n", to: ""}
loses: ["crashes: L2", "crashes: L13", "crashes: R1", "unreliable links: L13"]
