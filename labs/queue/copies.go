package queue

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
)

// This file judges copies in other regions (Q11, Q12), and what becomes of records when one of them takes over (Q13, Q14)
// or when they are delivered more than once (Q15).

const (
	lagBound = 2 * time.Second // L, beyond a round trip, while nothing is wrong
	healthy  = 5 * time.Second // Wm: so long must nothing have been wrong
	roundMax = 120 * time.Millisecond
)

func prefixView(e *history.Event) (checker.Digest, bool) {
	p, ok := e.Event.(q.Prefix)
	if !ok {
		return checker.Digest{}, false
	}
	return checker.Digest{Group: p.Shard.String(), Index: p.Seq, Sum: strconv.FormatUint(p.Sum, 16)}, true
}

// onePatience is how long a client waits for one gateway: the next one compares again, and finds what is repaired by then.
const onePatience = 450 * time.Millisecond

// A flipped copy is one that the lab made differ.
type flipped struct {
	q.Flip
	region   string
	op       int
	compared bool          // it was asked to be repaired since
	whole    time.Duration // when it has to be as it was
}

// flips are the copies that the lab made differ, or may have.
func (f *facts) flips() (list []*flipped) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case q.Flip:
			if _, no := op.Out.(q.NotYet); !no {
				list = append(list, &flipped{Flip: in, region: op.Region, op: i, whole: f.h.End})
			}
		case q.Reconcile:
			for _, c := range list {
				if !c.compared && op.Outcome == history.OK && c.region == op.Region && homeOf(c.Shard) == in.Home {
					c.compared, c.whole = true, op.Return+lagBound+roundMax
				}
			}
		}
	}
	return list
}

// comparison is the operation that has to tell of the repair of a flipped copy: the first that compared it afterwards. It is
// -1 if that one may have come too late, after another gateway or another client had it compared.
func (f *facts) comparison(c *flipped) int {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, is := op.In.(q.Reconcile)
		if !is || op.Region != c.region || in.Home != homeOf(c.Shard) || op.Outcome != history.Unknown && op.Return < f.h.Ops[c.op].Call {
			continue
		}
		if i < c.op || op.Outcome != history.OK || op.Return-op.Call > onePatience {
			return -1
		}
		return i
	}
	return -1
}

// repaired judges that comparing copies finds nothing to repair but what the lab has made differ, and that at once; and that
// copies hold what somebody sent. It counts the acknowledged records that clients have read from the copies of all other
// regions.
func (j *judge) repaired(h *history.History) history.Result {
	f := j.facts(h)
	compared, read := 0, 0
	flips := f.flips()
	for _, c := range flips {
		i := f.comparison(c)
		if i < 0 || h.Ops[c.op].Outcome != history.OK || f.changed(homeOf(c.Shard), h.Ops[c.op].Call, h.Ops[i].Return) {
			continue
		}
		if out := h.Ops[i].Out.(q.Reconciled); !slices.Contains(out.Repaired, q.Cursor{Shard: c.Shard, Seq: c.Seq}) {
			return history.Refuted([]int{c.op, i}, "operation %d made the copy of %s in region %s differ at place %d, and operation %d compared it and has repaired %s",
				c.op, c.Shard, c.region, c.Seq, i, cmp.Or(declared(out.Repaired), " nothing"))
		}
	}
	if vain := f.comparedNothing(); len(vain) > 2 {
		return history.Refuted(vain, "copies of keyspaces that other regions serve were compared %d times in calm, and each time there were none", len(vain))
	}
	readers := make(map[*sent][]string, len(f.names)) // the regions whose copies showed a record
	for i := range h.Ops {
		switch out := h.Ops[i].Out.(type) {
		case q.Reconciled:
			compared += out.Compared
			for _, c := range out.Repaired {
				if slices.ContainsFunc(flips, func(o *flipped) bool { return o.op < i && o.region == h.Ops[i].Region && o.Shard == c.Shard }) {
					continue
				}
				return history.Refuted([]int{i}, "operation %d found that the copy of %s differed, at place %d, from the shard", i, c.Shard, c.Seq)
			}
		case q.Records:
			if _, ok := records(&h.Ops[i]); !ok || !out.Copy {
				continue
			}
			for k, r := range out.Records {
				read++
				at := f.of(f.values[i][k])
				if at == nil {
					return history.Refuted([]int{i}, "operation %d was shown %s by a copy of %s, which nobody sent", i, name(r.Producer, r.Number), out.Shard)
				}
				if region := h.Ops[i].Region; !slices.Contains(readers[at], region) {
					readers[at] = append(readers[at], region)
				}
			}
		}
	}
	acknowledged, everywhere := 0, 0
	for _, n := range f.names {
		if n.acked && !n.tail {
			acknowledged++
			if len(readers[n]) >= len(j.regions)-1 {
				everywhere++
			}
		}
	}
	r := judging.Enough(history.Passed(
		"%d records were read from copies, %d of %d that were acknowledged from those of all other regions; comparing %d shards found nothing to repair", read, everywhere, acknowledged, compared), read, 50, "records were read from copies")
	r.Evidence["acknowledged"], r.Evidence["read from all copies"] = acknowledged, everywhere
	return r
}

