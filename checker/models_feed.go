package checker

import (
	"slices"

	"faultlab/checker/history"
)

// feedModel returns a model of a change feed.
func feedModel(name string, coalescing bool, about string) Model {
	const words = "write [key v], delete key (replies have {revision n}), " +
		"watch after (the reply is [[revision key v] ...] or compacted), compact revision"
	m := keyed(whole(name, words, feedReader{coalescing: coalescing}, about))
	m.Anomalies = feedAnomalies
	return m
}

// feedReader translates each operation of a change feed into a [FeedOp].
type feedReader struct {
	coalescing bool
	compacts   bool // the history has a compact operation
	compacted  bool // a watch reported a compaction

	// reached has the highest revision that a watch reached, by the key of the watch. "" stands for all keys.
	reached map[string]int64
}

func (r *feedReader) read(c call, p *premises) (any, error) {
	switch c.f {
	case "write", "put", "delete":
		return readFeedChange(c)
	case "watch":
		return r.readWatch(c, p)
	case "compact":
		revision, ok := c.asked.Int()
		if !ok {
			return nil, errUnknownOperation
		}
		r.compacts = true
		return FeedOp{Compact: &revision}, acknowledged(c)
	}
	return nil, errUnknownOperation
}

func readFeedChange(c call) (any, error) {
	key, value, _ := split(c.asked)
	deletes := c.f == "delete"
	if _, _, marked := c.asked.Keyed(); deletes && !marked && value.Kind != history.Nil {
		key, value = c.asked, history.Value{}
	}
	if key.Kind == history.Nil || deletes != (value.Kind == history.Nil) {
		return nil, errUnknownOperation
	}
	e := FeedEvent{Key: named(key)}
	if !deletes {
		e.Value = shown(value)
	}
	if c.Outcome == history.OK {
		reply := c.answered
		if reply.Kind == history.List {
			_, reply, _ = split(reply)
		}
		revision, whole := reply.Get("revision").Int()
		if reply.Kind != history.Map || !whole || revision < 0 || revision == 0 && !deletes {
			return nil, c.wrong("{revision n} as the value of an ok %s, with n > 0, or n = 0 for a delete that changed nothing; not %s",
				c.f, c.answered)
		}
		e.Revision = revision
	}
	return FeedOp{Change: &e}, nil
}

func (r *feedReader) readWatch(c call, p *premises) (any, error) {
	if !p.observed(c) {
		return nil, nil
	}
	var w FeedOp
	start := invocation(c.Op).Value
	if key, rest, isPair := split(start); isPair {
		if key.Kind != history.Nil {
			w.key = named(key)
		}
		// Events are lists, so a pair that starts with the key is not a list of two events.
		if of, reply, isPair := split(c.answered); isPair && named(of) == named(key) {
			c.answered = reply
		}
		start = rest
	}
	after, ok := start.Int()
	fromNow := start.Kind == history.Nil || start.Text() == "now"
	if !ok && !fromNow {
		return nil, errUnknownOperation
	}
	w.After = after
	if c.answered.Text() == "compacted" {
		r.compacted, w.Compacted = true, true
		return w, nil
	}
	if err := p.collection(c, history.List); err != nil {
		return nil, c.wrong("a list of events or compacted as the value of an ok watch, not %s", c.answered)
	}
	for i, event := range c.answered.List() {
		if revision, notifies := progressOf(event); notifies {
			if w.progress == nil {
				w.progress = map[int]int64{}
			}
			w.progress[len(w.Events)] = max(w.progress[len(w.Events)], revision)
			if fromNow && i == 0 {
				w.After = revision
			}
			continue
		}
		parts := event.List()
		if event.Kind != history.List || len(parts) != 3 || parts[0].Kind != history.Int {
			return nil, c.wrong("an event [revision key value], with a null value for a delete, "+
				"or {progress revision}, not %s", event)
		}
		e := FeedEvent{Key: named(parts[1])}
		if e.Revision, _ = parts[0].Int(); parts[2].Kind != history.Nil {
			e.Value = shown(parts[2])
		}
		if fromNow && i == 0 {
			w.After = e.Revision - 1
		}
		w.Events = append(w.Events, e)
	}
	if fromNow {
		p.assume("a watch from now starts at its first event or progress notification")
	}
	if r.reached == nil {
		r.reached = map[string]int64{}
	}
	r.reached[w.key] = max(r.reached[w.key], w.reached())
	return w, nil
}

// progressOf returns the revision of a progress notification, which is {progress n} or [n].
func progressOf(event history.Value) (revision int64, ok bool) {
	if parts := event.List(); event.Kind == history.List && len(parts) == 1 {
		return parts[0].Int()
	}
	return event.Get("progress").Int()
}

func (r *feedReader) check(h *history.History, p *premises) history.Result {
	f := Feed{View: viewed[FeedOp], Coalescing: r.coalescing, SelfCompacting: !r.compacts}
	if only := p.Txn.Anomalies; len(only) > 0 {
		f.Anomalies, f.SelfCompacting = only, f.SelfCompacting && !slices.Contains(only, FeedCompaction)
	}
	if r.compacted && f.SelfCompacting {
		p.assume("the system compacts on its own, since the history has no compact operation")
	}
	result := f.Check(h)
	if result.Verdict != history.Pass || f.Anomalies != nil && !slices.Contains(f.Anomalies, FeedGap) {
		return result
	}
	ofAll, followsAll := r.reached[""]
	reached := func(op *history.Op) int64 { return max(ofAll, r.reached[op.In.(FeedOp).Change.Key]) }
	rest := slices.DeleteFunc(f.Undelivered(h, ofAll), func(op *history.Op) bool {
		change := op.In.(FeedOp).Change
		if _, followed := r.reached[change.Key]; !followed && !followsAll {
			p.assume("the changes of a key that no watch follows need not be delivered")
			return true
		}
		return change.Revision <= reached(op)
	})
	if len(rest) > 0 {
		result = history.Doubted("no watch got beyond revision %d, so %s never delivered; end the history with a watch that catches up",
			reached(rest[0]), countWere(len(rest), "acknowledged change"))
		result.Ops = []int{rest[0].Index}
	}
	return result
}
