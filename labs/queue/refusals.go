package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
)

// caused judges Q16. A refusal is an answer for A1 and R1, so one without a cause would pass for service.
//
// A producer has gone past a number once it has asked for a later one. A group has a newer generation if anybody was ever
// assigned one, also later: the shard may hear of it before the member who caused it does.
func (j *judge) caused(h *history.History) history.Result {
	type group struct{ home, name string }
	asked := map[string]uint64{} // by producer: the highest number that it had asked for
	newest := map[group]uint64{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(q.Assigned); ok {
			g := group{}
			switch in := h.Ops[i].In.(type) {
			case q.Join:
				g = group{in.Home, in.Group}
			case q.Leave:
				g = group{in.Home, in.Group}
			}
			newest[g] = max(newest[g], out.Generation)
		}
	}
	refused, f := 0, j.facts(h)
	for i := range h.Ops { // in the order of calls
		op := &h.Ops[i]
		no, is := op.Out.(q.Refused)
		if is {
			refused++
		}
		switch in := op.In.(type) {
		case q.Send:
			last := in.Number + uint64(len(in.Values)) - 1
			if senseless(in) {
				continue
			}
			asked[in.Producer] = max(asked[in.Producer], last)
			if n := f.names[id{in.Producer, in.Number}]; is && n.placed && !n.tail {
				return history.Refuted([]int{i}, "operation %d, a send of number %d of producer %s, was refused (%s), though that stands at %s", i, in.Number, in.Producer, no.Why, n.at)
			}
			if is && asked[in.Producer] <= last && !j.askedLater(h, i, last) {
				return history.Refuted([]int{i}, "operation %d, a send of number %d of producer %s, was refused (%s), though the producer had asked for no later one", i, in.Number, in.Producer, no.Why)
			}
		case q.Poll:
			if senseless(in) {
				continue
			}
			if g := (group{in.Home, in.Group}); is && newest[g] <= in.Generation && op.Phase != history.Final {
				return history.Refuted([]int{i}, "operation %d, a poll under generation %d of group %s, was refused (%s), though nobody was ever assigned a newer one", i, in.Generation, in.Group, no.Why)
			}
		}
	}
	return history.Passed("all of %d refusals had a cause", refused)
}

// askedLater says that a producer asked for a number above last while an operation was under way.
func (j *judge) askedLater(h *history.History, i int, last uint64) bool {
	op := &h.Ops[i]
	producer := op.In.(q.Send).Producer
	for k := i + 1; k < len(h.Ops) && h.Ops[k].Call < op.Return; k++ {
		if in, ok := h.Ops[k].In.(q.Send); ok && in.Producer == producer && in.Number+uint64(len(in.Values))-1 > last {
			return true
		}
	}
	return false
}

// undone judges Q33. Where requests are doubled on their way, one may be done and the other not.
func (j *judge) undone(h *history.History) history.Result {
	f := j.facts(h)
	said := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, _ := op.In.(q.Send)
		if no, is := op.Out.(q.NotNow); !is || no.Why == q.TooOld || !apart(in) || in.Values[0] != lonely || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
			return (w.Kind == "duplicate" || w.Kind == "duplicate-submit") && w.Start < op.Return && op.Call < w.End
		}) {
			continue
		}
		said++
		if n := f.names[id{in.Producer, in.Number}]; n.placed || n.tail {
			return history.Refuted([]int{i}, "operation %d, a send of %s, was told that it is not done now (%s), and it was done", i, name(in.Producer, in.Number), op.Out.(q.NotNow).Why)
		}
	}
	if said == 0 {
		return history.Skipped("no gateway said that a send was not done")
	}
	return history.Passed("%d sends were said not to be done, and were not", said)
}

// says judges Q36, by reads that one gateway is asked for.
func (j *judge) says(h *history.History) history.Result {
	f := j.facts(h)
	asked, alone := 0, aloneFrom(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		if senseless(op.In) && op.Call > electedWithin && wrong(h, op.Call-electedWithin, op.Return) == 0 {
			within := promptWithin + 3*j.farthest(op.Region)
			if home := keyspaceOf(op.In); f.changed(home, op.Call-electedWithin, op.Return) {
				continue
			}
			switch op.In.(type) {
			case q.Poll, q.Commit: // each group of the region that serves is asked, and may say first who leads it
				region, _ := f.served(keyspaceOf(op.In), op.Call)
				within += 2 * q.GroupsPerRegion * j.way(op.Region, region)
			}
			// A gateway is late only if the client waited for it beyond the limit. A client that moves on to the next gateway
			// discards the reply of the previous one.
			waited := op.Return - op.Call
			if op.Call < alone {
				waited = min(waited, onePatience)
			}
			if waited > within {
				return history.Refuted([]int{i}, "operation %d, an invalid %s, got no reply within %v, though no fault was active",
					i, nodeWords(op.In), within)
			}
			if op.Out != nil {
				asked++
			}
		}
		if !glimpse(op.In) || slices.ContainsFunc(h.Windows, func(w history.Window) bool {
			return w.Start < op.Return && op.Call < w.End+electedWithin && silences(&w, op.Node)
		}) {
			continue
		}
		if asked++; op.Out == nil {
			return history.Refuted([]int{i}, "operation %d asked %s alone for a read, and heard nothing for %v, though nothing was wrong with it but that it may not have reached others", i, op.Node, op.Return-op.Call)
		}
	}
	if asked == 0 {
		return judging.Missing(h, "nobody asked for what cannot be when nothing was wrong, and no gateway was asked alone for a read")
	}
	return history.Passed("gateways answered all of %d requests that one alone was asked for, or that cannot be", asked)
}

// silences says that clients may hear nothing of a member while a fault lasts.
func silences(w *history.Window, node string) bool {
	switch w.Kind {
	case "ops":
		return false
	case "partition":
		return slices.ContainsFunc(w.Cuts, ofClients)
	case "kill", "power-loss", "pause", "wipe":
		return len(w.Nodes) == 0 || slices.Contains(w.Nodes, node) || slices.Contains(w.Down, node)
	}
	return true
}

// farthest is the longest round trip from a region.
func (j *judge) farthest(region string) (way time.Duration) {
	for _, r := range j.regions {
		way = max(way, j.way(region, r))
	}
	return way
}

// ofClients says that a link is one of clients.
func ofClients(l history.Link) bool { return l.From == "clients" || l.To == "clients" }