// An ack is that a place was acknowledged; with all before it, since places are given in order.
type ack struct {
	at  time.Duration
	seq uint64
}

// acknowledged are the acks of each shard, canonical ones, in the order of time, each with the furthest place so far.
func (f *facts) acknowledged() map[q.Shard][]ack {
	list := map[q.Shard][]ack{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := op.Out.(q.SendOK); ok {
			last := out.Seq + uint64(len(op.In.(q.Send).Values)) - 1
			if f.canonical(out.Shard, last) {
				list[out.Shard] = append(list[out.Shard], ack{op.Return, last})
			}
		}
	}
	for _, l := range list {
		slices.SortFunc(l, func(a, b ack) int { return cmp.Compare(a.at, b.at) })
		for i := 1; i < len(l); i++ {
			l[i].seq = max(l[i].seq, l[i-1].seq)
		}
	}
	return list
}

// before returns the furthest place that was acknowledged before a time.
func before(l []ack, at time.Duration) uint64 {
	n := sort.Search(len(l), func(i int) bool { return l[i].at >= at })
	if n == 0 {
		return 0
	}
	return l[n-1].seq
}

// reached is when a list came to a place; never is long after any run.
func reached(l []ack, seq uint64) time.Duration {
	if n := sort.Search(len(l), func(i int) bool { return l[i].seq >= seq }); n < len(l) {
		return l[n].at
	}
	return math.MaxInt64 / 2
}

// lag judges Q12: the label of every copy is true, and no copy is further behind than the bound after a while in which
// nothing was wrong. Where clocks were harmed nothing is said of labels from then on.
func (j *judge) lag(h *history.History) history.Result {
	f := j.facts(h)
	acks := f.acks()
	clocks := h.End + 1
	for _, w := range h.Windows {
		if w.Kind == "clock" {
			clocks = min(clocks, w.Start)
		}
	}
	wrong := func(from, to time.Duration) bool {
		return slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Start < to && from < w.End })
	}
	moved := func(home string, from, to time.Duration) bool {
		return slices.ContainsFunc(f.promotions[home], func(p promotion) bool { return p.at < to && from < p.at })
	}
	flips := f.flips()
	labels, bounded := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := records(op)
		if _, read := op.In.(q.Read); read && ok && !out.Copy {
			if region, since := f.served(homeOf(out.Shard), op.Call); region != op.Region && op.Call > since+healthy && !moved(homeOf(out.Shard), op.Call, op.Return) && !wrong(op.Call-healthy, op.Return) {
				return history.Refuted([]int{i}, "operation %d read %s in region %s, which does not serve it, and was not told that this is a copy", i, out.Shard, op.Region)
			}
		}
		if !ok || !out.Copy {
			continue
		}
		if label := time.Duration(out.LagMs+1) * time.Millisecond; op.Return < clocks {
			labels++
			if must := before(acks[out.Shard], op.Call-label); must > out.End {
				return history.Refuted([]int{i}, "operation %d was told that the copy of %s in region %s, which ends at place %d, was no more than %d ms behind, but place %d had been acknowledged before that",
					i, out.Shard, op.Region, out.End, out.LagMs, must)
			}
		}
		if slices.ContainsFunc(flips, func(c *flipped) bool { return c.region == op.Region && c.Shard == out.Shard && op.Call < c.whole }) {
			continue // it is cut back to be repaired
		}
		if wrong(op.Call-healthy, op.Return) || moved(homeOf(out.Shard), op.Call-healthy, op.Return) {
			continue
		}
		bounded++
		if must := before(acks[out.Shard], op.Call-lagBound-roundMax); must > out.End {
			return history.Refuted([]int{i}, "operation %d was shown a copy of %s in region %s that ends at place %d, though place %d had been acknowledged more than %v before and nothing had been wrong for %v",
				i, out.Shard, op.Region, out.End, must, lagBound+roundMax, healthy)
		}
	}
	r := judging.Enough(history.Passed("%d copies that were read when nothing had been wrong were within the bound, and %d labels were true", bounded, labels), bounded, 20, "copies were read when nothing had been wrong")
	r.Evidence["labels"] = labels
	return r
}

