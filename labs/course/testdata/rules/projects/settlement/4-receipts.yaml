rules:
  head: {wrong: two-views}
  receipt:
    about: A receipt has the head from the time of its entry.
    edits: [{file: proofs.go, from: "size := p.catchUp()\n\thead :=", to: "size := min(p.catchUp(), e.Index+1)\nhead :="}]
  consistency: {wrong: proof-of-current-size}
  linearizable:
    about: Each node serves heads from its own copy.
    edits: [{file: reads.go, from: "replica.Submit(Command{}, wait); err != nil {", to: 'replica.Submit(Command{}, wait); err != nil && kind != "get_head" {'}]
  receipt-at-once: {wrong: local-receipts}
  voided-has-receipt:
    about: A voided payment gets error 20.
    edits: [{file: proofs.go, from: 'e.State == "reserved"', to: 'e.State != "posted"'}]
  unknown-key:
    about: An unknown key gets error 11.
    edits: [{file: proofs.go, from: "&Error{KeyNotFound,", to: "&Error{Unavailable,"}]
  sizes-are-valid:
    about: A node that is cut off checks the sizes against its own copy, and replies with error 12.
    edits: [{file: reads.go, from: "replica.Submit(Command{}, wait); err != nil {", to: 'replica.Submit(Command{}, wait); err != nil && kind != "get_consistency" {'}]
  no-denial-without-majority:
    about: A get_receipt that times out gets error 20.
    edits:
      - {file: reads.go, from: "return nil, err", to: "if kind == \"get_receipt\" {\nerr = &Error{KeyNotFound, \"not found\"}\n}\nreturn nil, err"}
  leaf: {wrong: wrong-leaf}
  root:
    about: The hash of an inner node lacks the prefix 0x01.
    edits: [{file: merkle.go, from: "[]byte{1}, ", to: ""}]
  empty-root:
    about: The root of the empty tree is all zeros.
    edits: [{file: merkle.go, from: "return sha256.Sum256(nil)", to: "return Hash{}"}]
  hexadecimal:
    about: Hashes have uppercase digits.
    edits:
      - {file: merkle.go, from: '"crypto/sha256"', to: "\"bytes\"\n\"crypto/sha256\""}
      - {file: merkle.go, from: "hex.AppendEncode(nil, h[:])", to: "bytes.ToUpper(hex.AppendEncode(nil, h[:]))"}
  path:
    about: A left sibling goes to the front of the path.
    edits: [{file: merkle.go, from: "append(t.path(index, mid, hi), t.hash(lo, mid))", to: "append([]Hash{t.hash(lo, mid)}, t.path(index, mid, hi)...)"}]
  subproof:
    about: The proof includes the old root if old is a power of two.
    edits: [{file: merkle.go, from: "old == hi && lo == 0", to: "old == hi && lo == 0 && hi&(hi-1) != 0"}]
correct:
  proofs-from-own-copy:
    about: A node proves consistency from its own copy, and replies with error 11 if that copy stays too short.
    edits:
      - file: main.go
        from: 'handleRead(c, replica, "get_consistency", prover.consistency)'
        to: |-
          Handle(c, "get_consistency", func(_ string, r struct{ Old, New int }) (reply Body, err error) {
            if replica.View(func() { reply, err = prover.consistency(r) }); err != nil {
              replica.Submit(Command{}, wait/2)
              replica.View(func() { reply, err = prover.consistency(r) })
            }
            return reply, err
          })
      - {file: proofs.go, from: "&Error{Malformed,", to: "&Error{Unavailable,"}
