package cdn

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cdn"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, f func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: true,
			Checker: known.Judge(f),
		}
	}
	all := []labs.Guarantee{
		promise("N1", "fresh-is-linearizable", "Publishes, and gets that are answered as fresh, are linearizable for each object, over all edges.", linearizable),
		promise("N2", "purge-is-final", "Whoever asks after a purge was answered is never shown a copy from before it, not even as stale.", final),
		promise("N6", "stale-is-bounded", "A stale reply is marked, and shows what was current at most 14 s before.", bounded),
		promise("N3", "right-bytes", "Each body, whole or in part, is that of one version, in the language that was asked for; private ones reach their user alone.", rightBytes),
		promise("N4", "one-fetch", "With no fault each cluster asks the core once at most for each part of a stored version, however many ask at once; and all who wait are answered, though the first gives up.", oneFetch),
		promise("N5", "bounded-store", "An edge never holds more than its sizes, and a tenth at most of the bytes that it fetches is what nobody has asked for.", boundedStore),
	}
	late := []labs.Guarantee{
		labs.SameStates("N7", "same-states"),
		{
			ID: "N8", Name: "prompt-in-calm",
			Statement: "From 6 s after the last heal edges answer 40 % of all gets by themselves, within 2 ms, and the core 42 % at most, within 0.7 s (shares count unless all was purged less than 10 s before the heal); clusters answer at once; what changes is final within 0.6 s; edges have fetched 50 KiB before anybody asked; and nodes send each other no more messages than that takes.",
			Under:     labs.SafetyFaults, Timed: true,
			Checker: checker.Func(func(h *history.History) history.Result { return prompt(t, known.In(h)).Check(h) }),
		},
	}
	late = append(late, promise("N9", "refused-with-cause", "What makes no sense is refused, and so is a get of what there is not; nothing else is.", causes))
	all[0].Exercised, all[1].Exercised = clocksHold, clocksHold
	all[2].Exercised = func(s nemesis.Schedule) string { return cmp.Or(clocksHold(s), keepsFromCore(s)) }
	all = []labs.Guarantee{all[0], all[1], all[3], all[4], all[5], all[2]}
	return slices.Concat(all, late, labs.Steady(cdn.Groups(t), [4]string{"N10", "N11", "N12", "N13"}), available(t, known))
}

// clocksHold says why leases may last for too long: a pause hides the end of one from its timer, and a clock that is set back
// meanwhile, or shortly before, hides it from the date.
func clocksHold(s nemesis.Schedule) string {
	for _, p := range s {
		for _, c := range s {
			if p.Kind == "pause" && c.Kind == "clock" && c.At < p.At+p.For && c.At+c.For > p.At-cdn.Lease-cdn.Stale {
				return "a clock may be set back while its node is paused, or shortly before"
			}
		}
	}
	return ""
}

// keepsFromCore says why edges have no reason to show stale copies, "" if some may have.
func keepsFromCore(s nemesis.Schedule) string {
	if labs.CutsRegion(s) != "" && killsCore(s) != "" {
		return "no fault of this run cuts off a region, or takes down the core"
	}
	return ""
}

// killsCore says why the core is always there, "" if it may not be.
func killsCore(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool { return f.Role == core.Role && (f.Kind == "kill" || f.Kind == "power-loss") }) {
		return ""
	}
	return "no fault of this run takes down all core nodes"
}

// linearizable judges versions as values of a register. That there is no such object is one too.
func linearizable(f *facts) history.Result {
	spread, published := map[string]map[string]bool{}, 0
	view := func(op *history.Op) []linear.Op {
		switch in := op.In.(type) {
		case cdn.Publish:
			v, begun := f.made[in.ID]
			if !begun {
				return nil
			}
			if out, ok := op.Out.(cdn.Published); ok {
				v = out.Version
				if len(spread[in.Name]) > 1 {
					published++
				}
			}
			return []linear.Op{linear.From(op, linear.Write{Key: in.Name, Value: strconv.Itoa(v)}, nil)}
		case cdn.Get:
			if out, ok := op.Out.(cdn.Object); ok && out.Fresh {
				if spread[in.Name] == nil {
					spread[in.Name] = map[string]bool{}
				}
				spread[in.Name][op.Node] = true
				return []linear.Op{linear.From(op, linear.Read{Key: in.Name}, strconv.Itoa(out.Version))}
			}
		}
		return nil
	}
	r := checker.Linearizable[string]{Model: linear.Register("1"), View: view, AtLeast: 500}.Check(f.h)
	return judging.Enough(r, published, 15, "objects were published that several edges had")
}

