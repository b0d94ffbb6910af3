about: A group checks its holds again when it posts a reserved payment. It then parks a payment that the other group has posted.
kind: safety
edits:
  - file: machine.go
    from: "m.reserve(p, -1)\n"
    to: "m.reserve(p, -1)\n\t\tif c.State == \"posted\" && m.refusal(p) == \"parked\" {\n\t\t\tc.State = \"parked\"\n\t\t}\n"
loses: [L2]
