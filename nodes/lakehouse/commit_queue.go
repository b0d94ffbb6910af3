package lakehouse

import (
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	turnFor = 14 // ticks that a commit has its tables for itself
	holdFor = 12 // and that it waits for them, until its engine is told to ask again: longer would seem to be silence
	backFor = 4  // and that others wait for that engine to do so: a round trip
)

// Turns order the commits at the leader. Each needs a version of a table that nobody has replaced, so one at a time has a table:
// while it is put in the log, or, if the table had moved on, until it is prepared again. The others wait, the first first; else who
// is near would always be faster, and who is far could lose for ever.
type turns struct {
	waiting []waiting
	turn    map[string]turn // by table
}

// A waiting commit has a place in the line. Nobody asks for one whose engine was told to ask again: if it does, it has the place back,
// and if it does so at once, nobody has passed it.
type waiting struct {
	replicated.Asker
	Commit
	since int // when it was asked for, or when nobody did any more
}

func (w *waiting) vacant() bool { return w.Asker == replicated.Asker{} }

// first says whether a commit comes before those behind it.
func (d *leader) first(w *waiting) bool { return !w.vacant() || d.ticks-w.since < backFor }

// answer tells an engine what becomes of its commit for now. From then on nobody asks for that.
func (d *leader) answer(env nodes.Env, w *waiting, said any) {
	d.l.Answer(env, w.Asker, said)
	w.Asker, w.since = replicated.Asker{}, d.ticks
}

type turn struct {
	id    string
	until int
}

// queue has a commit wait for its turn.
func (d *leader) queue(a replicated.Asker, b Commit) {
	i := slices.IndexFunc(d.waiting, func(o waiting) bool { return o.ID == b.ID && o.vacant() })
	if i < 0 {
		i = len(d.waiting)
		d.waiting = append(d.waiting, waiting{})
	}
	d.waiting[i] = waiting{a, b, d.ticks}
}

// admit puts in the log the commits whose turn it is, and answers those whose tables have moved on: no version comes back, so that the
// log could say nothing else.
func (d *leader) admit(env nodes.Env) {
	all := d.waiting
	d.waiting = nil
	awaited := map[string]bool{} // tables that somebody before waits for
	for _, w := range all {
		switch {
		case !d.c.Open[w.ID]:
			d.answer(env, &w, d.c.fate(w.ID))
		case w.vacant() || d.taken(w.Commit, awaited):
			d.hold(env, w, awaited)
		default:
			for _, x := range w.Changes {
				d.turn[x.Table] = turn{w.ID, d.ticks + turnFor}
			}
			if d.c.moved(w.Changes) {
				d.answer(env, &w, d.c.tip(d.c.Newest))
			} else {
				d.l.Propose(env, w.Asker, w.Commit)
			}
		}
	}
}

// taken says whether a commit has to wait for one of its tables.
func (d *leader) taken(b Commit, awaited map[string]bool) bool {
	return slices.ContainsFunc(b.Changes, func(x Change) bool {
		t := d.turn[x.Table]
		return t.id != b.ID && (awaited[x.Table] || d.c.Open[t.id] && t.until > d.ticks)
	})
}

// hold has a commit wait on. Its engine hears in time that it is to ask again, so that it does not take the leader for dead; one that
// has given up does not, and loses the place.
func (d *leader) hold(env nodes.Env, w waiting, awaited map[string]bool) {
	if d.ticks-w.since >= holdFor {
		if w.vacant() {
			return
		}
		d.answer(env, &w, replicated.NotYet{Why: "others are before it"})
	}
	d.waiting = append(d.waiting, w)
	if d.first(&w) {
		for _, x := range w.Changes {
			awaited[x.Table] = true
		}
	}
}

// leave ends the turn of a commit that its engine has given up, and its place in the line.
func (d *leader) leave(env nodes.Env, id string) {
	d.waiting = slices.DeleteFunc(d.waiting, func(w waiting) bool { return w.ID == id && w.vacant() })
	maps.DeleteFunc(d.turn, func(_ string, t turn) bool { return t.id == id })
	d.admit(env)
}
