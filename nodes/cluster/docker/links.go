package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
)

// A harm is an active link fault: one call of Degrade that has not been healed.
type harm struct {
	links   []nodes.Link
	quality nodes.Quality
}

const (
	proofTimeout = 5 * time.Second // for a probe to come over a healed link
	thousand     = 1000
)

// checkQuality returns an error if a probability or a delay is out of range.
func checkQuality(q nodes.Quality) error {
	for _, perMille := range []int{q.LossPerMille, q.DuplicatePerMille, q.ReorderPerMille, q.CorruptPerMille} {
		if perMille < 0 || perMille > thousand {
			return fmt.Errorf("docker: degrade: the probability %d per mille is not between 0 and 1000", perMille)
		}
	}
	if q.Delay < 0 || q.Jitter < 0 {
		return fmt.Errorf("docker: degrade: the delay (%s) and the jitter (%s) must not be negative", q.Delay, q.Jitter)
	}
	return nil
}

// neverInContainers returns why the link fault q cannot be injected into containers on any machine, or "" if it can.
func neverInContainers(q nodes.Quality) string {
	if q.Spread != nodes.Constant {
		return "containers support only a constant delay with jitter: for a delay distribution, " +
			"use the simulator or the process runtime"
	}
	if q.LatePerMille > 0 {
		return "containers cannot deliver late duplicates: use the simulator or the process runtime"
	}
	return ""
}

// Opaque is a marker method: faults cannot target individual messages in this cluster, because its services use TCP.
func (c *Compose) Opaque() {}

// between reports whether both ends of a link are services.
func (c *Compose) between(l nodes.Link) bool { return c.index[l.From] != nil && c.index[l.To] != nil }

