package queue

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file translates the queue's types for the checkers.
//
// Guarantees are about the canonical lineage: the parts of earlier shards that each promotion declared, and all shards created
// since. Offsets beyond it are tail, and do not count. Only Q2 includes them, because no two regions may ever give one offset
// to two records.

// A value is one record. Each record has one value per run, so the checkers compare values by pointer.
type value struct {
	Producer string
	Number   uint64
	Text     string
	sent     *sent // caches the entry in facts.names; may be nil
}

func (v *value) String() string { return name(v.Producer, v.Number) }

// name returns a record's name at the sink.
func name(producer string, number uint64) string {
	return producer + "/" + strconv.FormatUint(number, 10)
}

// A place is an offset in a shard.
type place struct {
	shard q.Shard
	seq   uint64
}

func (p place) String() string { return fmt.Sprintf("offset %d of shard %s", p.seq, p.shard) }

// homeOf returns the keyspace of a shard, even if the rest of its range is malformed.
func homeOf(s q.Shard) string {
	home, _, _ := strings.Cut(s.Range, "/")
	return home
}

// generationOf returns how often the keyspace of a shard had been promoted when the shard was created.
func generationOf(s q.Shard) uint64 { return s.Epoch / 1000 }

// regime returns the keyspace generation that a consumer generation belongs to.
func regime(generation uint64) uint64 { return generation / 1_000_000 }

// A sent summarizes all operations that sent one record name. The first operation stands for all of them.
type sent struct {
	op      int // index of the first operation that sent it
	refuse  bool
	acked   bool // at least one attempt was acknowledged
	expired bool // an attempt may have arrived after the shard had forgotten the producer
	tail    bool // it is or was in a tail
	at      place
	placed  bool // it is on the canonical lineage, at the place at
}

type id struct {
	producer string
	number   uint64
}

func (n id) String() string { return name(n.producer, n.number) }

// facts holds the facts that are derived once from a history.
type facts struct {
	*bounds
	h       *history.History
	merged  *history.History // the history with each send and its retries merged into one operation
	lenient *history.History // see withQuotaServed
	passed  []bool           // by index in merged: this operation was merged into another

	promotions map[string][]promotion // by keyspace, in the order of generations
	limits     map[q.Shard]uint64
	seals      map[q.Shard]seal
	names      map[id]*sent
	values     [][]*value                 // by operation: the records that it sent or read
	logged     [][]checker.Record[*value] // by index in merged; see sends
	shards     map[q.Shard]string
	reports    map[string]map[string][]report // by keyspace and region, in the order of time
	arrivals   map[string][]arrival           // by keyspace
	inferred   bool                           // the nodes emit no events; see inferred.go
	expired    bool                           // sent.expired is set for some record
	longest    time.Duration                  // the longest latency of a send

	turns     []history.Event            // the events in which a leader or a shard changes
	elections map[string][]time.Duration // by Raft group, in the order of time
	requests  []*history.Op              // to split, merge or resend

	returns           func() []int             // see inOrderOfReturn; callers must not modify it
	acks              func() map[q.Shard][]ack // see acknowledged
	issued            func() map[q.Shard][]ack // see firstAttempts
	idle              func() []bool            // see findIdle
	promotionRequests func() []request         // see requests
	unstable          func() []period          // see findUnstable
	reach             func() standard.Reachability
	flips             func() []*flipped         // see findFlips
	cursors           func() []cursorFact       // see cursorFacts
	dealt             func() map[progress][]ack // the cursors returned to each group, in time order
}

// A promotion is a promotion as nodes reported it, with the time of the first report.
type promotion struct {
	q.Promoted
	at       time.Duration
	earliest time.Duration            // it happened between earliest and at, which differ only if it was inferred
	ends     map[q.Shard]uint64       // nil if they are not known
	told     map[string]time.Duration // by region: when its first node reported the promotion
}

// A seal is the end of a shard by a split or merge.
type seal struct {
	seq      uint64
	children []q.Shard
	at       time.Duration // when it was first reported
	group    string        // the Raft group that logged it; "" if it was inferred
}

type report struct {
	op  int
	out q.Reported
}

// A judge holds the state that the checks of one run share.
type judge struct {
	bounds
	groups  []replicated.Group
	quorums []standard.Group // the same groups, as [judge.needs] returns them

	mu    sync.Mutex
	found *facts
	logs  map[string]history.Result
}

