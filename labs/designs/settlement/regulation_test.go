package settlement

import (
	"encoding/json"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
)

func TestPaymentMustSatisfyBindingRulesOfBothRegions(t *testing.T) {
	limit := func(version uint64, l s.Limit) s.Rules {
		return s.Rules{Region: "US", Version: version, Limits: []s.Limit{l}}
	}
	block := func(from, to string) s.Rules {
		return s.Rules{Region: "US", Version: 1, Blocked: []s.Corridor{{From: from, To: to}}}
	}
	loose, tight := limit(1, s.Limit{Currency: "EUR", Max: 100}), limit(2, s.Limit{Currency: "EUR", Max: 99})
	reporting := limit(1, s.Limit{Currency: "EUR", Report: 100})
	credit := func(l s.Limit) []s.Rules {
		return []s.Rules{{Region: "US", Version: 1, DestinationLimits: []s.Limit{l}}}
	}
	for _, c := range []struct {
		name          string
		before, after []s.Rules // logged before and after the payment of 100 EUR, or 110 USD, is accepted
		late          bool      // the payment is requested after all rules are acknowledged
		version       uint64    // in the verdict of US, which allows the payment
		mark, why     string
	}{
		{name: "at the limit", before: []s.Rules{loose}, version: 1},
		{name: "above the limit", before: []s.Rules{loose, tight}, version: 2, why: "version 2 of the rules of region US forbids"},
		{name: "another currency", before: []s.Rules{limit(1, s.Limit{Currency: "USD", Max: 1})}, version: 1},
		{name: "at the destination limit", before: credit(s.Limit{Currency: "USD", Max: 110}), version: 1},
		{name: "above the destination limit", before: credit(s.Limit{Currency: "USD", Max: 109}), version: 1, why: "forbids"},
		{name: "another destination currency", before: credit(s.Limit{Currency: "EUR", Max: 1}), version: 1},
		{name: "credit not reported", before: credit(s.Limit{Currency: "USD", Report: 110}), version: 1, why: "with a report"},
		{name: "blocked corridor", before: []s.Rules{block("EU", "US")}, version: 1, why: "forbids"},
		{name: "opposite corridor", before: []s.Rules{block("US", "EU")}, version: 1},
		{name: "reported", before: []s.Rules{reporting}, version: 1, mark: s.Reported},
		{name: "not reported", before: []s.Rules{reporting}, version: 1, why: `require "allow" with a report`},
		{name: "wrong version", before: []s.Rules{loose}, why: "without a report under version 1"},
		{name: "concurrent change", before: []s.Rules{loose}, after: []s.Rules{tight}, version: 1},
		{name: "acknowledged change", before: []s.Rules{loose}, after: []s.Rules{tight}, version: 1, late: true, why: "version 2 was acknowledged"},
		{name: "version goes back", before: []s.Rules{tight, loose}, version: 1, why: "follows version 2"},
		{name: "version redefined", before: []s.Rules{loose}, after: []s.Rules{reporting}, version: 1, why: "no operator sent"},
	} {
		t.Run(c.name, func(t *testing.T) {
			pay := roundTrip(0, s.Pay{Client: "EU1/c1", Key: "k"}, nil)
			if c.late {
				pay.Call = time.Second
			}
			ops := []history.Op{pay}
			var entries []ledger.Entry
			publish := func(all []s.Rules) {
				for _, rules := range all {
					text, _ := json.Marshal(rules)
					ops = append(ops, roundTrip(0, s.SetRules{Rules: rules}, rules))
					entries = append(entries, ledger.Entry{Shard: "EU1", Kind: "ruled", Region: "US", Size: rules.Version, Memo: string(text)})
				}
			}
			publish(c.before)
			entries = append(entries, ledger.Entry{
				Shard: "EU1", Kind: "accepted", Payment: "p", Client: "EU1/c1", Key: "k", From: "EU1/anna/EUR", To: "US1/bob/USD", Amount: 100,
				Quote: ledger.Quote{ID: "q", Rate: 1_100_000},
			})
			publish(c.after)
			entries = append(entries,
				ledger.Entry{Shard: "EU1", Kind: "screened", Payment: "p", Region: "EU", Verdict: "allow"},
				ledger.Entry{Shard: "EU1", Kind: "screened", Payment: "p", Region: "US", Verdict: "allow", Size: c.version, Why: c.mark},
				ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "p", State: "posted"})
			j, f := factsOf(t, ops, entries...)
			judged(t, j.regulated(f), c.why)
		})
	}
}
