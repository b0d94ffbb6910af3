about: A group checks its holds again when it posts a reserved payment. It then parks a payment that the other group has posted.
edits:
  - file: machine.go
    from: "m.reserve(p, -1)\n"
    to: "m.reserve(p, -1)\n\t\tif c.State == \"posted\" && m.refusal(p) == \"parked\" {\n\t\t\tc.State = \"parked\"\n\t\t}\n"
loses:
  - "no faults: L2"
  - "no faults: L3"
  - "no faults: L4"
  - "no faults: L5"
  - "no faults: L12"
  - "cut: A1"
  - "cut: L12"
  - "crashes: L2"
  - "crashes: L12"
  - "crashes: L13"
  - "unreliable links: L2"
  - "unreliable links: L12"
  - "unreliable links: L13"