func newJudge(t nodes.Topology) *judge {
	j := &judge{bounds: newBounds(t)}
	for _, g := range q.NewLayout(t).Groups {
		j.groups = append(j.groups, replicated.Group{Name: g.Name, Voters: g.Voters})
		j.quorums = append(j.quorums, standard.Group{Name: "Raft group " + g.Name, Members: g.Voters})
	}
	return j
}

// facts returns the facts of h, deriving them on first use.
func (j *judge) facts(h *history.History) *facts {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.found == nil || j.found.h != h && j.found.lenient != h {
		j.found, j.logs = newFacts(h, &j.bounds), map[string]history.Result{}
	}
	return j.found
}

func newFacts(h *history.History, b *bounds) *facts {
	f := &facts{
		bounds: b, h: h, promotions: map[string][]promotion{}, limits: map[q.Shard]uint64{}, seals: map[q.Shard]seal{},
		names: make(map[id]*sent, len(h.Ops)), shards: map[q.Shard]string{}, reports: map[string]map[string][]report{},
		elections: map[string][]time.Duration{},
	}
	f.acks, f.cursors, f.dealt = sync.OnceValue(f.acknowledged), sync.OnceValue(f.cursorFacts), sync.OnceValue(f.committed)
	f.issued = sync.OnceValue(f.firstAttempts)
	f.idle = sync.OnceValue(f.findIdle)
	f.promotionRequests = sync.OnceValue(func() []request { return requests(h) })
	f.unstable = sync.OnceValue(f.findUnstable)
	f.reach = sync.OnceValue(func() standard.Reachability { return standard.Progress{Settle: b.failover}.Reachability(h) })
	f.flips = sync.OnceValue(f.findFlips)
	f.returns = sync.OnceValue(func() []int { return inOrderOfReturn(h) })
	f.inferred = len(h.Events) == 0
	if f.inferred {
		f.infer()
	}
	f.events()
	f.places()
	f.merge()
	f.arrive()
	f.lenient = b.withQuotaServed(h)
	return f
}

// events collects promotions and seals from the nodes' events. If events conflict, the first counts; other checks report the
// conflict.
func (f *facts) events() {
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch e.Event.(type) {
		case raftlog.Leads, q.Sealed, q.Serves:
			f.turns = append(f.turns, *e)
		}
		switch b := e.Event.(type) {
		case raftlog.Leads:
			f.elections[b.Group] = append(f.elections[b.Group], e.At)
		case q.Promoted:
			list := f.promotions[b.Home]
			region := labs.RegionOf(e.Node)
			if at := slices.IndexFunc(list, func(p promotion) bool { return p.Generation == b.Generation }); at >= 0 {
				list[at].told[region] = cmp.Or(list[at].told[region], e.At)
				continue
			}
			p := promotion{b, e.At, e.At, map[q.Shard]uint64{}, map[string]time.Duration{region: e.At}}
			for _, c := range b.Declared {
				p.ends[c.Shard] = c.Seq
			}
			list = append(list, p)
			slices.SortStableFunc(list, func(a, b promotion) int { return cmp.Compare(a.Generation, b.Generation) })
			f.promotions[b.Home] = list
		case q.Sealed:
			_, known := f.seals[b.Shard]
			if !known && slices.ContainsFunc(b.Children, func(c q.Shard) bool { return generationOf(c) == generationOf(b.Shard) }) {
				f.seals[b.Shard] = seal{b.Seq, b.Children, e.At, b.Group}
			}
		}
	}
}

// since returns the index of the first operation that was called at the given time or later.
func (f *facts) since(at time.Duration) int {
	return sort.Search(len(f.h.Ops), func(i int) bool { return f.h.Ops[i].Call >= at })
}

// limit returns the last offset of a shard that is on the canonical lineage, or the maximum uint64 if no promotion limits it.
func (f *facts) limit(s q.Shard) uint64 {
	end, known := f.limits[s]
	if !known {
		end = ^uint64(0)
		for _, p := range f.promotions[homeOf(s)] {
			if p.Generation > generationOf(s) && p.ends != nil {
				end = min(end, p.ends[s])
			}
		}
		f.limits[s] = end
	}
	return end
}

func (f *facts) canonical(s q.Shard, seq uint64) bool { return seq <= f.limit(s) }

// called returns a shard's name.
func (f *facts) called(s q.Shard) string {
	n, known := f.shards[s]
	if !known {
		n = s.String()
		f.shards[s] = n
	}
	return n
}

