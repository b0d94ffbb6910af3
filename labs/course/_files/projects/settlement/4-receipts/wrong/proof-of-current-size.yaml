about: The consistency proof leads to the current tree, and not to the tree of the requested size.
edits:
  - {file: proofs.go, from: "consistency(r.Old, 0, r.New)", to: "consistency(r.Old, 0, p.tree.size)"}
loses: ["no faults: L4", "slow links: L4", "partitions: L4", "power loss: L4"]