// final returns the last two reports that a region gave in the end.
func (f *facts) final(home, region string) (last, other *report) {
	list := f.reports[home][region]
	for i := len(list) - 1; i >= 0; i-- {
		switch r := &list[i]; {
		case f.h.Ops[r.op].Phase != history.Final:
		case last == nil:
			last = r
		case other == nil:
			other = r
		}
	}
	return last, other
}

// reported are the records of a keyspace that some region lists as its tail, and whether it says that they were sent
// again; missing is a region that did not answer.
func (j *judge) reported(f *facts, home string) (tail map[id]bool, missing string) {
	tail = map[id]bool{}
	for _, region := range j.regions {
		last, _ := f.final(home, region)
		if last == nil {
			return nil, region
		}
		for _, t := range last.out.Tail {
			for k, r := range t.Records {
				name := id{r.Producer, r.Number}
				tail[name] = tail[name] || slices.Contains(t.Resent, k)
			}
		}
	}
	return tail, ""
}

// fenced judges Q13: all say the same of a promotion; nobody who has learnt of one acknowledges anything else under an
// older generation; what had been acknowledged beyond the declared places is in a report.
func (j *judge) fenced(h *history.History) history.Result {
	f := j.facts(h)
	learnt := map[string]map[string][]promotion{} // by node and keyspace: when it learnt
	promotions := 0
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case q.Promoted:
			for _, p := range f.promotions[b.Home] {
				if p.Generation == b.Generation && (p.Region != b.Region || !reflect.DeepEqual(p.Declared, b.Declared)) {
					return history.Refuted(nil, "%s says that promotion %d of keyspace %s was to %s and declared %s, others that it was to %s and declared %s",
						e.Node, b.Generation, b.Home, b.Region, declared(b.Declared), p.Region, declared(p.Declared))
				}
			}
		case q.Learnt:
			if learnt[e.Node] == nil {
				learnt[e.Node] = map[string][]promotion{}
			}
			if slices.ContainsFunc(learnt[e.Node][b.Home], func(p promotion) bool { return p.Generation >= b.Generation }) && !slices.ContainsFunc(h.Windows, losesDisks) {
				return history.Refuted(nil, "%s learnt twice that keyspace %s was promoted for the %d. time: it had forgotten what it had said that it knew", e.Node, b.Home, b.Generation)
			}
			learnt[e.Node][b.Home] = append(learnt[e.Node][b.Home], promotion{Promoted: q.Promoted{Generation: b.Generation}, at: e.At})
		}
	}
	for _, list := range f.promotions {
		promotions += len(list)
	}
	if promotions == 0 {
		return judging.Missing(h, "no keyspace was promoted")
	}
	tails := map[string]map[id]bool{}
	beyond := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.SendOK)
		in, _ := op.In.(q.Send)
		if !ok || f.canonical(out.Shard, out.Seq+uint64(len(in.Values))-1) {
			continue
		}
		beyond += len(in.Values)
		home := homeOf(out.Shard)
		for _, l := range learnt[op.Node][home] {
			if l.Generation > generationOf(out.Shard) && l.at < op.Call {
				return history.Refuted([]int{i}, "operation %d was given place %d of %s by %s, which had learnt, at %v, that keyspace %s was promoted for the %d. time, without this place",
					i, out.Seq, out.Shard, op.Node, l.at, home, l.Generation)
			}
		}
		if tails[home] == nil {
			tail, missing := j.reported(f, home)
			if missing != "" && f.vain(home, missing) {
				return history.Refuted(nil, "region %s was asked again and again for its report on keyspace %s in the end, and never gave it", missing, home)
			}
			if missing != "" {
				return history.Doubted("region %s gave no report on keyspace %s in the end", missing, home)
			}
			tails[home] = tail
		}
		for k := range in.Values {
			if _, listed := tails[home][id{in.Producer, in.Number + uint64(k)}]; !listed && !f.canonical(out.Shard, out.Seq+uint64(k)) {
				return history.Refuted([]int{i}, "operation %d was given place %d of %s, beyond what was declared, and no report lists it", i, out.Seq+uint64(k), out.Shard)
			}
		}
	}
	r := history.Passed("%d promotions, all with one declaration; all of %d records that were acknowledged beyond are in a report", promotions, beyond)
	r.Evidence = map[string]any{"promotions": promotions, "tail": beyond}
	return r
}