// records returns the reply of a successful poll or read. ok is false if op has no such reply.
func records(op *history.Op) (out q.Records, ok bool) {
	if op.Outcome != history.OK {
		return out, false
	}
	out, ok = op.Out.(q.Records)
	return out, ok
}

// intern creates the one value of each distinct record, and fills in f.values.
func (f *facts) intern() {
	producers, others := map[string]map[uint64]*value{}, map[value]*value{}
	var known map[uint64]*value // by number, of the last producer
	last := ""
	one := func(producer string, number uint64, text string) *value {
		if known == nil || producer != last {
			if last, known = producer, producers[producer]; known == nil {
				known = map[uint64]*value{}
				producers[producer] = known
			}
		}
		v := known[number]
		switch {
		case v == nil:
			v = &value{producer, number, text, nil}
			known[number] = v
		case v.Text != text: // the same name with different content
			w := value{producer, number, text, nil}
			if others[w] == nil {
				others[w] = &w
			}
			v = others[w]
		}
		return v
	}
	f.values = make([][]*value, len(f.h.Ops))
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if in, ok := op.In.(q.Send); ok {
			f.values[i] = make([]*value, len(in.Values))
			for k, text := range in.Values {
				f.values[i][k] = one(in.Producer, in.Number+uint64(k), text)
			}
		} else if out, ok := records(op); ok {
			f.values[i] = make([]*value, len(out.Records))
			for k := range out.Records {
				r := &out.Records[k]
				f.values[i][k] = one(r.Producer, r.Number, r.Value)
			}
		}
	}
}

// of returns the summary of the sends of a value's name, or nil if no client sent it.
func (f *facts) of(v *value) *sent {
	if v.sent != nil {
		return v.sent
	}
	return f.names[id{v.Producer, v.Number}]
}

// places collects all record names, and the offset of each.
func (f *facts) places() {
	f.intern()
	stands := func(n *sent, s q.Shard, seq, limit uint64) {
		switch {
		case n == nil: // no client sent it, which Q6 reports
		case seq > limit:
			n.tail = true
		case !n.placed:
			n.at, n.placed = place{s, seq}, true
		}
	}
	numbers := map[string][]ack{} // by producer: when it first sent each highest number
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, ok := op.In.(q.Send)
		if !ok {
			continue
		}
		if reached(numbers[in.Producer], in.Number) > op.Call {
			numbers[in.Producer] = append(numbers[in.Producer], ack{op.Call, in.Number})
		}
		expired := f.outlastsExpiry(reached(numbers[in.Producer], in.Number), op)
		for k, v := range f.values[i] {
			at := id{in.Producer, in.Number + uint64(k)}
			n := f.of(v)
			if n == nil {
				n = &sent{op: i}
				f.names[at], v.sent = n, n
			}
			n.expired = n.expired || expired
			f.expired = f.expired || expired
			switch out := op.Out.(type) {
			case q.SendOK:
				n.acked = true
				stands(n, out.Shard, out.Seq+uint64(k), f.limit(out.Shard))
			case q.Refused:
				n.refuse = true
			}
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := records(op); ok && len(f.values[i]) == len(out.Records) {
			limit := f.limit(out.Shard)
			for k, v := range f.values[i] {
				stands(f.of(v), out.Shard, out.Records[k].Seq, limit)
			}
		}
		if out, ok := op.Out.(q.Reported); ok {
			home := op.In.(q.Report).Home
			if f.reports[home] == nil {
				f.reports[home] = map[string][]report{}
			}
			f.reports[home][op.Region] = append(f.reports[home][op.Region], report{i, out})
			for _, t := range out.Tail {
				for k := range t.Records {
					if n := f.names[id{t.Records[k].Producer, t.Records[k].Number}]; n != nil {
						n.tail = true
					}
				}
			}
		}
	}
}

// outlastsExpiry reports whether faults may have held an attempt of a send until its shard had forgotten the producer. A
// request can pass from one fault that holds it to the next, so those add up. issued is the time at which the
// producer first used or skipped the number of the send.
func (f *facts) outlastsExpiry(issued time.Duration, attempt *history.Op) bool {
	arrived := attempt.Return
	home := keyspaceOf(attempt.In)
	onPath := func(node string) bool {
		region := labs.RegionOf(node)
		serving, _ := f.served(home, attempt.Call)
		return region == attempt.Region || region == serving || f.changed(home, attempt.Call-longestHold, arrived)
	}
	for i := range f.h.Windows { // in the order of their starts
		w := &f.h.Windows[i]
		holds := w.Kind == "clog" || w.Kind == "pause" && slices.ContainsFunc(w.Nodes, onPath)
		if holds && w.Start <= arrived+requestDeadline {
			arrived = max(arrived, w.End)
		}
	}
	_, gained := timerError(f.h, issued, arrived)
	return arrived-issued+gained > f.remembered
}

