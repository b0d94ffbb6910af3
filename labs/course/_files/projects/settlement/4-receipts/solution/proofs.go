package main

import "fmt"

// A Prover answers requests for heads and proofs. Its tree is derived from the journal, so it needs no storage of its own.
// Its methods run in View, one at a time.
type Prover struct {
	ledger *Ledger
	tree   Tree
}

// leaf returns the bytes of an entry in the tree.
func leaf(e Entry) []byte {
	text := fmt.Appendf(nil, "%d %s %s", e.Index, e.Key, e.State)
	for _, leg := range e.Legs {
		text = fmt.Appendf(text, " %s:%d", leg.Account, leg.Amount)
	}
	return text
}

// catchUp adds the journal's new entries to the tree, and returns the size of both.
func (p *Prover) catchUp() int {
	for _, e := range p.ledger.entries[p.tree.size:] {
		p.tree.add(leaf(e))
	}
	return p.tree.size
}

func (p *Prover) head(struct{}) (Body, error) {
	size := p.catchUp()
	return Body{"type": "head", "size": size, "root": p.tree.hash(0, size)}, nil
}

func (p *Prover) receipt(r struct{ Key string }) (Body, error) {
	e, known := p.ledger.latest[r.Key]
	if !known || e.State == "reserved" {
		return nil, &Error{KeyNotFound, "no final entry has this key"}
	}
	size := p.catchUp()
	head := Body{"size": size, "root": p.tree.hash(0, size)}
	return Body{"type": "receipt", "entry": e, "head": head, "proof": p.tree.path(e.Index, 0, size)}, nil
}

func (p *Prover) consistency(r struct{ Old, New int }) (Body, error) {
	if r.Old < 1 || r.Old > r.New || r.New > p.catchUp() {
		return nil, &Error{Malformed, "the sizes are out of range"}
	}
	return Body{"type": "consistency", "proof": p.tree.consistency(r.Old, 0, r.New)}, nil
}
