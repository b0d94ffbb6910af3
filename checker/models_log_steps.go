package checker

import (
	"slices"

	"faultlab/checker/history"
)

// hasLogSteps reports whether v is a list that has a send or a poll.
func hasLogSteps(v history.Value) bool {
	return v.Kind == history.List && slices.ContainsFunc(v.List(), func(step history.Value) bool { return logStepKind(step) != "" })
}

// logStepKind returns "send" for [send log message], "poll" for [poll] and [poll records], and "" for any other value.
func logStepKind(step history.Value) string {
	parts := step.List()
	if step.Kind != history.List || len(parts) == 0 {
		return ""
	}
	if f := parts[0].Text(); f == "send" && len(parts) == 3 || f == "poll" && len(parts) <= 2 {
		return f
	}
	return ""
}

// readSteps translates a transaction of sends and polls. If the transaction failed or its outcome is unknown, its
// completion may list only the first few of them.
func (r *logReader) readSteps(c call, p *premises) (any, error) {
	steps, err := operand(c)
	switch {
	case err != nil:
		return nil, err
	case steps.Kind != history.List && c.Outcome == history.Failed:
		return nil, nil
	case steps.Kind != history.List:
		return nil, errUnknownOperation
	}
	invoked, completed := steps.List(), c.answered.List()
	if c.answered.Kind != history.List {
		completed = nil
		err = acknowledged(c)
	} else if !completesSteps(invoked, completed) || c.Outcome == history.OK && len(completed) < len(invoked) {
		err = c.wrong("a completion that matches the invocation %s, not %s", steps, c.answered)
	}
	if err != nil {
		return nil, err
	}
	l := LogOp[logMessage]{Group: logGroup}
	for _, change := range c.more("rebalance-log").List() {
		for _, log := range change.Get("keys").List() {
			l.Rebalanced = append(l.Rebalanced, keyName(log))
		}
	}
	for i, step := range invoked {
		result := step
		if i < len(completed) {
			result = completed[i]
		}
		switch logStepKind(step) {
		case "send":
			l.Sends = append(l.Sends, r.readSend(c, step.List(), result.List()))
		case "poll":
			err = r.readPoll(c, p, result.List()[1:], &l)
		default:
			err = errUnknownOperation
		}
		if err != nil {
			return nil, err
		}
	}
	return l, nil
}

// completesSteps reports whether each completed step matches the invoked step at its index.
func completesSteps(invoked, completed []history.Value) bool {
	if len(completed) > len(invoked) {
		return false
	}
	for i, step := range completed {
		kind := logStepKind(step)
		if kind != logStepKind(invoked[i]) {
			return false
		}
		if kind != "send" {
			continue
		}
		a, b := invoked[i].List(), step.List()
		_, message, paired := offsetAndMessage(b[2])
		if keyName(a[1]) != keyName(b[1]) || !alike(a[2], b[2]) && !(paired && alike(a[2], message)) {
			return false
		}
	}
	return true
}

// offsetAndMessage splits [offset message]. A null offset is returned as -1.
func offsetAndMessage(v history.Value) (offset int64, message history.Value, ok bool) {
	pair := v.List()
	if v.Kind != history.List || len(pair) != 2 {
		return -1, v, false
	}
	if offset, ok = pair[0].Int(); ok {
		return offset, pair[1], true
	}
	return -1, pair[1], pair[0].Kind == history.Nil
}

// A sentPair records a send whose value could be either [offset message] or a two-element message. It holds the first
// interpretation.
type sentPair struct {
	record  Record[logMessage]
	nested  bool // its second element is a list
	invoked bool // the pair is in an invocation, where an offset is unusual
}

func (r *logReader) readSend(c call, invoked, completed []history.Value) Record[logMessage] {
	log := keyName(invoked[1])
	record := Record[logMessage]{Log: log, Offset: -1, Value: logMessage{log, shown(invoked[2])}}
	offset, message, paired := offsetAndMessage(completed[2])
	switch {
	case !paired:
	case !alike(invoked[2], completed[2]):
		record.Offset = offset
		r.noteMessage(message)
	default:
		in, _ := c.In.(history.Jepsen)
		out, _ := c.Out.(history.Jepsen)
		if r.pairs == nil {
			r.pairs = map[logMessage]sentPair{}
		}
		r.pairs[record.Value] = sentPair{
			record:  Record[logMessage]{Log: log, Offset: offset, Value: logMessage{log, shown(message)}},
			nested:  message.Kind == history.List,
			invoked: in.Value.Kind != history.Nil && in.Event != out.Event,
		}
	}
	return record
}

func (r *logReader) noteMessage(message history.Value) {
	_, _, paired := offsetAndMessage(message)
	r.pairMessages = r.pairMessages || paired
}

// readPoll adds the records of one poll to l. result has at most one element, a map from logs to their records.
func (r *logReader) readPoll(c call, p *premises, result []history.Value, l *LogOp[logMessage]) error {
	if len(result) == 0 || result[0].Kind == history.Nil {
		if c.Outcome != history.OK {
			return nil
		}
		if c.answered = (history.Value{}); !p.observed(c) {
			r.unobserved, l.Moved = true, true
			return nil
		}
		return p.collection(c, history.Map)
	}
	logs := result[0].List()
	if kind := result[0].Kind; kind != history.Map && (kind != history.List || len(logs) > 0) {
		return errUnknownOperation
	}
	for i := 0; i+1 < len(logs); i += 2 {
		log, records := keyName(logs[i]), logs[i+1]
		if records.Kind != history.List && records.Kind != history.Nil {
			return errUnknownOperation
		}
		for _, record := range records.List() {
			offset, message, ok := offsetAndMessage(record)
			if !ok || offset < 0 {
				return c.wrong("an operation of log whose polls return [offset message] with an offset of at least 0, not %s", record)
			}
			r.noteMessage(message)
			l.Polls = append(l.Polls, Record[logMessage]{Log: log, Offset: offset, Value: logMessage{log, shown(message)}})
		}
	}
	return nil
}

// resolvePairs decides from the polls whether each ambiguous send is [offset message] or a message with two elements.
func (r *logReader) resolvePairs(h *history.History, p *premises) *history.History {
	if len(r.pairs) == 0 {
		return h
	}
	polled := map[logMessage]bool{}
	for i := range h.Ops {
		for _, record := range h.Ops[i].In.(LogOp[logMessage]).Polls {
			polled[record.Value] = true
		}
	}
	return rewritten(h, func(op *history.Op) {
		l := op.In.(LogOp[logMessage])
		l.Sends = slices.Clone(l.Sends)
		for i, send := range l.Sends {
			pair, ambiguous := r.pairs[send.Value]
			if !ambiguous || send.Offset >= 0 || polled[send.Value] {
				continue
			}
			if r.pairMessages && !pair.nested && !polled[pair.record.Value] {
				continue
			}
			if l.Sends[i] = pair.record; pair.invoked {
				p.assume("a pair in the invocation of a send is [offset message], because no poll returned the pair")
			}
		}
		op.In = l
	})
}
