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
	compacts   bool  // the history has a compact operation
	compacted  bool  // a watch reported a compaction
	delivered  int64 // the highest revision that a watch returned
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
	after, ok := c.asked.Int()
	if !ok {
		return nil, errUnknownOperation
	}
	if c.answered.Text() == "compacted" {
		r.compacted = true
		return FeedOp{After: after, Compacted: true}, nil
	}
	if err := p.collection(c, history.List); err != nil {
		return nil, c.wrong("a list of events or compacted as the value of an ok watch, not %s", c.answered)
	}
	w := FeedOp{After: after}
	for _, event := range c.answered.List() {
		parts := event.List()
		if event.Kind != history.List || len(parts) != 3 || parts[0].Kind != history.Int {
			return nil, c.wrong("an event [revision key value], with a null value for a delete, not %s", event)
		}
		e := FeedEvent{Key: named(parts[1])}
		if e.Revision, _ = parts[0].Int(); parts[2].Kind != history.Nil {
			e.Value = shown(parts[2])
		}
		w.Events, r.delivered = append(w.Events, e), max(r.delivered, e.Revision)
	}
	return w, nil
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
	if rest := f.Undelivered(h, r.delivered); len(rest) > 0 {
		result = history.Doubted("no watch got beyond revision %d, so %s never delivered; end the history with a watch that catches up",
			r.delivered, counted(len(rest), "acknowledged change was", "acknowledged changes were"))
		result.Ops = []int{rest[0].Index}
	}
	return result
}