// merge combines a send and its retries into one operation. It starts with the first attempt, and ends with the first
// acknowledgement on the canonical lineage. Without such an acknowledgement, it failed if an attempt was refused. Its outcome
// is unknown if it was in a tail, if it outlasted its deduplication, or if no attempt got a definite reply.
func (f *facts) merge() {
	f.merged = &history.History{Members: f.h.Members, Ops: slices.Clone(f.h.Ops), Events: f.h.Events, Windows: f.h.Windows, Healed: f.h.Healed, End: f.h.End}
	f.passed, f.logged = make([]bool, len(f.h.Ops)), make([][]checker.Record[*value], len(f.h.Ops))
	for i := range f.merged.Ops {
		op := &f.merged.Ops[i]
		in, ok := op.In.(q.Send)
		if !ok {
			continue
		}
		n := f.names[id{in.Producer, in.Number}]
		if n == nil { // it sent nothing
			f.passed[i] = true
			continue
		}
		first := &f.merged.Ops[n.op]
		op.Client = in.Producer
		out, acked := op.Out.(q.SendOK)
		if acked && !f.canonical(out.Shard, out.Seq+uint64(len(in.Values))-1) { // all of the send, or its end, is off the lineage
			acked = false
			op.Outcome = history.Unknown
		}
		if n.op != i {
			was, had := first.Out.(q.SendOK)
			had = had && first.Outcome == history.OK
			switch {
			case !acked:
				f.passed[i] = true
			case !had:
				first.Out, first.Return, first.Outcome = out, op.Return, history.OK
				f.passed[i] = true
			case was == out:
				first.Return = min(first.Return, op.Return)
				f.passed[i] = true
			}
			continue
		}
		if !acked && n.refuse && !n.tail && !n.expired {
			op.Outcome = history.Failed
		} else if !acked {
			op.Outcome = history.Unknown
		}
	}
}

// sends returns the records that a send appended, with their offsets where known.
func (f *facts) sends(op *history.Op) []checker.Record[*value] {
	in := op.In.(q.Send)
	list := make([]checker.Record[*value], len(in.Values))
	out, acked := op.Out.(q.SendOK)
	acked = acked && op.Outcome == history.OK
	// A send is contiguous, so one record's offset gives all the others. That does not hold for a tail that was resent.
	base, tail := place{}, false
	for k := range in.Values {
		n := f.of(f.values[op.Index][k])
		tail = tail || n.tail
		if n.placed && n.at.seq > uint64(k) {
			base = place{n.at.shard, n.at.seq - uint64(k)}
		}
	}
	log := ""
	if acked {
		log = f.called(out.Shard)
	}
	for k := range in.Values {
		r := checker.Record[*value]{Offset: -1, Value: f.values[op.Index][k]}
		switch n := f.of(r.Value); {
		case acked:
			r.Log, r.Offset = log, int64(out.Seq)+int64(k)
		case tail && n.placed:
			r.Log, r.Offset = f.called(n.at.shard), int64(n.at.seq)
		case !tail && base.seq > 0:
			r.Log, r.Offset = f.called(base.shard), int64(base.seq)+int64(k)
		}
		list[k] = r
	}
	return list
}

// logView returns the view of log operations for one consumer group, or for all groups if group is "".
func (f *facts) logView(group string) func(op *history.Op) (checker.LogOp[*value], bool) {
	return func(op *history.Op) (l checker.LogOp[*value], ok bool) {
		switch in := op.In.(type) {
		case q.Send:
			if f.passed[op.Index] {
				return l, false
			}
			if f.logged[op.Index] == nil {
				f.logged[op.Index] = f.sends(op)
			}
			l.Sends = f.logged[op.Index]
		case q.Poll:
			out, shown := records(op)
			if !shown || group != "" && in.Group != group {
				return l, false
			}
			l.Group = in.Group
			log, limit := f.called(out.Shard), f.limit(out.Shard)
			l.Rebalanced = []string{log} // each poll names its own starting offset; see dense
			l.Polls = make([]checker.Record[*value], 0, len(out.Records))
			for k := range out.Records {
				if r := &out.Records[k]; r.Seq <= limit {
					l.Polls = append(l.Polls, checker.Record[*value]{Log: log, Offset: int64(r.Seq), Value: f.values[op.Index][k]})
				}
			}
		case q.Commit:
			if op.Outcome != history.OK || group != "" && in.Group != group {
				return l, false
			}
			l.Group = in.Group
			l.Commits = []checker.Record[*value]{{Log: f.called(in.Shard), Offset: int64(min(in.Seq, f.limit(in.Shard)))}}
		default:
			return l, false
		}
		return l, true
	}
}

