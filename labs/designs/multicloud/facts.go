package multicloud

import (
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/multicloud"
)

const (
	grace  = 3 * time.Second // time allowed after a fault for an election, and for providers to reply again
	rested = 5 * time.Second // time allowed after a fault for all the work that the fault caused
)

var seconds = judging.Seconds

// facts holds the data that the checks extract from a history: the events of the log, and the lifetimes of the instances
// at the providers.
type facts struct {
	h        *history.History
	log      []entry            // the Logged events in log order, without duplicates
	lives    []life             // in the order of creation
	owed     [][3]int           // the cost per cloud according to the log: initially, and after each entry
	ready    map[uint64][]entry // the LogReady entries, by resource
	repeated int                // the number of create calls for an instance that already existed
	again    map[string]int     // the number of those calls, by tag
	paged    int                // the number of listing pages that had a next page
}

// An entry is a Logged event, with the time at which the first control node emitted it.
type entry struct {
	p.Logged
	at        time.Duration
	earliest  time.Duration // see [judging.Earliest]
	from      p.Key         // for a placement, the generation that it replaces
	fromCloud string        // the cloud of that generation
}

// automatic reports whether e places a generation that no client requested.
func (e *entry) automatic() bool {
	return e.What == p.LogPlaced && e.Cause != "create" && e.Cause != "update"
}

// A life is the period in which an instance existed at its provider, and cost money.
type life struct {
	p.Instance
	key      p.Key
	cloud    string
	from, to time.Duration
	why      string // why the instance was deleted, or "" if it is still alive
}

func (l *life) alive(at time.Duration) bool { return l.from <= at && at < l.to }

func (l *life) price() int { return p.Price(l.cloud, l.Kind, l.Size) }

func factsOf(h *history.History) *facts {
	f := &facts{h: h, again: map[string]int{}, ready: map[uint64][]entry{}}
	told, clouds := map[uint64]bool{}, map[p.Key]string{}
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case p.Logged:
			if !told[b.Number] {
				told[b.Number] = true
				from := p.Key{Resource: b.Key.Resource, Generation: b.Key.Generation - 1}
				f.log = append(f.log, entry{b, e.At, judging.Earliest(h, e.Node, e.At), from, clouds[from]})
				if b.What == p.LogPlaced {
					clouds[b.Key] = b.Cloud
				}
				if b.What == p.LogReady {
					f.ready[b.Key.Resource] = append(f.ready[b.Key.Resource], f.log[len(f.log)-1])
				}
			}
		case p.Alive:
			f.begins(b.Cloud, b.Instance, e.At)
		case p.Died:
			f.ends(b.Cloud, b.Name, b.Why, e.At)
		case p.Has: // events that the provider emitted just before a crash may have been lost
			for j := range f.lives {
				if l := &f.lives[j]; l.cloud == b.Cloud && l.to == math.MaxInt64 && !slices.ContainsFunc(b.Instances, func(i p.Instance) bool { return i.Name == l.Name }) {
					l.to, l.why = e.At, "asked"
					if slices.ContainsFunc(b.Strays, func(s p.Strayed) bool { return s.Name == l.Name }) {
						l.why = "stray"
					}
				}
			}
			for _, i := range b.Instances {
				if f.alive(b.Cloud, i.Name) == nil {
					f.begins(b.Cloud, i, e.At)
				}
			}
		case p.Repeated:
			f.repeated++
			f.again[b.Tag]++
		case p.Listed:
			f.paged++
		}
	}
	f.owed = owed(f.log)
	return f
}

func (f *facts) begins(cloud string, i p.Instance, at time.Duration) {
	f.lives = append(f.lives, life{Instance: i, key: p.KeyOf(i.Tag), cloud: cloud, from: at, to: math.MaxInt64})
}

func (f *facts) alive(cloud, name string) *life {
	for i := len(f.lives) - 1; i >= 0; i-- {
		if l := &f.lives[i]; l.cloud == cloud && l.Name == name && l.to == math.MaxInt64 {
			return l
		}
	}
	return nil
}

func (f *facts) ends(cloud, name, why string, at time.Duration) {
	if l := f.alive(cloud, name); l != nil {
		l.to, l.why = at, why
	}
}

// faults returns the faults that were active between from and to.
func (f *facts) faults(from, to time.Duration) []history.Window {
	return slices.DeleteFunc(slices.Clone(f.h.Windows),
		func(w history.Window) bool { return !w.Felt().Took || w.Start >= to || w.End <= from })
}

func (f *facts) faultFree(from, to time.Duration) bool {
	return judging.FaultFree{Of: judging.Any}.Between(f.h, from, to)
}

// has reports whether a log entry satisfies the predicate. It considers only entries that were emitted at or before the
// given time.
func (f *facts) has(until time.Duration, is func(*entry) bool) bool {
	return slices.ContainsFunc(f.log, func(e entry) bool { return e.at <= until && is(&e) })
}

// A thing is the final state of a resource, according to the log.
type thing struct {
	key     p.Key // the newest generation
	cloud   string
	name    string // the name and cloud of the last instance that became ready, or ""
	ready   p.Key
	deleted bool
	single  bool
	worked  time.Duration // for a singleton, when it last got work
	asked   time.Duration // when a client last changed the resource
	short   time.Duration // when the last LogShort event for the resource was emitted
}

// things returns all resources, in the order of their numbers.
func (f *facts) things() (all []*thing) {
	of := map[uint64]*thing{}
	for i := range f.log {
		e := &f.log[i]
		x := of[e.Key.Resource]
		if x == nil && e.Key.Resource > 0 {
			x = &thing{}
			of[e.Key.Resource] = x
			all = append(all, x)
		}
		for _, k := range e.Singles {
			of[k.Resource].worked = e.at
		}
		switch e.What {
		case p.LogPlaced:
			x.key, x.cloud, x.single = e.Key, e.Cloud, e.Single
			if e.Cause == "create" || e.Cause == "update" {
				x.asked = e.at
			}
		case p.LogReady:
			x.ready, x.name = e.Key, e.Name+" in "+e.Cloud
		case p.LogDeleted:
			x.deleted, x.asked = true, e.at
		case p.LogShort:
			x.short = e.at
		}
	}
	return all
}
