package workload

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// finalWatches reads the change feed of every node, from the last compaction to the highest acknowledged revision. Each
// watch-only client first continues its own stream to that revision, because its node may catch up only in the final
// phase.
type finalWatches struct {
	settings
	floor, top int64
	byClient   [][]*finalWatch // a client works on its first watch
	caughtUp   time.Duration   // when the first node reached top; 0 if none has
	shared     bool            // see [sharesReads]
}

// A finalWatch is the progress of one node's feed in the final phase.
type finalWatch struct {
	node     nodes.ID
	after    int64
	follower int // as in watch
	// The field moved is the time at which the feed last advanced, or at which its first watch returned. The field
	// asked is the start time of its last watch.
	moved, asked time.Duration
	answers      bool // its last watch succeeded
}

func newFinalWatches(s settings, ops []history.Op, clients int) finisher {
	f := &finalWatches{settings: s, byClient: make([][]*finalWatch, clients), shared: sharesReads(ops, feedClass)}
	for i := range ops {
		if in, ok := ops[i].In.(watch); ok && in.Follower > 0 && ops[i].Phase == history.Recovery {
			f.byClient[in.Follower-1] = nil
			if out, ok := ops[i].Out.(delivered); ok {
				f.byClient[in.Follower-1] = []*finalWatch{{node: nodes.ID(ops[i].Node), after: out.reached(in.After), follower: in.Follower}}
			}
		}
		f.top = max(f.top, revisionOf(&ops[i]))
		if in, ok := ops[i].In.(compact); ok && ops[i].Outcome != history.Failed {
			f.floor = max(f.floor, in.Revision)
		}
	}
	for i, node := range s.Nodes {
		f.byClient[i%clients] = append(f.byClient[i%clients], &finalWatch{node: node, after: max(f.floor-1, 0)})
	}
	return f
}

func (f *finalWatches) next(client int) (labs.Request, bool) {
	if client >= len(f.byClient) {
		return labs.Request{}, false
	}
	f.byClient[client] = slices.DeleteFunc(f.byClient[client], func(w *finalWatch) bool {
		if w.follower > 0 {
			return w.after >= f.top || w.asked >= w.moved+rejoinWithin
		}
		if f.Converges && f.caughtUp > 0 && !f.isRemoved(string(w.node)) && (w.answers || f.shared) {
			return w.after >= f.top || w.asked >= w.moved+f.convergeWithin()
		}
		return w.after >= f.top || w.asked >= w.moved+f.settle() ||
			f.caughtUp > 0 && w.asked >= max(w.moved, f.caughtUp)+catchUpWithin
	})
	if len(f.byClient[client]) == 0 {
		return labs.Request{}, false
	}
	w := f.byClient[client][0]
	r := labs.Request{Body: watch{w.after, max(f.Timeout.Milliseconds()/2, 1), w.follower}, To: []nodes.ID{w.node}}
	if w.asked > w.moved {
		r.Rest = firstRest
	}
	return r, true
}

func (f *finalWatches) done(client int, op *history.Op) {
	watches := f.byClient[client]
	w := watches[0]
	before := w.after
	w.answers = op.Outcome == history.OK
	switch out := op.Out.(type) {
	case delivered:
		if w.after = out.reached(w.after); w.after >= f.top && w.follower == 0 {
			f.caughtUp = cmp.Or(f.caughtUp, op.Return)
		}
	case compacted:
		w.after = pastCompaction(w.after, f.floor, f.top)
	}
	if w.asked = op.Call; w.after > before || w.moved == 0 {
		w.moved = op.Return
	}
	if w.follower == 0 {
		f.byClient[client] = append(watches[1:], w)
	} else if _, open := op.Out.(delivered); !open {
		f.byClient[client] = watches[1:]
	}
}

// A finalFeed summarizes the final watches of one node.
type finalFeed struct {
	start, reached int64 // the node was read without a compaction from start to reached
	last           *history.Op
	idleSince      *history.Op // the first of the successful watches without events that end the phase; nil if there is none
}

