package queue

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
)

// This file judges that local sends do not depend on other regions or on other clients (Q10).

// localSlack is the time that such a fault may add to a local send.
const localSlack = 20 * time.Millisecond

// independentSends judges Q10.
func (j *judge) independentSends(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	return checker.All{
		f.localLatency("local sends during faults between regions", onlyFarLinks, &tally),
		f.localLatency("local sends during crashes of other clients", onlyClients, &tally),
	}.Check(h)
}

// localLatency returns a checker that compares the local sends during the faults that when selects with those during no
// fault. It counts the sends during such faults that the checker leaves out.
func (f *facts) localLatency(class string, when func(w history.Window) bool, tally *exempt.Tally) checker.Latency {
	const grace = 3 * time.Second
	other := func(w history.Window) bool { return !when(w) }
	alone := judging.FaultFree{Of: judging.Any, Grace: grace, Only: func(w history.Window) bool { return w.Took && other(w) }}
	scenario := slices.DeleteFunc(slices.Clone(f.h.Windows), other)
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		active := func(w history.Window) bool { return w.Took && w.Start <= op.Call && op.Call < w.End }
		if isSend(op) && slices.ContainsFunc(scenario, active) && local(op) {
			tally.Request(op, noOtherFault, !alone.During(f.h, op))
			tally.Request(op, servedAtHome, !f.atHome(op))
			tally.Request(op, sendSucceeds, op.Outcome != history.OK)
		}
	}
	return checker.Latency{
		Class:    class,
		When:     func(f checker.Faults) bool { return len(f.Active) > 0 && !slices.ContainsFunc(f.All(), other) },
		Of:       func(op *history.Op, _ checker.Faults) bool { return isSend(op) && local(op) && f.atHome(op) },
		PerMille: 950, Slack: localSlack, Least: 3 * time.Second, AtLeast: 30, Grace: grace,
	}
}

// isFar reports whether a link joins nodes of two regions.
func isFar(l history.Link) bool { return !ofClients(l) && labs.RegionOf(l.From) != labs.RegionOf(l.To) }

// onlyFarLinks reports whether a fault cuts or delays links between regions, and does nothing else.
func onlyFarLinks(w history.Window) bool {
	links := slices.Concat(w.Cuts, w.Hurts)
	return (judging.Cuts | judging.Delays).Has(w.Kind) && len(w.Down) == 0 && len(links) > 0 &&
		!slices.ContainsFunc(links, func(l history.Link) bool { return !isFar(l) })
}

// onlyClients reports whether a fault crashes some clients, but not all.
func onlyClients(w history.Window) bool { return w.Kind == "client-crash" && w.Form != "all" }

// affectsFarLinks explains why a schedule does not exercise Q10, or returns "".
func affectsFarLinks(s nemesis.Schedule) string {
	for _, f := range s {
		w := history.Window{Kind: f.Kind, Form: f.Form}
		for _, l := range f.Links {
			w.Cuts = append(w.Cuts, history.Link{From: string(l.From), To: string(l.To)})
		}
		if f.Is("partition:region") || f.Is("slow:region") || onlyClients(w) || onlyFarLinks(w) {
			return ""
		}
	}
	return "no fault of this run affects only links between regions, or only some clients"
}
