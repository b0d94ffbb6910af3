package training

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/training"
)

// A span is a time interval of a run.
type span struct{ from, to time.Duration }

// replacedIn is the time that a coordinator or a store may need to rejoin after it has lost its disk or its vote.
const replacedIn = 10 * time.Second

// The first letters of the names of coordinators and stores.
const coordinator, store = 'k', 's'

func anyNode(string) bool     { return true }
func isServer(id string) bool { return !isWorker(id) }

// degrades reports whether w delays or loses messages, or restarts nodes at unknown times. No deadline holds under it.
func degrades(w history.Window) bool { return judging.Degrades.Has(w.Kind) || w.Kind == "upgrade" }

// hits reports whether the fault w affects a selected node, or a link of a selected node. The predicate selects the
// nodes.
func hits(w history.Window, is func(id string) bool) bool {
	link := func(l history.Link) bool { return is(l.From) || is(l.To) }
	return slices.ContainsFunc(slices.Concat(w.Nodes, w.Down), is) || slices.ContainsFunc(slices.Concat(w.Cuts, w.Hurts), link)
}

// until returns the time at which a fault stops having an effect. This is the end of the fault's window. If a node must
// rejoin after the fault, the duration replacedIn is added.
func until(w history.Window) time.Duration {
	if judging.Unseats.Has(w.Kind) {
		return w.End + replacedIn
	}
	return w.End
}

// faultFree reports whether the interval [from, to] is free of relevant faults. A fault is relevant if it delays, loses
// or reorders messages, affects the clients, or affects a node that the predicate selects. A fault counts as active for
// f.failover after it ends. If a node must rejoin after the fault, that time is extended by the duration replacedIn.
func (f *facts) faultFree(from, to time.Duration, is func(id string) bool) bool {
	return judging.FaultFree{
		Of: judging.Any, Grace: f.failover, Rejoin: replacedIn + f.failover,
		Only: func(w history.Window) bool {
			return degrades(w) || (judging.Reorders | judging.HitsClients).Has(w.Kind) || hits(w, is)
		},
	}.Between(f.h, from, to)
}

// faultFreeButOneStore is like faultFree for all nodes, but tolerates faults on any one store.
func (f *facts) faultFreeButOneStore(from, to time.Duration) bool {
	return slices.ContainsFunc(f.h.Members, func(m history.Member) bool {
		return m.ID[0] == store && f.faultFree(from, to, func(id string) bool { return id != m.ID })
	})
}

// connected returns the intervals in which four workers, two stores and two coordinators could reach each other. The
// start of each interval is delayed by f.resumes, to allow time for training to resume.
func (f *facts) connected() (all []span) {
	marks := []time.Duration{0, f.h.End}
	for _, w := range f.h.Windows {
		if w = w.Felt(); w.Took {
			marks = append(marks, w.Start, min(until(w), f.h.End))
		}
	}
	slices.Sort(marks)
	for i, from := range marks[1:] {
		s := span{marks[i], from}
		if s.from == s.to || !f.connectedAt(s.from) {
			continue
		}
		if n := len(all); n > 0 && all[n-1].to == s.from {
			all[n-1].to = s.to
		} else {
			all = append(all, s)
		}
	}
	for i := range all {
		all[i].from += f.resumes
	}
	return all
}

// connectedAt reports whether four workers, two stores and two coordinators can reach each other at the given time. It
// is false while any fault delays or loses messages.
func (f *facts) connectedAt(at time.Duration) bool {
	gone, cuts := map[string]bool{}, map[history.Link]bool{}
	for _, w := range f.h.Windows {
		if w = w.Felt(); !w.Took || w.Start > at || until(w) <= at {
			continue
		}
		if degrades(w) {
			return false
		}
		for _, id := range w.Down {
			gone[id] = true
		}
		if until(w) > w.End {
			for _, id := range w.Nodes {
				gone[id] = true
			}
		}
		for _, l := range w.Cuts {
			cuts[l] = true
		}
	}
	for { // remove the node with the most cut links, until no cut link remains
		broken := map[string]int{}
		for l := range cuts {
			if !gone[l.From] && !gone[l.To] {
				broken[l.From]++
				broken[l.To]++
			}
		}
		if len(broken) == 0 {
			break
		}
		worst := ""
		for id, n := range broken {
			if c := cmp.Compare(n, broken[worst]); c > 0 || c == 0 && id < worst {
				worst = id
			}
		}
		gone[worst] = true
	}
	workers, others := 0, map[byte]int{}
	for _, m := range f.h.Members {
		switch {
		case gone[m.ID]:
		case isWorker(m.ID):
			workers++
		default:
			others[m.ID[0]]++
		}
	}
	return workers >= training.Fewest && others[coordinator] >= 2 && others[store] >= 2
}

// leaderless reports whether the coordinators may have lost their leader in the interval (at-f.resumes, at]. It returns
// true if a coordinator went down, or was cut off from another coordinator, in that interval. No checkpoint completes
// without a leader, so a worker failure at that time loses more steps.
func (f *facts) leaderless(at time.Duration) bool {
	leads := func(id string) bool { return id[0] == coordinator }
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Took && w.Start <= at && at < w.Start+f.resumes && (slices.ContainsFunc(w.Down, leads) ||
			slices.ContainsFunc(w.Cuts, func(l history.Link) bool { return leads(l.From) && leads(l.To) }))
	})
}

// waits returns the intervals in which a job was unfinished and no step completed. An interval starts when a step
// completes or a job is accepted. It ends at the next such event, or when the last job finishes, or at the end of the
// run.
func (f *facts) waits() (all []span) {
	marks := append(slices.Clone(f.done), f.queued...)
	slices.Sort(marks)
	marks = append(marks, f.h.End)
	for i, to := range marks[1:] {
		s := span{marks[i], to}
		if !f.open(s.from) {
			continue
		}
		if over := slices.IndexFunc(f.over, func(at time.Duration) bool { return s.from < at && at < to && !f.open(at) }); over >= 0 {
			s.to = f.over[over] // the job's final checkpoint completed, and no other job was waiting
		}
		all = append(all, s)
	}
	return all
}

// open reports whether any accepted job was unfinished at the given time.
func (f *facts) open(at time.Duration) bool {
	queued, _ := slices.BinarySearch(f.queued, at+1)
	over, _ := slices.BinarySearch(f.over, at+1)
	return queued > over
}

// meet returns the length of the overlap of two spans. The result is 0 or negative if they do not overlap.
func (s span) meet(o span) time.Duration { return min(s.to, o.to) - max(s.from, o.from) }