func final(f *facts) history.Result {
	shown := 0
	for i := range f.h.Ops {
		in, out, ok := got(&f.h.Ops[i])
		if !ok {
			continue
		}
		for _, p := range f.purged[in.Name] {
			if p.done >= f.h.Ops[i].Call {
				continue
			}
			if shown++; out.Position < p.position {
				return history.Refuted([]int{p.op, i}, "%s was purged at position %d, and %s was shown a copy from position %d, asked for %.3f s later", in.Name, p.position, f.h.Ops[i].Client, out.Position, (f.h.Ops[i].Call - p.done).Seconds())
			}
		}
	}
	purges := 0
	for i := range f.h.Ops {
		if _, ok := f.h.Ops[i].Out.(cdn.Purged); ok {
			purges++
		}
	}
	return judging.Enough(judging.Enough(history.Passed("%d purges, and %d gets of what was purged before: none was shown an older copy", purges, shown), purges, 1, "purges were answered"), shown, 50, "gets were of what had been purged")
}

func rightBytes(f *facts) history.Result {
	hits, private, ranges := 0, 0, 0
	tags := map[[2]string]string{} // whose body each etag of an object is, and back
	for i := range f.h.Ops {
		in, out, ok := got(&f.h.Ops[i])
		if !ok {
			continue
		}
		v, known := f.version(in.Name, out.Version)
		if !known {
			return history.Refuted([]int{i}, "%s has no version %d", in.Name, out.Version)
		}
		from, to := 0, v.Size
		if len(in.Range) > 0 {
			from, to = in.Range[0], min(in.Range[1]+1, v.Size)
			ranges++
		}
		if want := wanted(in, v.Header, from, to); out.Body != want {
			return history.Refuted([]int{i}, "%s in %s asked for %s and got %d bytes that begin with %.40q, and should have got %d that begin with %.40q",
				in.User, in.Lang, in.Name, len(out.Body), out.Body, len(want), want)
		}
		whose := wanted(in, v.Header, 0, lineFor)
		for _, x := range [][2]string{{out.Etag, whose}, {whose, out.Etag}} {
			k := [2]string{in.Name, x[0]}
			if before, known := tags[k]; known && before != x[1] {
				return history.Refuted([]int{i}, "each body of %s has an etag of its own: %q was %q, and is %q", in.Name, x[0], before, x[1])
			}
			tags[k] = x[1]
		}
		if out.From == "edge" {
			hits++
		}
		if v.Private {
			private++
		}
	}
	r := history.Passed("all bodies are right: %d from edges, %d private ones, %d ranges", hits, private, ranges)
	return judging.Enough(judging.Enough(judging.Enough(r, hits, 50, "answers came from edges"), private, 50, "were private"), ranges, 50, "were ranges")
}

// causes judges N9. Only founding objects are published.
func causes(f *facts) history.Result {
	all := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		get, gets := op.In.(cdn.Get)
		n := number(get.Name)
		wrong := senseless(op.In) || gets && (n < 1 || n > cdn.Founding)
		if no := refused(op); no != wrong && (no || op.Outcome == history.OK) {
			return history.Refuted([]int{i}, "%s asked for %+v, and was answered with %+v", op.Client, op.In, op.Out)
		}
		if wrong && !foreign(op.In) && op.Out == nil && f.calm(op.Call, op.Return) && op.Return < f.h.End {
			return history.Refuted([]int{i}, "%s asked for %+v with nothing wrong, and was not answered", op.Client, op.In)
		}
		if wrong {
			all++
		}
	}
	return judging.Enough(history.Passed("%d requests that made no sense were refused, and no other", all), all, 10, "requests made no sense")
}