// losesDisks says that a fault may take what a node has written.
func losesDisks(w history.Window) bool {
	return w.Kind == "wipe" || w.Kind == "disk" || w.Kind == "corrupt"
}

func declared(list []q.Cursor) string {
	s := ""
	for _, c := range list {
		s += fmt.Sprintf(" %s:%d", c.Shard, c.Seq)
	}
	return s
}

// conserved judges Q14: what was acknowledged stands in the log or in a report, and in both only if the report says so;
// a report that is asked for again says the same.
func (j *judge) conserved(h *history.History) history.Result {
	f := j.facts(h)
	listed := 0
	for _, home := range j.regions {
		for _, region := range j.regions {
			last, other := f.final(home, region)
			if last != nil && other != nil && !reflect.DeepEqual(last.out, other.out) {
				return history.Refuted([]int{other.op, last.op}, "region %s gave two reports on keyspace %s in the end that differ", region, home)
			}
			if last == nil && f.vain(home, region) {
				return history.Refuted(nil, "region %s was asked again and again for its report on keyspace %s in the end, and never gave it", region, home)
			}
			if other == nil {
				return history.Doubted("region %s did not give two reports on keyspace %s in the end", region, home)
			}
		}
		tail, _ := j.reported(f, home)
		listed += len(tail)
		names := make([]id, 0, len(tail))
		for name := range tail {
			names = append(names, name)
		}
		slices.SortFunc(names, func(a, b id) int { return cmp.Or(cmp.Compare(a.producer, b.producer), cmp.Compare(a.number, b.number)) })
		for _, at := range names {
			n := f.names[at]
			switch {
			case n == nil:
				return history.Refuted(nil, "a report on keyspace %s lists %s, which nobody sent", home, name(at.producer, at.number))
			case n.placed && !tail[at]:
				return history.Refuted([]int{n.op}, "a report on keyspace %s lists %s as not in the log, but it is, at %s", home, name(at.producer, at.number), n.at)
			case !n.placed && tail[at]:
				return history.Refuted([]int{n.op}, "a report on keyspace %s lists %s as sent again, but nobody was shown it in the log", home, name(at.producer, at.number))
			}
		}
		for i := range h.Ops {
			out, ok := h.Ops[i].Out.(q.SendOK)
			in, _ := h.Ops[i].In.(q.Send)
			if !ok || in.Home != home {
				continue
			}
			for k := range in.Values {
				if f.of(f.values[i][k]).placed {
					continue
				}
				if _, listed := tail[id{in.Producer, in.Number + uint64(k)}]; !listed {
					return history.Refuted([]int{i}, "operation %d was given place %d of %s, which is neither in the log nor in a report", i, out.Seq+uint64(k), out.Shard)
				}
			}
		}
	}
	r := history.Passed("all that was acknowledged stands in the log or in a report (%d do), and no report changed", listed)
	r.Evidence = map[string]any{"reported": listed}
	return r
}

// alike judges that in the end all regions say the same of a shard.
func (j *judge) alike(h *history.History) history.Result {
	flips := j.facts(h).flips()
	return checker.Convergence{AtLeast: 2 * q.GroupsPerRegion, View: func(op *history.Op) []checker.Copy {
		return lastly(op, func(s q.Shard) bool {
			return slices.ContainsFunc(flips, func(c *flipped) bool { return c.region == op.Region && c.Shard == s && op.Call < c.whole })
		})
	}}.Check(h)
}

// lastly returns what a region's own answer, in the end, says of each shard of a keyspace, but for those that are left out.
// One that is open may have grown since another region was asked, by a send that came late; so copies of it are compared
// where they have as much.
func lastly(op *history.Op, but func(q.Shard) bool) (copies []checker.Copy) {
	d, ok := op.Out.(q.Described)
	if !ok || op.Phase != history.Final {
		return nil
	}
	copies, who := make([]checker.Copy, 0, len(d.Shards)), "region "+op.Region
	for _, s := range d.Shards {
		if but(s.Shard) {
			continue
		}
		of := s.Shard.String()
		if !s.Sealed {
			of = of + " up to place " + strconv.FormatUint(s.End, 10)
		}
		copies = append(copies, checker.Copy{
			Of: of, Who: who, State: strconv.FormatUint(s.End, 10) + " records with sum " + strconv.FormatUint(s.Sum, 16),
		})
	}
	return copies
}

