// Three peers keep a list of valid API tokens. Each peer issues and revokes tokens on its own, and regularly offers its
// valid tokens to the other peers. A revoked token leaves a tombstone, so that an offer cannot make it valid again.
package main

import (
	"maps"
	"slices"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/service"
)

// A change is a record of the log.
type change struct {
	Issued  []int `json:",omitempty"`
	Revoked []int `json:",omitempty"`
	At      time.Time
}

type rotation struct{ Issue, Revoke int }

type peer struct {
	peers rpc.Client

	mu         sync.Mutex
	log        disk.Log[change]
	valid      map[int]bool
	tombstones map[int]time.Time // when this peer learned of each revocation
}

func main() {
	p := &peer{valid: map[int]bool{}, tombstones: map[int]time.Time{}}
	p.log = disk.Open(p.apply)
	for _, host := range service.Hosts("PEERS") {
		if host != service.Name() {
			go service.Repeat("gossip with "+host, func() error { return p.gossip(host) })
		}
	}
	// The bug: a peer that was away for longer than the grace period still offers tokens whose tombstones are gone.
	if bug.On("purged-too-early") {
		go service.Repeat("purge tombstones", p.purge)
	}
	rpc.Serve(map[string]rpc.Handler{
		"rotate": service.Locked(&p.mu, p.rotate),
		"list":   service.Locked(&p.mu, p.list),
		"offer":  service.Locked(&p.mu, p.offer),
	})
}

func (p *peer) apply(c change) {
	for _, token := range c.Issued {
		p.valid[token] = true
	}
	for _, token := range c.Revoked {
		delete(p.valid, token)
		p.tombstones[token] = c.At
	}
}

func (p *peer) commit(c change) {
	if len(c.Issued)+len(c.Revoked) == 0 {
		return
	}
	c.At = time.Now()
	p.log.Commit(c)
	p.apply(c)
}

func (p *peer) revoked(token int) bool {
	_, ok := p.tombstones[token]
	return ok
}

func (p *peer) rotate(in rotation) (any, error) {
	c := change{Revoked: []int{in.Revoke}}
	if !p.revoked(in.Issue) {
		c.Issued = []int{in.Issue}
	}
	p.commit(c)
	return nil, nil
}

func (p *peer) list(any) ([]int, error) { return slices.Sorted(maps.Keys(p.valid)), nil }

// offer stores the tokens that are new to this peer, and returns the tokens that it knows to be revoked.
func (p *peer) offer(tokens []int) (revoked []int, err error) {
	var c change
	for _, token := range tokens {
		if p.revoked(token) {
			revoked = append(revoked, token)
		} else if !p.valid[token] {
			c.Issued = append(c.Issued, token)
		}
	}
	p.commit(c)
	return revoked, nil
}

func (p *peer) gossip(host string) error {
	p.mu.Lock()
	tokens := slices.Sorted(maps.Keys(p.valid))
	p.mu.Unlock()
	var revoked []int
	if err := p.peers.Call(host, "offer", tokens, &revoked); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.commit(change{Revoked: slices.DeleteFunc(revoked, p.revoked)})
	return nil
}

// purge forgets the tombstones that are older than the grace period.
func (p *peer) purge() error {
	cutoff := time.Now().Add(-scale.Duration())
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.tombstones, func(_ int, at time.Time) bool { return at.Before(cutoff) })
	return nil
}
