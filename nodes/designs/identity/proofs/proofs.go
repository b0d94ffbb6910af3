// Package proofs caches the signatures that this process has created, so that simulated nodes can skip verifying them.
// The cache only saves CPU time: a hit gives the same result as verifying the signature.
package proofs

import (
	"hash/maphash"
	"sync"
)

// Proofs is a fixed-size cache of recently signed tokens. All nodes and clients of a simulation share one cache, so a
// token that one of them has signed needs no verification by the others.
type Proofs struct {
	seed maphash.Seed
	lock sync.Mutex
	last [1 << 12]proof // indexed by a hash of the token; a collision evicts the older entry
}

// A proof is a signed token and the public key of its signer.
type proof struct{ key, token string }

// New returns an empty cache.
func New() *Proofs { return &Proofs{seed: maphash.MakeSeed()} }

func (p *Proofs) place(token string) *proof {
	return &p.last[maphash.String(p.seed, token)%uint64(len(p.last))]
}

// Note records that the owner of a public key has signed a token.
func (p *Proofs) Note(key []byte, token string) {
	p.lock.Lock()
	defer p.lock.Unlock()
	*p.place(token) = proof{string(key), token}
}

// Has reports whether the cache records that the owner of a public key has signed a token.
func (p *Proofs) Has(key []byte, token string) bool {
	p.lock.Lock()
	defer p.lock.Unlock()
	return token != "" && *p.place(token) == proof{string(key), token}
}
