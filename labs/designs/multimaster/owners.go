package multimaster

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// owners records which groups owned which keys, as the nodes reported it.
type owners struct {
	layout *places
	list   []tenure
	odd    string // describes a report whose owner is not a group

	bounds   []string  // the sorted keys at which tenures start or end
	segments []segment // segments[i] holds the keys from bounds[i-1] up to bounds[i]

	unknownFrom time.Duration // the first move of a range by nodes that emit no events; 0 if there is none
}

// A tenure is the ownership of a range in one epoch. It ends when a higher epoch starts for the same keys. A sealed range has
// no owner.
type tenure struct {
	at        time.Duration // of the first report
	rng       string
	epoch     uint64
	group     string // "" if sealed
	from, to  string
	different string // another group that claimed the same epoch, which is a violation
}

func (t *tenure) holds(key string) bool { return t.from <= key && (t.to == "" || key < t.to) }

// A segment is an interval of keys that no tenure divides.
type segment struct {
	tenures []*tenure          // those that hold its keys, in time order
	current []*tenure          // by position in tenures: the one in force from then on
	firsts  []*tenure          // the first one of each group
	byEpoch map[uint64]*tenure // the one that counts for each epoch
}

// supersedes reports whether t counts instead of an earlier tenure, which may be nil. The higher epoch counts. Within an
// epoch, an owner counts instead of a seal.
func (t *tenure) supersedes(earlier *tenure) bool {
	return earlier == nil || t.epoch > earlier.epoch || t.epoch == earlier.epoch && t.group != ""
}

func (s *segment) add(t *tenure) {
	now := t
	if n := len(s.current); n > 0 && !t.supersedes(s.current[n-1]) {
		now = s.current[n-1]
	}
	s.tenures, s.current = append(s.tenures, t), append(s.current, now)
	if t.group != "" && !slices.ContainsFunc(s.firsts, func(first *tenure) bool { return first.group == t.group }) {
		s.firsts = append(s.firsts, t)
	}
	if t.supersedes(s.byEpoch[t.epoch]) {
		s.byEpoch[t.epoch] = t
	}
}

// divide builds the segments from the list of tenures.
func (o *owners) divide() {
	for _, t := range o.list {
		o.bounds = append(o.bounds, t.from, t.to)
	}
	slices.Sort(o.bounds)
	o.bounds = slices.Compact(o.bounds)
	o.segments = make([]segment, 1+len(o.bounds)) // no tenure holds the keys below the first bound
	for i, first := range o.bounds {
		s := &o.segments[i+1]
		s.byEpoch = map[uint64]*tenure{}
		for k := range o.list {
			if o.list[k].holds(first) {
				s.add(&o.list[k])
			}
		}
	}
}

// segment returns the segment that holds a key.
func (o *owners) segment(key string) *segment {
	return &o.segments[sort.Search(len(o.bounds), func(i int) bool { return o.bounds[i] > key })]
}

// homes returns the owners in a history.
func (j *judge) homes(h *history.History) *owners {
	x := j.indexed(h)
	if x.owners != nil {
		return x.owners
	}
	o := &owners{layout: j.layout}
	type name struct {
		rng    string
		epoch  uint64
		sealed bool
	}
	known := map[name]int{}
	for i := range h.Events {
		t := tenure{at: h.Events[i].At}
		switch b := h.Events[i].Event.(type) {
		case mm.Owns:
			t.rng, t.epoch, t.group, t.from, t.to = b.Range, b.Epoch, b.Group, b.From, b.To
			if j.layout.Group(b.Group) == nil {
				if o.odd == "" {
					o.odd = fmt.Sprintf("node %s reported that group %q owns range %s in epoch %d, but there is no such group",
						h.Events[i].Node, b.Group, b.Range, b.Epoch)
				}
				continue
			}
		case mm.Sealed:
			t.rng, t.epoch, t.from, t.to = b.Range, b.Epoch, b.From, b.To
		default:
			continue
		}
		k := name{t.rng, t.epoch, t.group == ""}
		if at, ok := known[k]; !ok {
			known[k] = len(o.list)
			o.list = append(o.list, t)
		} else if o.list[at].group != t.group {
			o.list[at].different = t.group
		}
	}
	moved := func(w history.Window) bool { return w.Kind == "ops" && w.Form == "move" }
	if i := slices.IndexFunc(h.Windows, moved); i >= 0 && len(h.Events) == 0 {
		o.unknownFrom = h.Windows[i].Start
	}
	o.divide()
	x.owners = o
	return o
}

