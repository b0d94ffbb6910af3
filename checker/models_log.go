package checker

import (
	"slices"
	"strings"

	"faultlab/checker/history"
)

// logReader translates each operation of Jepsen's Kafka workload into a LogOp[logMessage].
type logReader struct {
	pairs        map[logMessage]sentPair // sends that are either [offset message] or a message with two elements
	pairMessages bool                    // some message is known to have two elements
	unobserved   bool                    // the result of some poll is missing
}

// A logMessage identifies a message. Values have to be unique only within one log.
type logMessage struct{ log, value string }

func (m logMessage) String() string { return m.log + ":" + m.value }

// logGroup is the consumer group of every client.
const logGroup = "all"

func (r *logReader) read(c call, p *premises) (any, error) {
	if c.f == "send" || c.f == "poll" || c.f == "txn" {
		return r.readSteps(c, p)
	}
	if hasLogSteps(c.asked) || hasLogSteps(c.answered) {
		return nil, errUnknownOperation
	}
	switch c.f {
	case "assign", "subscribe":
		return readAssignment(c)
	case "commit":
		return readCommit(c, p)
	case "crash": // Jepsen replaces the client, so the consumer loses its positions
		return LogOp[logMessage]{Moved: true}, nil
	case "debug-topic-partitions": // Jepsen logs the broker's metadata
		return nil, nil
	}
	return nil, errUnknownOperation
}

func readAssignment(c call) (any, error) {
	if c.asked.Kind != history.List && c.asked.Kind != history.Nil && c.Outcome == history.OK {
		return nil, errUnknownOperation
	}
	names := func(logs history.Value) (list []string) {
		for _, log := range logs.List() {
			list = append(list, keyName(log))
		}
		slices.Sort(list)
		return slices.Compact(list)
	}
	l := LogOp[logMessage]{Moved: true, Keeps: names(c.asked), assigns: c.f == "assign", subscribes: c.f == "subscribe"}
	if c.answered.Kind != history.List || !slices.Equal(l.Keeps, names(c.answered)) {
		if err := acknowledged(c); err != nil {
			return nil, err
		}
	}
	if seeks, _ := c.more("seek-to-beginning?").Bool(); seeks {
		l.Keeps = nil
	}
	return l, nil
}

func readCommit(c call, p *premises) (any, error) {
	if c.Outcome != history.OK {
		return nil, nil // only an acknowledged commit is checked
	}
	if c.asked.Kind != history.Map && c.asked.Kind != history.Nil {
		return nil, errUnknownOperation
	}
	l := LogOp[logMessage]{Group: logGroup}
	for i, list := 0, c.asked.List(); i+1 < len(list); i += 2 {
		offset, whole := list[i+1].Int()
		if !whole {
			return nil, errUnknownOperation
		}
		l.Commits = append(l.Commits, Record[logMessage]{Log: keyName(list[i]), Offset: offset})
		p.assume("all clients are in one consumer group, and a commit names the last offset consumed")
	}
	return l, acknowledged(c)
}

func (r *logReader) check(h *history.History, p *premises) history.Result {
	only := p.Txn.Anomalies
	l := Log[logMessage]{View: viewed[LogOp[logMessage]], Forbid: only, unobserved: r.unobserved}
	if len(only) > 0 {
		l.Allow = slices.DeleteFunc(slices.Clone(logAnomalies[:]), func(kind string) bool { return slices.Contains(only, kind) })
	}
	result, state := l.check(r.resolvePairs(h, p))
	if len(only) > 0 && result.Verdict == history.Pass {
		result.Reason = "found no " + strings.Join(only, ", ") + "; --anomalies excludes the other anomalies"
	}
	if state.regrouped {
		p.assume("a subscriber that skips or repeats offsets between two polls was rebalanced (--anomalies " +
			PollSkip + "," + PollBack + " reports these)")
	}
	for _, v := range state.values {
		if v.resent {
			p.assume("sends of one value to one log are retries of a single message")
			break
		}
	}
	return result
}