// checkDelivery judges the final watches. A missing change is a violation only if every node that acknowledged a change
// after the last heal has either gone past that change, or has answered without an event for the settle time. Other
// nodes may be stale replicas.
func checkDelivery(feed checker.Feed, settle time.Duration, h *history.History) history.Result {
	var final history.History // its only watches are those that read a feed from the last compaction
	var current []string      // the nodes that acknowledged a change after the last heal
	var start, top int64
	feeds := map[string]*finalFeed{}
	for i := range h.Ops {
		op := &h.Ops[i]
		in, watches := op.In.(watch)
		rereads := watches && op.Phase == history.Final && in.Follower == 0
		if !watches || rereads {
			final.Ops = append(final.Ops, *op)
		}
		top = max(top, revisionOf(op))
		if revisionOf(op) > 0 && op.Phase == history.Recovery && !slices.Contains(current, op.Node) {
			current = append(current, op.Node)
		}
		if rereads {
			feeds[op.Node] = feeds[op.Node].extended(op, in.After)
			start = max(start, feeds[op.Node].start)
		}
	}
	switch {
	case top == 0:
		return history.Doubted("no change was acknowledged")
	case len(feeds) == 0:
		return history.Doubted("the run has no final watch")
	case start >= top:
		return history.Doubted("a node reported a compaction for the last acknowledged change, at revision %d", top)
	}
	missing := feed.Undelivered(&final, start)
	if len(missing) == 0 {
		reason := fmt.Sprintf("the final watches returned the acknowledged changes from revision %d to %d", start+1, top)
		for _, m := range h.Members {
			if f := feeds[m.ID]; f != nil && f.reached < top {
				reason += fmt.Sprintf("; %s only reached revision %d", m.ID, f.reached)
			}
		}
		return history.Passed("%s", reason)
	}
	first := missing[0]
	view, _ := feedView(first)
	reason := fmt.Sprintf("no final watch returned %s; the first is %s, which %s acknowledged (#%d) at %s",
		plural.Count(len(missing), "acknowledged change"), view.Change, first.Node, first.Index, judging.Seconds(first.Return))
	if len(current) == 0 {
		return history.Doubted("%s, but no node acknowledged a change after the last heal", reason)
	}
	for _, node := range current {
		f := feeds[node]
		if f == nil || f.reached < view.Change.Revision && !f.idleFor(settle, h) {
			return history.Doubted("%s, but %s did not answer or may still be catching up", reason, node)
		}
	}
	f := feeds[current[0]]
	return history.Refuted([]int{first.Index, f.last.Index}, "%s; the feed of %s ended at revision %d", reason, current[0], f.reached)
}

// feedsAgree judges the guarantee A1: the feed of each node that serves watches reaches the last acknowledged change.
func feedsAgree(s settings, h *history.History) history.Result {
	var top int64
	feeds := map[string]*finalFeed{}
	for i := range h.Ops {
		op := &h.Ops[i]
		top = max(top, revisionOf(op))
		if in, watches := op.In.(watch); watches && isFinal(op) && in.Follower == 0 {
			feeds[op.Node] = feeds[op.Node].extended(op, in.After)
		}
	}
	var complete, stale, silent []string
	excused := ""
	for _, name := range s.names() {
		f, clause := feeds[name], s.exemption(h, name, false)
		switch {
		case clause != "" || f == nil:
			excused += clause
		case f.reached >= top:
			complete = append(complete, name)
		case f.last.Outcome != history.OK:
			silent = append(silent, name)
		case f.idleSince != nil: // otherwise it has reported a compaction, which C6 judges
			stale = append(stale, name)
		}
	}
	switch {
	case len(complete)+len(stale)+len(silent) < 2:
		return judging.Inapplicable("no two nodes are left to compare%s", excused)
	case len(complete) == 0:
		return noneComplete(excused)
	case len(stale) > 0:
		f := feeds[stale[0]]
		reason := fmt.Sprintf("the feed of %s stayed at revision %d for %s after the last heal, while %s reached revision %d",
			stale[0], f.reached, judging.Seconds(f.last.Return-f.idleSince.Call), complete[0], top)
		if !f.idleFor(s.convergeWithin(), h) {
			return history.Doubted("%s, but it may still be catching up", reason)
		}
		return history.Refuted([]int{feeds[complete[0]].last.Index, f.last.Index}, "%s", reason)
	case len(silent) > 0 && len(complete) == 1 && !sharesReads(h.Ops, feedClass):
		return judging.Inapplicable(onlyOneReader)
	case len(silent) > 0:
		return silentNode(silent[0], []*history.Op{feeds[silent[0]].last})
	}
	return history.Passed("%s delivered the changes up to revision %d%s", plural.Count(len(complete), "node"), top, excused)
}

// extended returns the summary f with one more watch operation added. f is nil before the first watch.
func (f *finalFeed) extended(op *history.Op, after int64) *finalFeed {
	if f == nil || after > f.reached { // a compaction moved the watcher
		f = &finalFeed{start: after, reached: after}
	}
	out, answered := op.Out.(delivered)
	if !answered || out.reached(after) > after {
		f.idleSince = nil
	} else if f.idleSince == nil {
		f.idleSince = op
	}
	f.reached, f.last = out.reached(after), op
	return f
}

// idleFor reports whether the node answered without an event for most of the settle time, while the machine was not
// overloaded. The rest of that time is for the pauses between watches, and for errors before the first answer.
func (f *finalFeed) idleFor(settle time.Duration, h *history.History) bool {
	return f.idleSince != nil && soften.Running(h, f.idleSince.Call, f.last.Return) >= settle*4/5
}
