// Package proofs caches the signatures that this process has created, so that simulated nodes can skip verifying them.
// The cache only saves CPU time: a hit gives the same result as verifying the signature.
package proofs

import (
	"hash/maphash"
	"sync"
)

// Proofs are the last signatures that were made. All nodes and clients of a simulation share one: so what one of them has signed the
// others need not work out again.
type Proofs struct {
	seed maphash.Seed
	lock sync.Mutex
	last [1 << 12]proof // by a hash of the token; a newer one takes the place of an older one
}

// A proof is a token and the public key whose owner has signed it.
type proof struct{ key, token string }

// New returns none.
func New() *Proofs { return &Proofs{seed: maphash.MakeSeed()} }

func (p *Proofs) place(token string) *proof {
	return &p.last[maphash.String(p.seed, token)%uint64(len(p.last))]
}

// Note remembers that the owner of a key has signed a token.
func (p *Proofs) Note(key []byte, token string) {
	p.lock.Lock()
	defer p.lock.Unlock()
	*p.place(token) = proof{string(key), token}
}

// Has says whether that is remembered.
func (p *Proofs) Has(key []byte, token string) bool {
	p.lock.Lock()
	defer p.lock.Unlock()
	return token != "" && *p.place(token) == proof{string(key), token}
}
