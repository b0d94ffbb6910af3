package settlement

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// This file publishes the regions' rules to all shards, and finds the version that binds a payment. The compliance
// services apply that version; see compliance.go.

// An adopted is a version of a region's rules in a shard's log.
type adopted struct {
	Index uint64 // of its entry
	Rules Rules
}

// publish has every shard adopt a version of a region's rules. The region's first shard decides which rules a version
// has, and the other shards get its reply. The client gets the rules only once all shards have answered.
func (n *node) publish(env nodes.Env, client nodes.ID, b SetRules) {
	first := n.layout.Of(b.Rules.Region)[0]
	n.groups.Ask(env, first.Name, b, func(env nodes.Env, answer any) {
		if refusal, ok := answer.(Refused); ok {
			env.Send(client, refusal)
		}
		rules, ok := answer.(Rules)
		if !ok {
			return
		}
		missing := len(n.layout.Shards)
		if n.bug == rulesAckedEarly {
			missing = 1
		}
		count := func(env nodes.Env, answer any) {
			if _, ok := answer.(Rules); !ok {
				return
			}
			missing--
			if missing == 0 {
				env.Send(client, rules)
			}
		}
		count(env, rules)
		for _, s := range n.layout.Shards {
			if s != first {
				n.groups.Ask(env, s.Name, SetRules{rules}, count)
			}
		}
	})
}

// rulesFlaw returns the reason why rules are invalid, or "".
func (l *Layout) rulesFlaw(r *Rules) string {
	known := func(region string) bool { return slices.Contains(l.Regions, region) }
	if !known(r.Region) || r.Version == 0 {
		return "rules need a region and a version from 1"
	}
	for _, limit := range slices.Concat(r.Limits, r.DestinationLimits) {
		if len(limit.Currency) != 3 || limit.Max < 0 || limit.Report < 0 {
			return "a limit needs a currency, and its amounts must not be negative"
		}
	}
	for _, c := range r.Blocked {
		if !known(c.From) || !known(c.To) || c.From == c.To {
			return "a corridor needs two different regions"
		}
	}
	return ""
}

// rulesRefusal returns the reason why the first shard of a region does not adopt a version of its rules, or "".
func (m *machine) rulesRefusal(r *Rules) string {
	newest := cmp.Or(m.rulesAt(r.Region, m.tree.size), &Rules{})
	switch {
	case m.layout.Of(r.Region)[0].Name != m.Name:
	case r.Version == newest.Version && !pack.Same(r, newest):
		return fmt.Sprintf("version %d was used for other rules", r.Version)
	case r.Version > math.MaxInt64 && r.Version-1 > newest.Version: // so that a higher version always remains
		return fmt.Sprintf("version must be below 2^63, or directly follow the newest version, %d", newest.Version)
	}
	return ""
}

// adopt logs a version of a region's rules, unless the shard has that version or a later one. It forgets the versions
// that bind no undecided payment.
func (m *machine) adopt(env nodes.Env, r *Rules) {
	if newest := m.rulesAt(r.Region, m.tree.size); newest != nil && newest.Version >= r.Version {
		return
	}
	text, _ := json.Marshal(r) // strings and integers always encode
	index := m.write(env, Entry{Kind: KindRuled, Region: r.Region, Size: r.Version, Memo: string(text)})
	binding := map[uint64]bool{} // by version
	for _, p := range m.open {
		if old := m.rulesAt(r.Region, p.Accepted); old != nil && p.State == Accepted {
			binding[old.Version] = true
		}
	}
	if len(binding) > 0 {
		env.Reached("settlement: rules changed while a payment was undecided")
	}
	m.rules = slices.DeleteFunc(m.rules, func(a *adopted) bool {
		return a.Rules.Region == r.Region && !binding[a.Rules.Version]
	})
	m.rules = append(m.rules, &adopted{index, *r})
}

// rulesAt returns the last version of a region's rules before an index of the log, or nil if there is none. The index
// must be the size of the log, or that of the entry that accepted an undecided payment.
func (m *machine) rulesAt(region string, index uint64) *Rules {
	for _, a := range slices.Backward(m.rules) {
		if a.Rules.Region == region && a.Index < index {
			return &a.Rules
		}
	}
	return nil
}

// binding returns the version of a region's rules that binds an undecided payment, or nil if there is none.
func (m *machine) binding(p *payment, region string) *Rules {
	if m.bug == payerRulesOnly {
		region = m.layout.regionsOf(&p.Order)[0]
	}
	return m.rulesAt(region, p.Accepted)
}

// limitsCredit reports whether a destination limit of a region applies to an undecided payment.
func (m *machine) limitsCredit(p *payment, region string) bool {
	rules := m.binding(p, region)
	if rules == nil || len(m.layout.regionsOf(&p.Order)) == 1 || m.bug == sourceLimitsOnly {
		return false
	}
	return slices.ContainsFunc(rules.DestinationLimits, func(l Limit) bool { return l.Currency == CurrencyOf(p.Order.To) })
}

func (a *adopted) pack(p *pack.Pack) {
	p.Number(&a.Index)
	a.Rules.pack(p)
}

func (r *Rules) pack(p *pack.Pack) {
	p.Text(&r.Region)
	p.Number(&r.Version)
	pack.List(p, &r.Limits, (*Limit).pack)
	pack.List(p, &r.Blocked, func(c *Corridor, p *pack.Pack) {
		p.Text(&c.From)
		p.Text(&c.To)
	})
}

// extended reports whether the rules use a field that packExtension encodes.
func (r *Rules) extended() bool { return r.Audited || len(r.DestinationLimits) > 0 }

// packExtension packs those fields. They come last in a command or a snapshot, so that they can be absent.
func (r *Rules) packExtension(p *pack.Pack) {
	pack.List(p, &r.DestinationLimits, (*Limit).pack)
	p.Flag(&r.Audited)
}

func (l *Limit) pack(p *pack.Pack) {
	p.Text(&l.Currency)
	p.Signed(&l.Max)
	p.Signed(&l.Report)
}
