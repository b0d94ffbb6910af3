package checker

import "faultlab/checker/history"

// queueReader reads the history of a queue that is drained at the end. If the jepsen field is set, the value of a
// failed enqueue may be dequeued.
type queueReader struct{ ordered, duplicates, jepsen bool }

// A dequeueNote is the text that completes a dequeue of unknown outcome: a value, or an error such as :timed-out.
type dequeueNote string

func (*queueReader) read(c call, p *premises) (any, error) {
	switch c.f {
	case "enqueue":
		v, err := operand(c)
		if err != nil || v.Kind == history.Nil {
			return nil, err
		}
		return QueueOp[string]{Enqueue: true, Value: shown(v)}, acknowledged(c)
	case "dequeue":
		switch {
		case c.answered.Kind == history.Nil:
			return QueueOp[string]{}, nil
		case c.answered.Kind == history.Text && c.Outcome == history.Unknown:
			return dequeueNote(shown(c.answered)), nil
		}
		return QueueOp[string]{Dequeued: []string{shown(c.answered)}}, nil
	case "drain":
		if c.Outcome == history.OK && !p.observed(c) {
			c.Outcome = history.Unknown // it may have removed any values
		}
		drain := QueueOp[string]{Dequeued: texts(c.answered), Drain: true}
		if c.Outcome != history.OK && c.answered.Kind == history.Nil {
			return drain, nil
		}
		return drain, p.collection(c, history.List)
	}
	return nil, errUnknownOperation
}

func (r *queueReader) check(h *history.History, p *premises) history.Result {
	enqueued := map[string]bool{}
	attempts := map[string]int{} // enqueues that did not fail
	drained, repeated := false, ""
	for i := range h.Ops {
		q, _ := h.Ops[i].In.(QueueOp[string])
		drained = drained || q.Drain
		if !q.Enqueue {
			continue
		}
		enqueued[q.Value] = true
		if h.Ops[i].Outcome != history.Failed {
			attempts[q.Value]++
		}
		if attempts[q.Value] > 1 {
			repeated = q.Value
		}
	}
	h = rewritten(h, func(op *history.Op) {
		note, is := op.In.(dequeueNote)
		switch {
		case is && enqueued[string(note)]:
			op.In = QueueOp[string]{Dequeued: []string{string(note)}}
		case is:
			p.assume("text that completes an info dequeue, and that no client enqueued, is an error message")
			op.In = QueueOp[string]{}
		case r.jepsen && op.In.(QueueOp[string]).Enqueue:
			attempted(op)
		}
	})
	queue := TotalQueue[string]{View: viewed[QueueOp[string]], Ordered: r.ordered, Duplicates: r.duplicates, each: r.jepsen}
	result := queue.Check(h)
	if lost, _ := result.Evidence["lost"].(int); lost > 0 && !drained {
		p.assume("the queue was empty at the end, although the history has no drain")
	}
	if r.ordered && repeated != "" && result.Verdict == history.Pass {
		return history.Doubted("%s was enqueued more than once, so its order cannot be checked; "+
			"enqueue unique values, or use the model fifo-queue", repeated)
	}
	return result
}
