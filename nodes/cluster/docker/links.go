package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/host"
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

// Degrade degrades the links until heal is called. Faults on one link add up. Cuts, loss and delay between nodes apply to
// packets, so they affect TCP: a link that loses acknowledgements also slows the opposite direction. The sending node applies
// duplication, reordering and corruption to its frames, because TCP would hide them. The lab itself applies faults on client
// links. heal is idempotent, and returns once a probe has passed over the links.
func (c *Cluster) Degrade(_ context.Context, links []nodes.Link, q nodes.Quality) (heal func(context.Context) error, err error) {
	if err := checkQuality(q); err != nil {
		return nil, err
	}
	for _, l := range links {
		if c.index[l.From] == nil && c.index[l.To] == nil {
			return nil, fmt.Errorf("docker: degrade: neither end of the link from %s to %s is a node", l.From, l.To)
		}
	}
	if why := c.Refuses(links, q); why != "" {
		return nil, fmt.Errorf("docker: degrade: %s", why)
	}
	h := &harm{slices.Clone(links), q}
	c.harms = append(c.harms, h)
	if err := c.harm("degrade links", nil); err != nil {
		return nil, errors.Join(err, c.healLinks(h))
	}
	return func(context.Context) error { return c.healLinks(h) }, nil
}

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

// Refuses returns why q cannot be applied to these links, or "" if it can.
func (c *Cluster) Refuses(links []nodes.Link, q nodes.Quality) string {
	if why := neverInContainers(q); why != "" || c == nil || !slices.ContainsFunc(links, c.between) {
		return why
	}
	if no := refuses(c.can, q); no != nil {
		return no.Error()
	}
	return ""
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

// between reports whether both ends of a link are nodes.
func (c *Cluster) between(l nodes.Link) bool { return c.index[l.From] != nil && c.index[l.To] != nil }

// healLinks removes a link fault, and verifies that traffic passes again.
func (c *Cluster) healLinks(h *harm) error {
	i := slices.Index(c.harms, h)
	if i >= 0 {
		c.harms = slices.Delete(c.harms, i, i+1)
	}
	return c.harm("heal links", h.links)
}

// harm sends the combined effect of the active link faults to the sidecars and nodes for which it has changed. It then verifies
// that traffic passes over the healed links, except those that another fault cuts.
func (c *Cluster) harm(what string, healed []nodes.Link) error {
	sum, ofClients := sumHarms(c.harms, c.between)
	c.clients.set(ofClients)
	peers := map[nodes.ID]peer{}
	for _, m := range c.members {
		peers[m.id] = peer{m.holder, map[string]netip.Addr{c.run: m.pair.ip}}
	}
	rules := packetRules(sum, peers, c.can)
	harmed := map[nodes.ID][]host.Harm{} // by sender
	for _, l := range sortedLinks(sum) {
		if q := sum[l]; q.DuplicatePerMille > 0 || q.ReorderPerMille > 0 || q.CorruptPerMille > 0 {
			harmed[l.From] = append(harmed[l.From], host.Harm{To: l.To, Quality: frames(q)})
		}
	}
	type task struct {
		m      *member
		ask    *holder.Request
		ctl    *host.Ctl
		line   *line
		paused bool
	}
	var tasks []task
	for _, m := range c.members {
		t := task{m: m, line: m.line, paused: m.paused}
		r := rules[m.id]
		if text, _ := json.Marshal(r); string(text) != m.told.links {
			m.told.links = "" // until it is done
			t.ask = &r
		}
		if f := nonNil(harmed[m.id]); !slices.Equal(f, m.frames) || m.told.unsure {
			m.frames, m.told.unsure = f, true // until it is done
			t.ctl = &host.Ctl{Frames: f}
		}
		if t.ask != nil || t.ctl != nil {
			tasks = append(tasks, t)
		}
	}
	healed = slices.DeleteFunc(slices.Clone(healed), func(l nodes.Link) bool { return !c.between(l) || sum[l].Cut || sum[l].Hold })
	if len(tasks) == 0 && len(healed) == 0 {
		return nil
	}
	c.probes++
	number := c.probes
	done := make([]bool, len(tasks))
	err := c.slowly(what, func(ctx context.Context) error {
		indices := make([]int, len(tasks))
		for i := range indices {
			indices[i] = i
		}
		err := inParallel(indices, func(i int) error {
			t := tasks[i]
			if t.ask != nil {
				if _, err := t.m.holder.Do(ctx, *t.ask); err != nil {
					return fmt.Errorf("the sidecar of %s: %w", t.m.id, err)
				}
			}
			if t.ctl != nil {
				if err := t.m.apply(ctx, t.line, t.paused, *t.ctl); err != nil {
					return err
				}
			}
			done[i] = true
			return nil
		})
		if err != nil {
			return err
		}
		return prove(ctx, peers, healed, number, sum)
	})
	for i, t := range tasks {
		if done[i] && t.ask != nil {
			text, _ := json.Marshal(*t.ask)
			t.m.told.links = string(text)
		}
		if done[i] && t.ctl != nil {
			t.m.told.unsure = false
		}
	}
	return err
}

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

// frames returns the part of q that the sending node applies to its frames.
func frames(q nodes.Quality) host.Quality {
	return host.Quality{
		Quality:         nodes.Quality{DuplicatePerMille: q.DuplicatePerMille, ReorderPerMille: q.ReorderPerMille},
		CorruptPerMille: q.CorruptPerMille,
	}
}

func ptr[T any](v T) *T { return &v }

func nonNil[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}
