package settlement

import (
	"slices"
	"strings"

	"faultlab/nodes"
)

// An office is a region's compliance service. Its verdict depends only on the payment and on the rules in the
// request, so it keeps no state.
type office struct {
	service
	region string
	layout *Layout
}

// verdict decides by the names of the account holders in the office's region.
func (o *office) verdict(b Screen) Verdict {
	said := Allow
	for _, account := range []string{b.From, b.To} {
		if s := o.layout.Shard(ShardOf(account)); s == nil || s.Region != o.region {
			continue
		}
		switch holder := HolderOf(account); {
		case strings.HasPrefix(holder, "sanctioned"):
			return Deny
		case strings.HasPrefix(holder, "review"):
			said = Review
		}
	}
	return said
}

// regulate applies the published rules of a request to its payment.
func (o *office) regulate(b Screen) (forbidden, report bool) {
	regions := o.layout.regionsOf(&Order{From: b.From, To: b.To})
	crossBorder := len(regions) == 2
	forbidden = crossBorder && slices.Contains(b.Rules.Blocked, Corridor{regions[0], regions[1]})
	apply := func(limits []Limit, account string, amount int64) {
		for _, limit := range limits {
			if limit.Currency == CurrencyOf(account) {
				forbidden = forbidden || crossBorder && limit.Max > 0 && amount > limit.Max
				report = report || limit.Report > 0 && amount >= limit.Report
			}
		}
	}
	apply(b.Rules.Limits, b.From, b.Amount)
	apply(b.Rules.DestinationLimits, b.To, b.Credit)
	return forbidden, report
}

func (o *office) screen(env nodes.Env, from nodes.ID, b Screen) {
	if o.be == "down" || b.Region != o.region {
		return
	}
	s := Screening{Shard: b.Shard, Payment: b.Payment, Region: b.Region, Verdict: o.verdict(b)}
	if b.Rules != nil {
		forbidden, report := o.regulate(b)
		if forbidden {
			s.Verdict = Deny
		}
		s.Version = b.Rules.Version
		s.Report = report && s.Verdict == Allow
	}
	env.Emit(Screened{b.Payment, b.Region, s.Verdict})
	o.answer(env, from, s)
}
