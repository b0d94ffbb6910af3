package edge

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
)

// settleTime returns the time that the checks allow, after a fault, for every group to elect a leader and every PoP to
// catch up: 5 s by default.
func settleTime(t nodes.Topology) time.Duration { return judging.Failover(t) + 2*shownWithin }

// facts holds the data that the checks derive from a history. acted, failed and moves come from the events of nodes,
// and are empty for third-party nodes.
type facts struct {
	h        *history.History
	settle   time.Duration
	regions  []string
	controls []string
	acted    []p.Acted         // the calls that took effect, without duplicates
	failed   map[uint64]string // the reason why a release failed its test request, by version
	moves    []move
	stays    []stay
}

// A move is the period in which an object moves between regions. It starts when the old region stops accepting calls.
// It ends when the control nodes record the new region. The field region is "" if the move never finished.
//
// An object can leave its new region before the control nodes have recorded that region. If they record only the later
// region, both transfers form one move.
type move struct {
	object   string
	region   string
	from, to time.Duration
}

// A stay is evidence that an object has reached a region by some time: the control nodes recorded that region, or the region
// started to move the object on.
type stay struct {
	object, region string
	at             time.Duration
}

// A seal is the start of a move: the epoch of the object that the move ends, and the time.
type seal struct {
	epoch uint64
	at    time.Duration
}

func factsOf(t nodes.Topology, h *history.History) *facts {
	f := &facts{h: h, settle: settleTime(t), failed: map[uint64]string{}}
	regionOf := map[string]string{}
	for _, m := range h.Members {
		regionOf[m.ID] = m.Region
		if !slices.Contains(f.regions, m.Region) {
			f.regions = append(f.regions, m.Region)
		}
		if m.Zone == "core" {
			f.controls = append(f.controls, m.ID)
		}
	}
	// These sets remove duplicates: each replica emits an event, and emits it again after a restart.
	acted, sealed, moved := map[p.Acted]bool{}, map[p.Moving]bool{}, map[p.Moved]bool{}
	open := map[string][]seal{} // the unfinished moves of each object, oldest first
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case p.Acted:
			// The runaway tenant is left out, because its nested calls stay applied although its requests are refused.
			if !acted[b] && !strings.HasPrefix(b.Object, runaway+"/") {
				acted[b] = true
				f.acted = append(f.acted, b)
			}
		case p.Failed:
			f.failed[b.Version] = b.Why
		case p.Moving:
			if !sealed[b] {
				sealed[b] = true
				open[b.Object] = append(open[b.Object], seal{b.Epoch, e.At})
				f.stays = append(f.stays, stay{b.Object, regionOf[e.Node], e.At})
			}
		case p.Moved:
			if !moved[b] {
				moved[b] = true
				from := e.At
				if seals := open[b.Object]; len(seals) > 0 {
					from = seals[0].at
				}
				f.moves = append(f.moves, move{b.Object, b.Region, from, e.At})
				f.stays = append(f.stays, stay{b.Object, b.Region, e.At})
				open[b.Object] = slices.DeleteFunc(open[b.Object], func(s seal) bool { return s.epoch < b.Epoch })
			}
		}
	}
	for object, seals := range open {
		if len(seals) > 0 {
			f.moves = append(f.moves, move{object, "", seals[0].at, h.End})
		}
	}
	return f
}

// lost returns a message for each object whose move never finished. It ignores moves that started in the last f.settle
// of the run.
func (f *facts) lost() (all []string) {
	for _, m := range f.moves {
		if m.region == "" && m.from < f.h.End-f.settle {
			all = append(all, "object "+m.object+" is still moving")
		}
	}
	slices.Sort(all)
	return all
}

// mayHaveMoved reports whether a client or an administrator may have requested a move of an object by the given time.
func (f *facts) mayHaveMoved(object string, by time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Form == "move" && w.Start <= by }) ||
		slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
			in, moves := op.In.(p.Move)
			return moves && op.Call <= by && in.Tenant+"/"+in.Object == object
		})
}