// spanned returns the number of ranges that held the keys of a transaction at its call.
func (o *owners) spanned(op *history.Op) int {
	var names []string
	for _, key := range keysOf(op) {
		var name string
		if t := o.under(key, op.Call); t != nil {
			name = t.rng
		} else {
			name = o.layout.Find(key).Name
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return len(names)
}

// at returns the group that owned a key at a time, or nil if there was no owner or the owner is unknown.
func (o *owners) at(key string, at time.Duration) *mm.Range {
	if o.unknownFrom > 0 && at >= o.unknownFrom {
		return nil
	}
	last := o.under(key, at)
	if last == nil {
		return o.layout.Group(o.layout.Find(key).Group)
	}
	return o.layout.Group(last.group)
}

// lastKnown is like [owners.at], but returns the previous owner of a key that has no known owner.
func (o *owners) lastKnown(key string, at time.Duration) *mm.Range {
	if g := o.at(key, at); g != nil {
		return g
	}
	for _, t := range slices.Backward(o.segment(key).current) {
		if t.at <= at && t.group != "" {
			return o.layout.Group(t.group)
		}
	}
	return o.layout.Group(o.layout.Find(key).Group)
}

// under returns the tenure of a key that was in force at a time, or nil if no node had reported one.
func (o *owners) under(key string, at time.Duration) *tenure {
	s := o.segment(key)
	if n := sort.Search(len(s.tenures), func(i int) bool { return s.tenures[i].at > at }); n > 0 {
		return s.current[n-1]
	}
	return nil
}

// adopted returns when a sealed range got its next owner, or [history.Endless] if it never did.
func (o *owners) adopted(seal tenure) time.Duration {
	for _, t := range o.list {
		if t.group != "" && t.rng == seal.rng && t.epoch >= seal.epoch {
			return t.at
		}
	}
	return history.Endless
}

// ranges returns the names of all ranges that ever existed.
func (o *owners) ranges() (list []string) {
	for _, r := range o.layout.Ranges {
		list = append(list, r.Name)
	}
	for _, t := range o.list {
		if !slices.Contains(list, t.rng) {
			list = append(list, t.rng)
		}
	}
	return list
}

// hosts returns the groups that ever owned a range, starting with its first owner.
func (o *owners) hosts(name string) (list []string) {
	if r := o.layout.Range(name); r != nil {
		list = []string{r.Group}
	}
	for _, t := range o.list {
		if t.rng == name && t.group != "" && !slices.Contains(list, t.group) {
			list = append(list, t.group)
		}
	}
	return list
}

// served yields the key and the epoch in the result of each step of an acknowledged transaction. It skips the operator's
// compare-and-set, whose retry returns the epoch of the first attempt.
func served(op *history.Op) iter.Seq2[string, uint64] {
	return func(yield func(string, uint64) bool) {
		for k, seen := range results(op) {
			if step := &steps(op)[k]; (step.F != mm.CAS || !byOperator(op)) && !yield(step.Key, seen.Epoch) {
				return
			}
		}
	}
}

// fences judges O8. For each range, it compares the epochs of acknowledged transactions and granted fences.
func (j *judge) fences(h *history.History) history.Result {
	o := j.homes(h)
	if o.odd != "" {
		return history.Refuted(nil, "%s", o.odd).As(anomaly.WrongEvent)
	}
	h = withAdminFences(h)
	granted := 0
	var epochs []checker.Epoch
	r := checker.Epochs{Each: func(op *history.Op) []checker.Epoch {
		epochs = epochs[:0]
		for key, epoch := range served(op) {
			if epoch == 0 {
				epochs = append(epochs, checker.Epoch{Of: j.layout.Find(key).Name})
			} else if t := o.segment(key).byEpoch[epoch]; t != nil {
				epochs = append(epochs, checker.Epoch{Of: t.rng, Number: int64(epoch)})
			}
		}
		epochs = slices.Compact(epochs)
		if f, ok := op.Out.(mm.Fenced); ok {
			granted++
			epochs = append(epochs, checker.Epoch{Of: f.Range, Number: int64(f.Epoch)})
		}
		return epochs
	}}.Check(h)
	r.Ops = slices.DeleteFunc(r.Ops, func(index int) bool { return index < 0 })
	if idle := idleFence(h); idle.Verdict == history.Fail {
		return r.Or(idle)
	}
	return judging.Enough(r, granted, 3, "fences were granted")
}

// withAdminFences returns a history whose operations include the fences that the nemesis was granted; see
// [judging.AllOps].
func withAdminFences(h *history.History) *history.History {
	fenced := func(op history.Op) bool { _, is := op.Out.(mm.Fenced); return is }
	if !slices.ContainsFunc(h.Admin, fenced) {
		return h
	}
	merged := *h
	merged.Ops, merged.Admin = nil, nil
	for op := range judging.AllOps(h) {
		if op.Index >= 0 || fenced(*op) {
			merged.Ops = append(merged.Ops, *op)
		}
	}
	slices.SortStableFunc(merged.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	return &merged
}

// idleFence returns a violation if a fence returned the same epoch of a range as a fence that preceded it.
func idleFence(h *history.History) (none history.Result) {
	first := map[mm.Fenced]*history.Op{} // by reply: the fence that got it first
	for i := range h.Ops {
		op := &h.Ops[i]
		switch reply, granted := op.Out.(mm.Fenced); {
		case !granted:
		case first[reply] == nil || op.Return < first[reply].Return:
			first[reply] = op
		case first[reply].Before(op):
			return history.Refuted(judging.Cite(first[reply], op), "%s did not raise the epoch: %s had already returned epoch %d",
				describe(op), describe(first[reply]), reply.Epoch).As(anomaly.NoEffect)
		}
	}
	return none
}

// moves judges O12, key by key.
func (j *judge) moves(h *history.History) history.Result {
	handed := 0
	for _, t := range j.homes(h).list {
		if t.different != "" {
			return history.Refuted(nil, "groups %s and %s both owned range %s in epoch %d",
				t.group, t.different, t.rng, t.epoch).
				As(anomaly.ConflictingOwners)
		}
		if t.group != "" && (j.layout.Range(t.rng) == nil || j.layout.Range(t.rng).Group != t.group) {
			handed++
		}
	}
	if handed == 0 {
		asked := slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Kind == "ops" && (w.Form == "move" || w.Form == "split") })
		for i := range h.Ops {
			asked = asked || byOperator(&h.Ops[i])
		}
		if !asked {
			return history.Skipped("no move or split was requested")
		}
		return history.Scarce("no range was moved or split")
	}
	var epochs []checker.Epoch
	return checker.Epochs{Each: func(op *history.Op) []checker.Epoch {
		epochs = epochs[:0]
		for key, epoch := range served(op) {
			epochs = append(epochs, checker.Epoch{Of: key, Number: int64(epoch)})
		}
		return epochs
	}}.Check(h)
}

// independent judges O13. A router that has missed a split may send a transaction to another part of the same original
// range, but never to an unrelated range or to a status group.
func (j *judge) independent(h *history.History) history.Result {
	o := j.homes(h)
	crossed := map[mm.ID][]string{}
	for i := range h.Events {
		if e, ok := h.Events[i].Event.(mm.Crossed); ok {
			crossed[e.ID] = append(crossed[e.ID], e.Range)
		}
	}
	alone := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if !isTxn(op) || !o.together(keysOf(op)) {
			continue
		}
		alone++
		t := op.In.(mm.Txn)
		for _, r := range crossed[mm.ID{Session: t.Session, Number: t.Number}] {
			if isStatus(j.layout, r) || j.layout.Find(r) != j.layout.Find(t.Ops[0].Key) {
				return history.Refuted([]int{op.Index}, "%s touches only range %s, but it was sent to range %s",
					describe(op), j.layout.Find(t.Ops[0].Key).Name, r)
			}
		}
	}
	if len(crossed) == 0 {
		return history.Doubted("no node reported a multi-range transaction")
	}
	r := history.Passed("%s involved no Raft group other than the range's own",
		plural.Count(alone, "single-range transaction"))
	r.Evidence = map[string]any{"alone": alone, "crossed": len(crossed)}
	return judging.Enough(r, alone, 50, "transactions were on one range")
}

// together reports whether the keys were always in the same range. It returns false if there are no keys.
func (o *owners) together(keys []string) bool {
	for _, key := range keys {
		if key == keys[0] {
			continue
		}
		a, b := o.segment(key), o.segment(keys[0])
		if a != b && !slices.Equal(a.tenures, b.tenures) || o.layout.Find(key) != o.layout.Find(keys[0]) {
			return false
		}
	}
	return len(keys) > 0
}
