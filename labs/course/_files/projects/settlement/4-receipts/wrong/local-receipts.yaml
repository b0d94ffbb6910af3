about: Each node serves receipts from its own copy. A node that is cut off denies payments that the others have acknowledged.
kind: safety
edits:
  - file: main.go
    from: 'handleRead(c, replica, "get_receipt", prover.receipt)'
    to: |-
      Handle(c, "get_receipt", func(_ string, r struct{ Key string }) (reply Body, err error) {
      		replica.View(func() { reply, err = prover.receipt(r) })
      		return reply, err
      	})
loses: [L5, L9]