// Refuses returns the reason why a fault cannot be injected into these links, or "" if it can.
func (c *Compose) Refuses(links []nodes.Link, q nodes.Quality) string {
	started := c != nil && c.engine != nil
	if started {
		links = slices.DeleteFunc(slices.Clone(links), func(l nodes.Link) bool { return !c.between(l) })
	}
	if q.DuplicatePerMille+q.ReorderPerMille+q.CorruptPerMille > 0 && (!started || len(links) > 0) {
		return "services speak TCP to each other, which hides duplicated, reordered and corrupted packets"
	}
	if why := neverInContainers(q); why != "" || !started || len(links) == 0 {
		return why
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range links {
		for _, id := range []nodes.ID{l.From, l.To} {
			if why := c.index[id].place.noFaults; why != "" {
				return fmt.Sprintf("service %s %s, so network faults cannot be injected on its links", id, why)
			}
		}
	}
	if no := refuses(c.can, q); no != nil {
		return no.Error()
	}
	return ""
}

// Degrade cuts or slows links, or makes them lose packets, until heal is called. Faults of one link add up. heal returns
// when packets pass again. Faults of links with clients apply only to CarryRequest and CarryReply.
func (c *Compose) Degrade(_ context.Context, links []nodes.Link, q nodes.Quality) (
	heal func(context.Context) error, err error) {
	return c.degrade(links, q, c.Refuses(links, q), func() error { return nil })
}

// degrade injects a link fault, unless there is a refusal. It calls changed after the injection and after each heal.
func (c *Compose) degrade(links []nodes.Link, q nodes.Quality, refusal string, changed func() error) (
	heal func(context.Context) error, err error) {
	if err := checkQuality(q); err != nil {
		return nil, err
	}
	for _, l := range links {
		if c.index[l.From] == nil && c.index[l.To] == nil {
			return nil, fmt.Errorf("docker: degrade: neither end of the link from %s to %s is a node", l.From, l.To)
		}
	}
	if refusal != "" {
		return nil, errors.New("docker: degrade: " + refusal)
	}
	h := &harm{slices.Clone(links), q}
	heal = func(context.Context) error { return errors.Join(c.removeHarm(h), changed()) }
	if err := errors.Join(c.addHarm(h), changed()); err != nil {
		return nil, errors.Join(err, heal(c.lifetime))
	}
	return heal, nil
}

// CarryRequest passes a request over the link from a client to a service. It calls deliver for each copy that arrives;
// the link's faults may delay, duplicate or drop the request. Without such faults it calls deliver once, immediately.
func (c *Compose) CarryRequest(client, service nodes.ID, deliver func()) {
	c.clients.carry(nodes.Link{From: nodes.Clients, To: service}, nodes.Link{From: client, To: service}, deliver)
}

// CarryReply is CarryRequest for the link from a service to a client.
func (c *Compose) CarryReply(client, service nodes.ID, deliver func()) {
	c.clients.carry(nodes.Link{From: service, To: nodes.Clients}, nodes.Link{From: service, To: client}, deliver)
}

func (c *Compose) addHarm(h *harm) error {
	c.setHarms(append(slices.Clone(c.harms), h))
	return c.slowly("degrade links", func(ctx context.Context) error { return c.applyHarms(ctx, nil) })
}

func (c *Compose) removeHarm(h *harm) error {
	c.setHarms(slices.DeleteFunc(slices.Clone(c.harms), func(other *harm) bool { return other == h }))
	return c.slowly("heal links", func(ctx context.Context) error { return c.applyHarms(ctx, h.links) })
}

func (c *Compose) setHarms(harms []*harm) {
	c.mu.Lock()
	c.harms = harms
	c.mu.Unlock()
	_, ofClients := sumHarms(harms, c.between)
	c.clients.set(ofClients)
}

// applyHarms sends the sidecars their packet rules, and then checks that packets pass over the healed links.
func (c *Compose) applyHarms(ctx context.Context, healed []nodes.Link) error {
	c.linking.Lock()
	defer c.linking.Unlock()
	c.mu.Lock()
	sum, _ := sumHarms(c.harms, c.between)
	peers, reachable := c.peers()
	c.mu.Unlock()
	rules := packetRules(sum, peers, c.can)
	err := inParallel(reachable, func(id nodes.ID) error {
		conn := peers[id].sidecar
		text, _ := json.Marshal(rules[id])
		if string(text) == conn.rules {
			return nil
		}
		conn.rules = ""
		if _, err := conn.Do(ctx, rules[id]); err != nil {
			return fmt.Errorf("service %s: %w", id, err)
		}
		conn.rules = string(text)
		return nil
	})
	if err != nil {
		return err
	}
	healed = slices.DeleteFunc(slices.Clone(healed), func(l nodes.Link) bool {
		blocked := sum[l].Cut || sum[l].Hold || sum[l].LossPerMille > maxProvableLoss
		return blocked || !slices.Contains(reachable, l.From) || !slices.Contains(reachable, l.To)
	})
	c.probes++
	return prove(ctx, peers, healed, c.probes, sum)
}

// peers returns all services, and those whose sidecars can filter packets now. The caller holds c.mu.
func (c *Compose) peers() (peers map[nodes.ID]peer, reachable []nodes.ID) {
	peers = map[nodes.ID]peer{}
	for _, s := range c.services {
		peers[s.id] = peer{s.sidecar, s.place.addresses}
		// An adopted container has a network only while it runs.
		if s.sidecar != nil && s.sidecar.can.Cut && (c.project != nil || s.process.running()) {
			reachable = append(reachable, s.id)
		}
	}
	return peers, reachable
}

// Packets returns how many packets have reached the end of each link between services since the first call, including
// those that a fault has dropped. It omits the links to a service whose sidecar cannot count packets now.
func (c *Compose) Packets() map[nodes.Link]uint64 {
	c.mu.Lock()
	peers, reachable := c.peers()
	c.mu.Unlock()
	var addresses []netip.Addr
	for _, p := range peers {
		addresses = slices.AppendSeq(addresses, maps.Values(p.addresses))
	}
	var mu sync.Mutex
	counts := map[nodes.Link]uint64{}
	_ = c.slowly("count packets", func(ctx context.Context) error { // the result omits the links of a failed request
		return inParallel(reachable, func(to nodes.ID) error {
			answer, err := peers[to].sidecar.Do(ctx, holder.Request{Count: addresses})
			mu.Lock()
			defer mu.Unlock()
			for from, p := range peers {
				for _, address := range p.addresses {
					if n, counted := answer.Packets[address]; counted {
						counts[nodes.Link{From: from, To: to}] += n
					}
				}
			}
			return err
		})
	})
	return counts
}

// maxProvableLoss is the highest packet loss, per mille, at which a healed link can be verified. Above it, all probe
// packets might be lost.
const maxProvableLoss = 900

// add combines two faults on one link. Probabilities are treated as independent, and delays are summed.
func add(a, b nodes.Quality) nodes.Quality {
	return nodes.Quality{
		Cut:               a.Cut || b.Cut,
		Hold:              a.Hold || b.Hold,
		LossPerMille:      eitherPerMille(a.LossPerMille, b.LossPerMille),
		DuplicatePerMille: eitherPerMille(a.DuplicatePerMille, b.DuplicatePerMille),
		ReorderPerMille:   eitherPerMille(a.ReorderPerMille, b.ReorderPerMille),
		CorruptPerMille:   eitherPerMille(a.CorruptPerMille, b.CorruptPerMille),
		Delay:             a.Delay + b.Delay,
		Jitter:            a.Jitter + b.Jitter,
	}
}

// eitherPerMille returns the probability of at least one of two independent events, per mille and rounded.
func eitherPerMille(a, b int) int { return a + b - (a*b+thousand/2)/thousand }

func ptr[T any](v T) *T { return &v }

func nonNil[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}
