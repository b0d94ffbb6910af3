package cdn

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
	"faultlab/nodes/replicated"
)

// facts holds the information about object versions that the clients observed. It is built only from client operations,
// and uses no node events.
type facts struct {
	h *history.History
	t nodes.Topology

	publishes map[string][]*history.Op       // by object, in call order; failed publishes are omitted
	purges    map[string][]*history.Op       // likewise for the purges that cover each object
	seen      map[string]map[int]*history.Op // by object and version: the first reply that named the version
	made      map[version]*history.Op        // the acknowledged publish of a version
}

// A version identifies one version of one object.
type version struct {
	name   string
	number int
}

func factsOf(t nodes.Topology, h *history.History) *facts {
	f := &facts{
		h: h, t: t, publishes: map[string][]*history.Op{}, purges: map[string][]*history.Op{},
		seen: map[string]map[int]*history.Op{}, made: map[version]*history.Op{},
	}
	var purges []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome == history.Failed {
			continue
		}
		switch in := op.In.(type) {
		case cdn.Publish:
			f.publishes[in.Name] = append(f.publishes[in.Name], op)
			if out, ok := op.Out.(cdn.Published); ok {
				f.made[version{in.Name, out.Version}] = op
				f.see(in.Name, out.Version, op)
			}
		case cdn.Purge:
			purges = append(purges, op)
		case cdn.Get:
			if out, ok := op.Out.(cdn.Object); ok {
				f.see(in.Name, out.Version, op)
			}
		}
	}
	for name := range f.seen {
		for _, op := range purges {
			if f.covers(op.In.(cdn.Purge), name) {
				f.purges[name] = append(f.purges[name], op)
			}
		}
	}
	return f
}

func (f *facts) see(name string, number int, op *history.Op) {
	if f.seen[name] == nil {
		f.seen[name] = map[int]*history.Op{}
	}
	if first := f.seen[name][number]; first == nil || op.Return < first.Return {
		f.seen[name][number] = op
	}
}

// covers reports whether a purge applies to an object, whichever of its versions is current.
func (f *facts) covers(purge cdn.Purge, name string) bool {
	if purge.All || purge.Name == name {
		return true
	}
	untagged := func(op *history.Op) bool {
		return !invalid(op.In) && !slices.Contains(op.In.(cdn.Publish).Tags, purge.Tag)
	}
	return slices.Contains(cdn.Founded(name).Tags, purge.Tag) && !slices.ContainsFunc(f.publishes[name], untagged)
}

// replaced returns the operation that first revealed a newer version of the object than v. It returns nil if no reply
// named a newer version.
func (f *facts) replaced(v version) (first *history.Op) {
	for number, op := range f.seen[v.name] {
		if number <= v.number {
			continue
		}
		if first == nil || op.Return < first.Return || op.Return == first.Return && op.Index < first.Index {
			first = op
		}
	}
	return first
}

// unacknowledged returns the publishes of an object that may or may not have taken effect, in the order of call.
func (f *facts) unacknowledged(name string) []*history.Op {
	return slices.DeleteFunc(slices.Clone(f.publishes[name]), func(op *history.Op) bool {
		return op.Outcome != history.Unknown || invalid(op.In)
	})
}

// headers returns the possible headers of a version that a reply has named. There may be several if the version's
// publish was not acknowledged. There are none if no publish can have created the version.
func (f *facts) headers(v version) (all []cdn.Header) {
	if h := cdn.Founded(v.name); h.Version > 0 && h.Version == v.number {
		return []cdn.Header{h}
	}
	candidates := f.unacknowledged(v.name)
	if op := f.made[v]; op != nil {
		candidates = []*history.Op{op}
	}
	for _, op := range candidates {
		if in := op.In.(cdn.Publish); op.Call <= f.seen[v.name][v.number].Return {
			all = append(all, cdn.Header{Version: v.number, Size: in.Size, Varies: slices.Contains(in.Vary, "lang"), Private: in.Private})
		}
	}
	return all
}

// mayChange reports whether a publish or a purge of an object may have taken effect between from and to.
func (f *facts) mayChange(name string, from, to time.Duration) bool {
	overlaps := func(op *history.Op) bool {
		return op.Call <= to && (op.Return >= from || op.Outcome == history.Unknown)
	}
	return slices.ContainsFunc(f.publishes[name], overlaps) || slices.ContainsFunc(f.purges[name], overlaps) ||
		slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Form == purgeAll && w.Start <= to && w.End >= from })
}

// faultFree reports whether no fault was active in the interval [from-grace, to]. The grace period is 4 s by default.
// faultFree returns false if that interval starts before the run, because the first election may not have finished.
func (f *facts) faultFree(from, to time.Duration) bool {
	grace := judging.Elections(f.t, 4*time.Second)
	return from >= grace && judging.FaultFree{Of: judging.Any, Grace: grace}.Between(f.h, from, to)
}

// got returns the request and the reply of op. ok is true if op is a get that returned an object.
func got(op *history.Op) (in cdn.Get, out cdn.Object, ok bool) {
	in, gets := op.In.(cdn.Get)
	out, ok = op.Out.(cdn.Object)
	return in, out, ok && gets
}

// isGet reports whether op is a get that does not set a timeout in the field Wait.
func isGet(op *history.Op) bool {
	in, gets := op.In.(cdn.Get)
	return gets && in.Wait == 0
}

func isWrite(in any) bool {
	switch in.(type) {
	case cdn.Publish, cdn.Purge:
		return true
	}
	return false
}

func refused(op *history.Op) bool {
	_, no := op.Out.(replicated.Refused)
	return no
}