func oneFetch(f *facts) history.Result {
	last, fetches := map[cdn.Served]time.Duration{}, 0
	left := map[string]bool{}
	for i := range f.h.Events {
		if b, ok := f.h.Events[i].Event.(cdn.Holds); ok && b.Left > 0 {
			left[f.h.Events[i].Node] = true
		}
	}
	for i := range f.h.Events {
		b, ok := f.h.Events[i].Event.(cdn.Served)
		at := f.h.Events[i].At
		if !ok || b.Once || b.User != "" || left[string(b.By)] || !f.calm(at, at) {
			continue
		}
		if before, again := last[b]; again && f.calm(before, at) {
			return history.Refuted(nil, "%s asked the core for part %d of %s at %.3f s, and again at %.3f s, though it had not changed", b.By, b.Number, b.Name, before.Seconds(), at.Seconds())
		}
		last[b] = at
		fetches++
	}
	bursts := f.bursts()
	for i := range f.h.Ops {
		if op := &f.h.Ops[i]; isGet(op) && op.Outcome != history.OK && !refused(op) && op.Phase == history.Safety && f.calm(op.Call, op.Return) {
			return history.Refuted([]int{i}, "%s waited for %s and got no answer, though nothing was wrong: %v", op.Client, op.In.(cdn.Get).Name, op.Out)
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d parts were fetched, each once, in spite of %d bursts", fetches, bursts), bursts, 3, "bursts of 10 clients came in calm times")
}

// bursts counts how often ten clients asked for one object within 200 ms, with nothing wrong.
func (f *facts) bursts() (n int) {
	type run struct {
		from    time.Duration
		clients map[string]bool
	}
	now := map[string]*run{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, gets := op.In.(cdn.Get)
		if !gets {
			continue
		}
		r := now[in.Name]
		if r == nil || op.Call > r.from+200*time.Millisecond {
			r = &run{op.Call, map[string]bool{}}
			now[in.Name] = r
		}
		if r.clients[op.Client] = true; len(r.clients) == 10 && f.calm(r.from, op.Call) {
			n++
		}
	}
	return n
}

func boundedStore(f *facts) history.Result {
	last := map[string]cdn.Holds{}
	evicted, ahead := 0, 0
	for i := range f.h.Events {
		e := &f.h.Events[i]
		b, ok := e.Event.(cdn.Holds)
		if !ok || !isEdge(e.Node) {
			continue
		}
		disk := f.diskOf(e.Node, e.At)
		if b.Memory > cdn.EdgeMemory || b.Disk > disk {
			return history.Refuted(nil, "%s held %d bytes in memory and %d on disk before %.3f s, and has room for %d and %d", e.Node, b.Memory, b.Disk, e.At.Seconds(), cdn.EdgeMemory, disk)
		}
		if 10*b.Prefetched > b.Fetched {
			return history.Refuted(nil, "%s had fetched %d bytes by %.3f s, and %d of them before anybody asked", e.Node, b.Fetched, e.At.Seconds(), b.Prefetched)
		}
		before := last[e.Node]
		evicted += max(0, b.Evicted-before.Evicted)
		ahead += max(0, b.Prefetched-before.Prefetched)
		last[e.Node] = b
	}
	r := history.Passed("edges held no more than their sizes, with %d evictions; %d bytes were fetched before anybody asked", evicted, ahead)
	return judging.Enough(judging.Enough(r, evicted, 100, "parts were evicted"), ahead, 10<<10, "bytes were fetched before anybody asked")
}

func isEdge(id string) bool { return id[1:] < "3" }

// diskOf is the size of an edge's disk for all of the second before a time.
func (f *facts) diskOf(id string, at time.Duration) int {
	size := cdn.EdgeDisk
	for _, w := range f.h.Windows {
		if w.Form != "resize" || !w.Took || w.Nodes[0] != id || at < w.Start+3*time.Second || at > w.End {
			continue
		}
		size = smaller
		for _, o := range f.h.Windows { // it has all of it again after a start, and when an earlier resize ends
			started := slices.Contains(o.Down, id)
			ended := o.Form == "resize" && o.Nodes[0] == id && o.End < w.End
			if (started || ended) && o.End > w.Start && o.Start < at {
				return cdn.EdgeDisk
			}
		}
	}
	return size
}

// Most is how old a stale reply may be.
const most = 14 * time.Second

func bounded(f *facts) history.Result {
	stale, old, lacks := 0, time.Duration(0), f.lacks(3*time.Second)
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, out, ok := got(op)
		if !ok {
			continue
		}
		if out.Fresh {
			for _, l := range lacks {
				if op.Call > l.from && op.Return < l.to && (l.region == "" || l.region == op.Region) {
					return history.Refuted([]int{i}, "%s answered %s as fresh at %.3f s, when %s for 3 s", op.Node, in.Name, op.Return.Seconds(), l.why)
				}
			}
			continue
		}
		stale++
		v, known := f.version(in.Name, out.Version)
		if age := op.Call - v.to; known && age > 0 {
			if old = max(old, age); age > most {
				return history.Refuted([]int{i}, "%s showed version %d of %s, which had been replaced %.3f s before it was asked", op.Node, out.Version, in.Name, age.Seconds())
			}
		}
	}
	return judging.EnoughInFault(history.Passed("%d replies were stale, and the oldest showed what had been replaced %s before", stale, fmt.Sprintf("%.1f s", old.Seconds())), stale, 20, "replies were stale")
}

// A lack is a time in which a region had been without the core for a while, "" for all regions.
type lack struct {
	region, why string
	from, to    time.Duration
}

// lacks are those that had lasted for some time.
func (f *facts) lacks(long time.Duration) (all []lack) {
	for _, w := range f.h.Windows {
		region, cut := labs.CutOff(f.h.Members, w)
		gone := coreless(f.h.Members, w)
		w = w.Surely()
		switch {
		case !w.Took:
		case gone:
			all = append(all, lack{"", "all core nodes had been gone", w.Start + long, w.End})
		case cut:
			all = append(all, lack{region, "region " + region + " had been cut off", w.Start + long, w.End})
		}
	}
	return all
}