// everywhere judges that no region lacks a shard: what the region that serves a keyspace says there is, all others say too,
// with as many records, if they are asked later than copies may lag. Nothing is wrong any more when this is asked.
func (j *judge) everywhere(h *history.History) history.Result {
	type said struct {
		op int
		q.Described
	}
	told := map[string][]said{} // by keyspace: what its region said of it, in the order of time
	var others []said
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		switch {
		case !ok || op.Phase != history.Final:
		case out.Region == out.Served:
			home := op.In.(q.Describe).Home
			told[home] = append(told[home], said{i, out})
		default:
			others = append(others, said{i, out})
		}
	}
	compared := 0
	for _, o := range others {
		op := &h.Ops[o.op]
		var all *said // the last that its region had said long enough before
		for i := range told[op.In.(q.Describe).Home] {
			if s := &told[op.In.(q.Describe).Home][i]; h.Ops[s.op].Return+lagBound+roundMax <= op.Call && s.Generation == o.Generation {
				all = s
			}
		}
		if all == nil {
			continue
		}
		for _, s := range all.Shards {
			i := slices.IndexFunc(o.Shards, func(c q.State) bool { return c.Shard == s.Shard })
			switch {
			case i < 0:
				return history.Refuted([]int{all.op, o.op}, "region %s has no copy of %s, which holds %d records (operation %d), %v after it was said to be there (operation %d)",
					o.Region, s.Shard, s.End, o.op, (op.Call - h.Ops[all.op].Return).Round(time.Millisecond), all.op)
			case o.Shards[i].End < s.End:
				return history.Refuted([]int{all.op, o.op}, "region %s has %d records of %s (operation %d), %v after there were %d (operation %d)",
					o.Region, o.Shards[i].End, s.Shard, o.op, (op.Call - h.Ops[all.op].Return).Round(time.Millisecond), s.End, all.op)
			}
			compared++
		}
	}
	return history.Passed("no region lacked a shard, or a record of one, in %d comparisons", compared)
}

// once judges Q15 over single records, of which a send may hold several.
func (j *judge) once(h *history.History) history.Result {
	if home := j.mute(h); home != "" {
		return history.Refuted(nil, "the sink of %s was asked again and again at the end what took effect, and never said", home)
	}
	f := j.facts(h)
	each := &history.History{End: h.End, Ops: make([]history.Op, 0, len(f.names))}
	for i := range f.merged.Ops {
		op := &f.merged.Ops[i]
		if in, ok := op.In.(q.Send); ok && !f.passed[i] {
			for k := range in.Values {
				one := *op
				one.In = name(in.Producer, in.Number+uint64(k))
				if n := f.of(f.values[i][k]); n.tail && !n.placed {
					one.Outcome = history.Unknown // it may have been delivered where it stood
				}
				each.Ops = append(each.Ops, one)
			}
		}
	}
	return checker.Once[string]{
		Asked:   func(op *history.Op) (string, bool) { return op.In.(string), true },
		Effects: func(*history.History) ([]string, bool) { return j.effects(h) },
		Again: func(*history.History) int {
			delivered, again := make(map[string]bool, len(f.names)), 0
			for i := range h.Ops {
				if in, ok := h.Ops[i].In.(q.Deliver); ok {
					for _, n := range in.Names {
						if delivered[n] {
							again++
						}
						delivered[n] = true
					}
				}
			}
			return again
		},
		AtLeast: 50,
	}.Check(each)
}

// muteTimes is how often a sink is asked in vain before that is no chance.
const muteTimes = 5

// mute names a sink that was asked again and again at the end what took effect, and never said; "" if there is none.
func (j *judge) mute(h *history.History) string {
	vain := map[string]int{}
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(q.Effects); is && h.Ops[i].Phase == history.Final {
			if _, told := h.Ops[i].Out.(q.Effected); told {
				vain[in.Home] = math.MinInt
			}
			vain[in.Home]++
		}
	}
	for _, home := range j.regions {
		if vain[home] >= muteTimes {
			return home
		}
	}
	return ""
}

// effectsTold is how many times one effect is counted at most: twice is wrong already.
const effectsTold = 100

// effects are the names that took effect, as they were listed in the end, each as often as it did; ok is false if a list
// is not complete.
func (j *judge) effects(h *history.History) (names []string, ok bool) {
	whole := map[string]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		out, listed := op.Out.(q.Effected)
		if !listed || op.Phase != history.Final {
			continue
		}
		for k, n := range out.Names {
			for range min(out.Counts[k], effectsTold) {
				names = append(names, n)
			}
		}
		if !out.More {
			whole[op.In.(q.Effects).Home] = true
		}
	}
	return names, len(whole) == len(j.regions)
}
