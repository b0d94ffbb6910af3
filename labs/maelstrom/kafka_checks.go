package maelstrom

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

// This file has the checks of kafka that compare a reply with the offsets in its request.

// A logLedger holds the acknowledged state of the logs, which the final reads must show.
type logLedger struct {
	high      map[string]int64    // by log: the highest offset that was acknowledged
	commits   map[string][]commit // by log: the commits that may be the latest
	committed map[string]bool     // the logs with an acknowledged commit
}

// A commit is an offset that was committed before the time ended, which is [ever] if the outcome is unknown.
type commit struct {
	offset int64
	ended  time.Duration
}

func newLogLedger(ops []history.Op) *logLedger {
	l := &logLedger{high: map[string]int64{}, commits: map[string][]commit{}, committed: map[string]bool{}}
	for i := range ops {
		l.record(&ops[i])
	}
	return l
}

// record adds an operation that has ended. Operations may come in the order of their calls or of their returns.
func (l *logLedger) record(op *history.Op) {
	switch in := op.In.(type) {
	case Send:
		if ok, is := op.Out.(SendOK); is && op.Outcome == history.OK {
			offset, _ := ok.Offset.whole()
			l.high[in.Key] = max(l.high[in.Key], offset)
		}
	case CommitOffsets:
		for log, offset := range in.Offsets {
			switch op.Outcome {
			case history.OK:
				replaced := func(c commit) bool { return c.ended < op.Call }
				l.commits[log] = append(slices.DeleteFunc(l.commits[log], replaced), commit{offset, op.Return})
				l.committed[log] = true
			case history.Unknown:
				l.commits[log] = append(l.commits[log], commit{offset, ever})
			}
		}
	}
}

// missing names an acknowledged message or commit that a final read lacks, or returns "".
func (l *logLedger) missing(op *history.Op) string {
	return cmp.Or(l.missingMessage(op), l.missingCommit(op))
}

// missingMessage names an acknowledged message that a poll requested, if the poll returned nothing from that log.
// Otherwise it returns "".
func (l *logLedger) missingMessage(op *history.Op) string {
	in, _ := op.In.(Poll)
	out, _ := op.Out.(PollOK)
	for _, log := range slices.Sorted(maps.Keys(in.Offsets)) {
		if high, sent := l.high[log]; sent && in.Offsets[log] <= high && len(out.Msgs[log]) == 0 {
			return fmt.Sprintf("the acknowledged message at offset %d of log %s", high, log)
		}
	}
	return ""
}

// missingCommit names an acknowledged commit that a list of committed offsets lacks, or returns "". A node may keep the
// highest commit of a log, or the latest.
func (l *logLedger) missingCommit(op *history.Op) string {
	in, _ := op.In.(ListCommittedOffsets)
	out, _ := op.Out.(ListCommittedOffsetsOK)
	for _, log := range in.Keys {
		reported, _ := out.Offsets[log].whole()
		if !l.committed[log] || slices.ContainsFunc(l.commits[log], func(c commit) bool { return c.offset <= reported }) {
			continue
		}
		acknowledged := slices.IndexFunc(l.commits[log], func(c commit) bool { return c.ended != ever })
		return fmt.Sprintf("the committed offset %d of log %s", l.commits[log][acknowledged].offset, log)
	}
	return ""
}

// checkMessages is the checker of K1.
func checkMessages(h *history.History) history.Result {
	r := checker.Log[int64]{View: logView, Allow: []string{checker.RealTimeSend}, AtLeast: 10}.Check(h)
	r = orViolation(r, skippedStart(h), checker.PollSkip)
	if r.Verdict != history.Undetermined { // Maelstrom lets a node lag for any time, if another one returns the message
		return r
	}
	ledger := newLogLedger(h.Ops)
	withheld := func(op *history.Op) string {
		if op.Outcome != history.OK { // a failed poll shows no loss of data
			return ""
		}
		return ledger.missingMessage(op)
	}
	return orViolation(r, staleFor(h, convergeWithin, withheld), checker.Unseen)
}

// checkCatchUp is the checker of K4.
func checkCatchUp(h *history.History) history.Result {
	return staleFor(h, convergeWithin, newLogLedger(h.Ops).missing)
}

// skippedStart returns a violation if a poll skipped a message between the requested offset and its first message.
// [checker.Log] does not see the requested offsets.
func skippedStart(h *history.History) history.Result {
	known := map[string][]int64{} // by the log's name in logView
	for i := range h.Ops {
		l, _ := logView(&h.Ops[i])
		for _, r := range slices.Concat(l.Sends, l.Polls) {
			if at, found := slices.BinarySearch(known[r.Log], r.Offset); !found && r.Offset >= 0 {
				known[r.Log] = slices.Insert(known[r.Log], at, r.Offset)
			}
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		in, _ := op.In.(Poll)
		out, _ := op.Out.(PollOK)
		for _, log := range slices.Sorted(maps.Keys(in.Offsets)) {
			if op.Outcome != history.OK || len(out.Msgs[log]) == 0 {
				continue
			}
			first, _ := out.Msgs[log][0][0].whole()
			offsets := known["log "+log]
			if at, _ := slices.BinarySearch(offsets, in.Offsets[log]); at < len(offsets) && offsets[at] < first {
				return history.Refuted([]int{op.Index},
					"client %s polled log %s from offset %d (operation %d); %s started at offset %d, and skipped offset %d",
					op.Client, log, in.Offsets[log], op.Index, op.Node, first, offsets[at])
			}
		}
	}
	return history.Result{}
}
