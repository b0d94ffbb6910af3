about: The consistency proof leads to the current tree, and not to the tree of the requested size.
kind: safety
edits:
  - {file: proofs.go, from: "consistency(r.Old, 0, r.New)", to: "consistency(r.Old, 0, p.tree.size)"}
loses: [L4]