// region returns the region that holds an object at the given time, or "" if the region is uncertain. The region is
// uncertain from 1 s before a move until f.settle after the move. If the nodes emit no events, the region is uncertain
// from 3 s (the constant patience) before the first request to move the object.
func (f *facts) region(object string, at time.Duration) string {
	if len(f.h.Events) == 0 && f.mayHaveMoved(object, at+patience) {
		return ""
	}
	region := p.Home(f.regions, object)
	last := time.Duration(-1)
	for _, m := range f.moves {
		switch {
		case m.object != object || at < m.from-time.Second:
		case at < m.to+f.settle:
			return ""
		case m.to > last:
			region, last = m.region, m.to
		}
	}
	return region
}

// objectOf returns the object that an operation calls, as "tenant/name", or "" if it calls no object.
func objectOf(op *history.Op) string {
	switch b := op.In.(type) {
	case p.Call:
		return b.Tenant + "/" + b.Object
	case p.Invoke:
		if begins(b, reruns) {
			return b.Tenant + "/" + objects[4]
		}
		if part := strings.Fields(b.Body); begins(b, calls) && len(part) > 1 {
			return b.Tenant + "/" + part[1]
		}
	}
	return ""
}

// writes reports whether op writes to the control nodes' state. Such an operation is a deployment, or a write to the
// key-value store by a client or by a tenant's program.
func writes(op *history.Op) bool {
	switch b := op.In.(type) {
	case p.KVPut, p.Deploy:
		return true
	case p.Invoke:
		return begins(b, keeps)
	case p.Call:
		return b.Method == spreads || b.Method == dives
	}
	return false
}

// administers reports whether an operation is an admin request. Such a request may get a reply before it has completed.
func administers(op *history.Op) bool {
	switch op.In.(type) {
	case p.Move, p.Rollback, p.Drain:
		return true
	}
	return false
}

// unaffected reports whether a PoP was free of disruptive faults at the given time and during the preceding f.settle.
// Faults on control nodes and on the clients' links also count.
func (f *facts) unaffected(pop string, at time.Duration) bool {
	concerns := func(id string) bool { return id == pop || slices.Contains(f.controls, id) }
	ends := func(l history.Link) bool {
		return concerns(l.From) || concerns(l.To) || l.From == string(nodes.Clients) || l.To == string(nodes.Clients)
	}
	hits := func(w history.Window) bool {
		ids, links := slices.Concat(w.Nodes, w.Down), slices.Concat(w.Cuts, w.Hurts)
		return len(ids)+len(links) == 0 || slices.ContainsFunc(ids, concerns) || slices.ContainsFunc(links, ends)
	}
	return judging.FaultFree{Of: judging.Harmful, Only: hits, Grace: f.settle}.Between(f.h, at, at)
}

// faultFree reports whether no fault of any kind was active during an operation, or within the settle time before it.
func (f *facts) faultFree(op *history.Op) bool {
	return judging.FaultFree{Of: judging.Any, Grace: f.settle}.During(f.h, op)
}

// describe names an operation in the reason of a verdict, such as "the call to object t1/o3 that client c3 sent to node
// a1 at 5.000 s".
func describe(op *history.Op) string {
	what := "request"
	switch in := op.In.(type) {
	case p.Invoke:
		what = "request to the program of tenant " + in.Tenant
	case p.Call:
		what = "call to object " + objectOf(op)
	case p.KVGet:
		what = "read of key " + in.Tenant + "/" + in.Key
	case p.KVPut:
		what = "write to key " + in.Tenant + "/" + in.Key
	case p.Deploy:
		what = "deployment for tenant " + in.Tenant
	case p.Rollback:
		what = "rollback for tenant " + in.Tenant
	case p.Move:
		what = "move of object " + in.Tenant + "/" + in.Object
	case p.Drain:
		what = "drain request for edge server " + string(in.Pop)
	}
	return "the " + what + " that client " + op.Client + " sent to node " + op.Node + " at " + judging.Seconds(op.Call).Text
}

// begins reports whether the body of an invocation starts with letter, which selects the guest's behaviour.
func begins(b p.Invoke, letter byte) bool { return strings.HasPrefix(b.Body, string(rune(letter))) }
