package multimaster

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/multimaster"
)

// owners records which groups owned which keys, as the nodes reported it.
type owners struct {
	layout *places
	list   []tenure
	odd    string // describes a report whose owner is not a group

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

// homes returns the owners in a history.
func (j *judge) homes(h *history.History) *owners {
	if j.seen == h {
		return j.owners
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
	j.seen, j.owners = h, o
	return o
}

// spanned returns the number of ranges that held the keys of a transaction at its call.
func (o *owners) spanned(op *history.Op) int {
	var names []string
	for _, key := range keysOf(op) {
		name := o.layout.Find(key).Name
		if t := o.under(key, func(t *tenure) bool { return t.at <= op.Call }); t != nil {
			name = t.rng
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
	last := o.under(key, func(t *tenure) bool { return t.at <= at })
	if last == nil {
		return o.layout.Group(o.layout.Find(key).Group)
	}
	return o.layout.Group(last.group)
}

// under returns the tenure of a key with the highest epoch among those that wanted accepts, or nil. Within an epoch, it prefers
// an owner to a seal.
func (o *owners) under(key string, wanted func(*tenure) bool) (last *tenure) {
	for i := range o.list {
		if t := &o.list[i]; (last == nil || t.epoch > last.epoch || t.epoch == last.epoch && t.group != "") && wanted(t) && t.holds(key) {
			last = t
		}
	}
	return last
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

// A share is the part of an operation that ran on one range or key, under one epoch.
type share struct {
	op *history.Op
	checker.Epoch
}

// epochs checks shares with checker.Epochs.
func epochs(h *history.History, shares []share) history.Result {
	parts := *h
	parts.Ops = make([]history.Op, len(shares))
	for i := range shares {
		parts.Ops[i] = *shares[i].op
		parts.Ops[i].In = shares[i].Epoch
	}
	return checker.Epochs{View: func(op *history.Op) (checker.Epoch, bool) { e, ok := op.In.(checker.Epoch); return e, ok }}.Check(&parts)
}

// served calls f for each step of an acknowledged transaction, with its key and the epoch in its result. It skips the
// operator's compare-and-set, whose retry returns the epoch of the first attempt.
func served(h *history.History, f func(op *history.Op, key string, epoch uint64)) {
	for i := range h.Ops {
		op := &h.Ops[i]
		if seen := results(op); seen != nil {
			for k, step := range steps(op) {
				if step.F != mm.CAS || !byOperator(op) {
					f(op, step.Key, seen[k].Epoch)
				}
			}
		}
	}
}

// fences judges O8. For each range, it compares the epochs of acknowledged transactions and granted fences.
func (j *judge) fences(h *history.History) history.Result {
	o := j.homes(h)
	if o.odd != "" {
		return history.Refuted(nil, "%s", o.odd)
	}
	var shares []share
	granted := 0
	served(h, func(op *history.Op, key string, epoch uint64) {
		rng := j.layout.Find(key).Name
		if epoch > 0 {
			t := o.under(key, func(t *tenure) bool { return t.epoch == epoch })
			if t == nil {
				return
			}
			rng = t.rng
		}
		e := checker.Epoch{Of: rng, Number: int64(epoch)}
		if n := len(shares); n == 0 || shares[n-1].op != op || shares[n-1].Epoch != e {
			shares = append(shares, share{op, e})
		}
	})
	for i := range h.Ops {
		if f, ok := h.Ops[i].Out.(mm.Fenced); ok && h.Ops[i].Outcome == history.OK {
			granted++
			shares = append(shares, share{&h.Ops[i], checker.Epoch{Of: f.Range, Number: int64(f.Epoch)}})
		}
	}
	slices.SortStableFunc(shares, func(a, b share) int { return a.op.Index - b.op.Index })
	return judging.Enough(epochs(h, shares), granted, 3, "fences were granted")
}

// moves judges O12, key by key.
func (j *judge) moves(h *history.History) history.Result {
	handed := 0
	for _, t := range j.homes(h).list {
		if t.different != "" {
			return history.Refuted(nil, "groups %s and %s both owned range %s in epoch %d", t.group, t.different, t.rng, t.epoch)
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
	var shares []share
	served(h, func(op *history.Op, key string, epoch uint64) {
		shares = append(shares, share{op, checker.Epoch{Of: key, Number: int64(epoch)}})
	})
	return epochs(h, shares)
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
		judging.Count(alone, "single-range transaction"))
	r.Evidence = map[string]any{"alone": alone, "crossed": len(crossed)}
	return judging.Enough(r, alone, 50, "transactions were on one range")
}

// together reports whether the keys were always in the same range. It returns false if there are no keys.
func (o *owners) together(keys []string) bool {
	for _, key := range keys {
		if key == keys[0] {
			continue
		}
		if o.layout.Find(key) != o.layout.Find(keys[0]) || slices.ContainsFunc(o.list, func(t tenure) bool { return t.holds(key) != t.holds(keys[0]) }) {
			return false
		}
	}
	return len(keys) > 0
}