// unexpired stands for all consumer groups, without the records that are no longer deduplicated; see sent.expired.
const unexpired = "unexpired"

// unexpiredView is the view of log operations for unexpired.
func (f *facts) unexpiredView(op *history.Op) (checker.LogOp[*value], bool) {
	expired := func(r checker.Record[*value]) bool { n := f.of(r.Value); return n != nil && n.expired }
	l, ok := f.logView("")(op)
	l.Sends = slices.DeleteFunc(slices.Clone(l.Sends), expired)
	l.Polls = slices.DeleteFunc(l.Polls, expired)
	return l, ok
}

// log returns the result of the log checker for a group, or for all groups if group is "". The result covers all kinds of
// anomaly, and is cached.
func (j *judge) log(h *history.History, group string) history.Result {
	f := j.facts(h)
	j.mu.Lock()
	defer j.mu.Unlock()
	if group == unexpired && !f.expired {
		group = ""
	}
	r, known := j.logs[group]
	if !known {
		view := f.logView(group)
		if group == unexpired {
			view = f.unexpiredView
		}
		r = checker.Log[*value]{View: view, Unordered: group != "", Dense: true, AtLeast: 50}.Check(f.merged)
		j.logs[group] = r
	}
	return r
}

// without checks that the logs have none of these anomalies. fine is the reason of a pass, with %s for the records.
// summary follows the number of records in the summary of a pass.
func (j *judge) without(group, fine, summary string, kinds ...string) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := j.log(h, group)
		examples, _ := r.Evidence["examples"].(map[string]history.Result)
		evidence := map[string]any{"acknowledged": r.Evidence["acknowledged"], "polled": r.Evidence["polled"]}
		for _, kind := range kinds {
			if one, found := examples[kind]; found {
				if kind == checker.Unseen {
					one = history.Doubted("%s; either the record was lost or the consumers were slow", one.Reason)
				}
				evidence[kind] = r.Evidence[kind]
				one.Evidence = evidence
				if kind == checker.PhantomRead {
					one = j.facts(h).withLookalike(one, &h.Ops[one.Ops[0]])
				}
				return withClients(h, one)
			}
		}
		polled, _ := r.Evidence["polled"].(int)
		ok := judging.Enough(history.Passed(fine, plural.Count(polled, "acknowledged record")), polled, 50, "records were acknowledged and polled")
		ok.Evidence = evidence
		return ok.Summarized("%s %s", plural.Count(polled, "record"), summary)
	})
}

// order maps an offset to a number that rises along any key's lineage, because epochs rise along it.
func order(s q.Shard, seq uint64) int64 { return int64(s.Epoch)<<40 | int64(seq) }

// served returns the region that serves a keyspace at a time, and since when.
func (f *facts) served(home string, at time.Duration) (region string, since time.Duration) {
	if p := f.latest(home, at); p != nil {
		return p.Region, p.at
	}
	return home, 0
}

// latest returns a keyspace's newest promotion by the given time, or nil.
func (f *facts) latest(home string, at time.Duration) *promotion {
	all := f.promotions[home]
	for i := len(all) - 1; i >= 0; i-- {
		if all[i].at <= at {
			return &all[i]
		}
	}
	return nil
}

// knows reports whether a region had learned of a keyspace's latest promotion by the given time. It is true if there was none.
func (f *facts) knows(region, home string, at time.Duration) bool {
	p := f.latest(home, at)
	if p == nil {
		return true
	}
	told, ever := p.told[region]
	return ever && told <= at
}

// changed reports whether a keyspace may have been promoted between two times.
func (f *facts) changed(home string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.promotions[home], func(p promotion) bool { return from < p.at && p.earliest < to })
}

// lastDescribed returns, by keyspace, the last description that the serving region gave in the final phase.
func lastDescribed(h *history.History) map[string]*history.Op {
	last := map[string]*history.Op{}
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(q.Described); ok && h.Ops[i].Phase == history.Final && out.Region == out.Served {
			last[h.Ops[i].In.(q.Describe).Home] = &h.Ops[i]
		}
	}
	return last
}
