package lakehouse

import (
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	turnFor = 14 // ticks for which a table is reserved for one commit
	holdFor = 12 // ticks until a waiting commit gets NotYet; a longer wait would look like a dead leader
	backFor = 4  // ticks for which later commits wait for the engine's retry, about one round trip
)

// turns is the leader's queue of commits. A commit succeeds only if it is based on the current version of each of its
// tables. A table is therefore reserved for one commit at a time, and other commits wait in arrival order. The
// reservation covers the proposal. After a conflict, it also covers the time in which the engine prepares the commit
// again. Without reservations, nearby engines would always win, and distant engines could starve.
type turns struct {
	waiting []waiting
	turn    map[string]turn // reservations, by table
}

// A waiting is the queue entry of a commit. After the leader has replied NotYet, the entry is vacant, which means that it
// has no pending request. A retry gets the same position in the queue. If the retry arrives within backFor ticks, no
// other commit overtakes it.
type waiting struct {
	replicated.Asker
	Commit
	since int // the tick at which the request arrived, or at which the entry became vacant
}

func (w *waiting) vacant() bool { return w.Asker == replicated.Asker{} }

// first reports whether a queued commit still blocks the commits behind it. A commit blocks them while it has a pending
// request. After a NotYet reply, it blocks them for another backFor ticks, to give its engine time to retry.
func (d *leader) first(w *waiting) bool { return !w.vacant() || d.ticks-w.since < backFor }

// answer replies to the pending request of a queued commit, and marks the entry as having no pending request.
func (d *leader) answer(env nodes.Env, w *waiting, said any) {
	d.l.Answer(env, w.Asker, said)
	w.Asker, w.since = replicated.Asker{}, d.ticks
}

type turn struct {
	id    string
	until int
}

// queue adds a commit to the end of the queue. A retry after NotYet gets its old position back, if that entry still
// exists.
func (d *leader) queue(a replicated.Asker, b Commit) {
	i := slices.IndexFunc(d.waiting, func(o waiting) bool { return o.ID == b.ID && o.vacant() })
	if i < 0 {
		i = len(d.waiting)
		d.waiting = append(d.waiting, waiting{})
	}
	d.waiting[i] = waiting{a, b, d.ticks}
}

// admit proposes each waiting commit whose tables are free, and reserves those tables for the commit. If such a commit is
// based on an outdated table version, admit replies with the newest snapshot instead of proposing it. That reply needs no
// log entry, because a replaced version never becomes current again.
func (d *leader) admit(env nodes.Env) {
	all := d.waiting
	d.waiting = nil
	awaited := map[string]bool{} // tables that an earlier commit in the queue waits for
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

// taken reports whether a commit must wait. It must wait if one of its tables is reserved for another commit, or if an
// earlier commit in the queue is waiting for one of its tables.
func (d *leader) taken(b Commit, awaited map[string]bool) bool {
	return slices.ContainsFunc(b.Changes, func(x Change) bool {
		t := d.turn[x.Table]
		return t.id != b.ID && (awaited[x.Table] || d.c.Open[t.id] && t.until > d.ticks)
	})
}

// hold keeps a commit in the queue. After holdFor ticks it replies NotYet, so that the engine retries instead of
// suspecting a leader failure. If no retry arrives within another holdFor ticks, hold assumes that the engine has given
// up, and drops the commit from the queue.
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

// leave releases the table reservations of a commit that its engine has abandoned, and removes the commit from the
// queue unless it has a pending request. It then admits the next commits.
func (d *leader) leave(env nodes.Env, id string) {
	d.waiting = slices.DeleteFunc(d.waiting, func(w waiting) bool { return w.ID == id && w.vacant() })
	maps.DeleteFunc(d.turn, func(_ string, t turn) bool { return t.id == id })
	d.admit(env)
}
