package analytics

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// ask answers a query. Before the consumer is charged, it refuses a query that is invalid, or whose window is more than
// aheadMost windows after the open window.
func (x *node) ask(env nodes.Env, from nodes.ID, b Ask) {
	if !b.valid(env.Topology()) {
		env.Send(from, replicated.Refused{Why: WhyInvalid})
		return
	}
	if b.Window <= x.window+aheadMost {
		x.answer(env, from, b)
		return
	}
	// This node's replica may lag, so ask the first queried region. It refuses this Proof only if the window is too far
	// ahead.
	x.n.Ask(env, b.Regions[0], Proof{Region: b.Regions[0], ID: windowID(b.Window)}, func(env nodes.Env, answer any) {
		if _, distant := answer.(replicated.Refused); distant {
			env.Send(from, intake.Malformed("window is more than %d windows ahead of the open window", aheadMost))
		} else {
			x.answer(env, from, b)
		}
	})
}

// answer charges a query to its consumer's budget, requests the noisy counts of each queried region, and replies with
// their sum.
func (x *node) answer(env nodes.Env, from nodes.ID, b Ask) {
	x.n.Ask(env, budgetGroup, Pay{Ask: b}, func(env nodes.Env, answer any) {
		paid, ok := answer.(Paid)
		if !ok {
			reply(env, from, answer)
			return
		}
		parts, missing := make([]any, len(b.Regions)), len(b.Regions)
		for i, name := range b.Regions {
			x.n.Ask(env, name, Count{Region: name, Ask: b}, func(env nodes.Env, answer any) {
				parts[i] = answer
				if missing--; missing == 0 {
					reply(env, from, x.sum(b, paid, parts))
				}
			})
		}
	})
}

func reply(env nodes.Env, to nodes.ID, answer any) {
	if answer != nil {
		env.Send(to, answer)
	}
}

// sum adds up the regions' noisy counts, and then stores and returns the answer. For a health metric, it corrects the
// counts for randomized response. If any region returned no counts, sum returns that region's reply instead, or nil if
// that region's outcome is unknown. It picks the first such region in b.Regions, so that a retry gets the same refusal.
func (x *node) sum(b Ask, paid Paid, parts []any) any {
	counts := make([]int, Buckets)
	for _, answer := range parts {
		p, known := answer.(Part)
		if !known {
			return answer
		}
		if p.Why != "" {
			return replicated.Refused{Why: p.Why}
		}
		for i, n := range p.Counts {
			counts[i] += n
		}
	}
	if strings.HasPrefix(b.Metric, "health/") {
		counts = Correct(counts)
	}
	x.keep(Kept{b.ID, b.Consumer, b.Metric, b.Window, b.Regions, counts})
	return Answer{counts, paid.Left}
}

func (b Ask) valid(t nodes.Topology) bool {
	kind, page, _ := strings.Cut(b.Metric, "/")
	return b.ID != "" && b.Consumer != "" && page != "" && slices.Contains([]string{"visits", "income", "health"}, kind) &&
		tables[b.Epsilon] != nil && b.Window > 0 && len(b.Regions) > 0 && slices.IsSorted(b.Regions) &&
		len(slices.Compact(slices.Clone(b.Regions))) == len(b.Regions) &&
		!slices.ContainsFunc(b.Regions, func(name string) bool { return !slices.Contains(t.Regions(), name) })
}
