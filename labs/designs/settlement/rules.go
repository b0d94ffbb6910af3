package settlement

import (
	"math/rand/v2"

	s "faultlab/nodes/designs/settlement"
)

// This file generates the operators' changes of their regions' rules, and the confirmations that those rules require.

// rulesOneIn is the inverse of the share of an operator's requests that publish a new version.
const rulesOneIn = 40

// The rules of auditedRegion require exports. One in exportOneIn requests of its operator confirms an export, which is
// so rare that compactions have to wait.
const (
	auditedRegion = "US"
	exportOneIn   = 100
)

// confirmExport returns an operator's confirmation of the entries that the auditors have read, or nil if the operator is
// to send another request.
func (w *workload) confirmExport(p *payer, r *rand.Rand) any {
	if !p.rules.Audited || r.IntN(exportOneIn) > 0 {
		return nil
	}
	return s.ConfirmExport{Shard: p.home, Size: w.read.size[p.home]}
}

// changeRules returns an operator's request to publish rules, or nil if it is to send another request. An operator
// starts with the first version. It repeats a version until that is acknowledged, but sometimes supersedes it.
func (p *payer) changeRules(w *workload, region string, r *rand.Rand) any {
	switch {
	case w.foreign:
		return nil
	case p.rules.Version == 0 || r.IntN(rulesOneIn) == 0:
		p.rules = w.newRules(region, p.rules.Version+1, r)
	case p.published == p.rules.Version || r.IntN(2) == 0:
		return nil
	}
	return s.SetRules{Rules: p.rules}
}

// newRules generates a version of a region's rules. Amounts are multiples of 50, within the range of ordinary payments.
func (w *workload) newRules(region string, version uint64, r *rand.Rand) s.Rules {
	rules := s.Rules{Region: region, Version: version, Audited: region == auditedRegion}
	for _, other := range w.layout.regions {
		if other == region || r.IntN(2) == 0 {
			limit := s.Limit{Currency: currencies[other], Max: 250 + 50*r.Int64N(12), Report: 50 * r.Int64N(8)}
			rules.Limits = append(rules.Limits, limit)
		}
		if other == region {
			limit := s.Limit{Currency: currencies[region], Max: 250 + 50*r.Int64N(12), Report: 50 * r.Int64N(8)}
			rules.DestinationLimits = append(rules.DestinationLimits, limit)
			continue
		}
		switch r.IntN(16) {
		case 0:
			rules.Blocked = append(rules.Blocked, s.Corridor{From: region, To: other})
		case 1:
			rules.Blocked = append(rules.Blocked, s.Corridor{From: other, To: region})
		}
	}
	return rules
}
