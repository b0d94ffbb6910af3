package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
)

// This file turns link faults into the packet rules that sidecars apply.

// A peer is a node at one end of a link.
type peer struct {
	sidecar   *sidecarConn
	addresses map[string]netip.Addr // by network
}

// route returns the addresses of two peers in a network that they share; ok is false if they share none.
func route(from, to peer) (source, destination netip.Addr, ok bool) {
	for _, name := range slices.Sorted(maps.Keys(from.addresses)) {
		if destination, ok = to.addresses[name]; ok {
			return from.addresses[name], destination, true
		}
	}
	return source, destination, false
}

// sumHarms returns the combined fault of each link between nodes, and the faults of each link with clients.
func sumHarms(harms []*harm, between func(nodes.Link) bool) (map[nodes.Link]nodes.Quality, map[nodes.Link][]nodes.Quality) {
	sum, ofClients := map[nodes.Link]nodes.Quality{}, map[nodes.Link][]nodes.Quality{}
	for _, h := range harms {
		for _, l := range h.links {
			if between(l) {
				sum[l] = add(sum[l], h.quality)
			} else {
				ofClients[l] = append(ofClients[l], h.quality)
			}
		}
	}
	return sum, ofClients
}

// sortedLinks returns the links in a fixed order, so that the same faults give the same requests.
func sortedLinks(sum map[nodes.Link]nodes.Quality) []nodes.Link {
	return slices.SortedFunc(maps.Keys(sum), func(a, b nodes.Link) int {
		return cmp.Or(cmp.Compare(a.To, b.To), cmp.Compare(a.From, b.From))
	})
}

// packetRules returns, for each peer, the request that replaces all rules of its sidecar.
func packetRules(sum map[nodes.Link]nodes.Quality, peers map[nodes.ID]peer,
	can holder.Abilities) map[nodes.ID]holder.Request {
	in, out := map[nodes.ID][]holder.Link{}, map[nodes.ID][]holder.Out{}
	for _, l := range sortedLinks(sum) {
		q := sum[l]
		// TCP retransmits all data that was lost while a link was cut, so cutting the link also implements a Hold
		// fault.
		rule := holder.Link{Cut: q.Cut || q.Hold, LossPerMille: q.LossPerMille}
		if can.Delay != "netem" {
			rule.Delay, rule.Jitter = q.Delay, q.Jitter
		} else if q.Delay > 0 || q.Jitter > 0 {
			for _, to := range slices.SortedFunc(maps.Values(peers[l.To].addresses), netip.Addr.Compare) {
				out[l.From] = append(out[l.From], holder.Out{To: to, Delay: q.Delay, Jitter: q.Jitter})
			}
		}
		if rule == (holder.Link{}) {
			continue
		}
		for _, rule.From = range slices.SortedFunc(maps.Values(peers[l.From].addresses), netip.Addr.Compare) {
			in[l.To] = append(in[l.To], rule)
		}
	}
	rules := map[nodes.ID]holder.Request{}
	for id := range peers {
		rules[id] = holder.Request{Links: ptr(nonNil(in[id])), Out: ptr(nonNil(out[id]))}
	}
	return rules
}

// prove sends probes over links and returns an error if a probe does not arrive. It skips peers without a common network.
func prove(ctx context.Context, peers map[nodes.ID]peer, links []nodes.Link, number uint64,
	sum map[nodes.Link]nodes.Quality) error {
	send, receive := map[nodes.ID][]netip.Addr{}, map[nodes.ID][]netip.Addr{}
	owners := map[netip.Addr]nodes.ID{}
	timeout := proofTimeout
	for _, l := range links {
		source, destination, ok := route(peers[l.From], peers[l.To])
		if !ok {
			continue
		}
		send[l.From], receive[l.To] = append(send[l.From], destination), append(receive[l.To], source)
		owners[source] = l.From
		timeout = max(timeout, proofTimeout+sum[l].Delay+sum[l].Jitter)
	}
	senders := slices.Sorted(maps.Keys(send))
	err := inParallel(senders, func(id nodes.ID) error {
		probe := holder.Probe{To: send[id], Number: number, For: timeout}
		_, err := peers[id].sidecar.Do(ctx, holder.Request{Probe: &probe})
		return err
	})
	if err == nil {
		err = inParallel(slices.Sorted(maps.Keys(receive)), func(id nodes.ID) error {
			expect := holder.Expect{From: receive[id], Number: number, Wait: timeout}
			a, err := peers[id].sidecar.Do(ctx, holder.Request{Heard: &expect})
			if err == nil && len(a.Missing) > 0 {
				return fmt.Errorf("no packets get from %s to %s, although the link is healed", owners[a.Missing[0]], id)
			}
			return err
		})
	}
	return errors.Join(err, inParallel(senders, func(id nodes.ID) error {
		_, err := peers[id].sidecar.Do(ctx, holder.Request{Probe: &holder.Probe{}})
		return err
	}))
}
