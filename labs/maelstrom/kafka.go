package maelstrom

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nodes"
)

// Kafka returns the workload kafka: clients append to logs, poll them, and commit their offsets.
func Kafka() labs.Lab {
	return plan{
		name:     "kafka",
		about:    "append-only logs that clients poll by offset, with committed offsets (Maelstrom's kafka)",
		protocol: kafkaProtocol(),
		fits:     func(in, out any) string { return fitsKafka(in, out, true) },
		work: func(t nodes.Topology, _ *rand.Rand) *driver {
			return newLogWork(t, keyPool{logsLive, logLife, (*rand.Rand).IntN}, emptyMost)
		},
		asTest:   (*testPlan).asKafka,
		features: logFeatures,
		courseChecks: []labs.Guarantee{
			courseCheck("K4", "catches-up", "Within 10 s, the final reads at each node return every acknowledged message, "+
				"and every acknowledged commit that no later one has replaced.", checkCatchUp),
			servesFinalReads(),
		},
		ownGuarantees: func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{
				{
					ID: "K1", Name: "log",
					Statement: "Polls return every acknowledged message; a final poll may lag by 10 s. " +
						"Each message has exactly one offset, which no other message in its log has. " +
						"The offsets of a client's polls and sends increase, and polls skip no message.",
					Checker: checker.Func(checkMessages),
					Under:   under,
				}, {
					ID: "K2", Name: "committed",
					Statement: "A node never reports a committed offset above the highest offset that a client " +
						"sent in a commit. Nodes may instead report that offset plus 1, if all of them always do.",
					Checker: checker.Func(committed),
					Under:   under,
				},
			}
		},
	}.lab()
}

// fitsKafka returns why a reply is malformed, or "" if it is valid. If asRequested is true, a poll may return only the
// logs and offsets that it requested.
func fitsKafka(in, out any, asRequested bool) string {
	switch in := in.(type) {
	case Send:
		if ok, is := out.(SendOK); is {
			if n, whole := ok.Offset.whole(); !whole || n < 0 {
				return "its offset is not a non-negative integer"
			}
		}
		return is[SendOK](out)
	case Poll:
		ok, is1 := out.(PollOK)
		if !is1 {
			return is[PollOK](out)
		}
		for _, log := range slices.Sorted(maps.Keys(ok.Msgs)) {
			for i, e := range ok.Msgs[log] {
				n, whole := e[0].whole()
				if _, number := e[1].whole(); !whole || !number || n < 0 {
					return fmt.Sprintf("an entry of log %s is not a pair of an offset and a message", log)
				}
				from, asked := in.Offsets[log]
				if asRequested && !asked {
					return "it has messages of log " + log + ", which was not requested"
				}
				if asRequested && i == 0 && n < from {
					return fmt.Sprintf("the messages of log %s start at offset %d, before the requested offset", log, n)
				}
			}
		}
	case CommitOffsets:
		return is[CommitOffsetsOK](out)
	case ListCommittedOffsets:
		if ok, is := out.(ListCommittedOffsetsOK); is {
			for _, log := range slices.Sorted(maps.Keys(ok.Offsets)) {
				if _, whole := ok.Offsets[log].whole(); !whole && ok.Offsets[log] != null {
					return "the offset of log " + log + " is not an integer"
				}
			}
		}
		return is[ListCommittedOffsetsOK](out)
	}
	return ""
}

const (
	logsLive  = 4   // logs in use at one time
	logLife   = 150 // messages sent to a log before a new log replaces it
	emptyMost = 5   // consecutive empty polls after which a final reader gives up on a log
)

// A logWork is the workload of kafka.
type logWork struct {
	*driver
	pool     keyPool
	maxEmpty int     // see emptyMost
	logs     []int64 // in use
	sent     []int
	all      int64 // logs so far
	message  int64
	ledger   *logLedger
	readers  map[nodes.ID]*reader
	finals   *queue[int64]
}

// A reader holds one client's positions in the logs.
type reader struct {
	at     map[string]int64 // the next offset to poll, for each assigned log
	polled map[string]int64 // by log: the highest offset polled and not yet committed

	log    string // in the final reads: the current log, or "" before the first
	logs   int    // the number of logs that it has finished
	empty  int    // consecutive empty polls
	placed bool
}

func newLogWork(t nodes.Topology, pool keyPool, maxEmpty int) *driver {
	w := &logWork{driver: newDriver(t), pool: pool, maxEmpty: maxEmpty, ledger: newLogLedger(nil), readers: map[nodes.ID]*reader{}}
	for range pool.live {
		w.all++
		w.logs, w.sent = append(w.logs, w.all), append(w.sent, 0)
	}
	w.draw, w.learn, w.last = w.request, w.observe, w.final
	w.stale = func(op *history.Op) bool { return w.ledger.missing(op) != "" }
	return w.driver
}

// logName returns the name of log n. It is a bare number, as in Maelstrom, because programs may rely on that.
func logName(n int64) string { return fmt.Sprint(n) }

func (w *logWork) reader(c *labs.Client) *reader {
	r := w.readers[c.ID]
	if r == nil {
		r = &reader{}
		w.readers[c.ID] = r
	}
	return r
}

func (w *logWork) request(c *labs.Client, changing bool) any {
	r := w.reader(c)
	switch n := c.Rand.IntN(100); {
	case changing && n < 45:
		i := w.pool.pick(c.Rand, len(w.logs))
		log := logName(w.logs[i])
		if w.sent[i]++; w.sent[i] >= w.pool.life {
			w.all++
			w.logs[i], w.sent[i] = w.all, 0
		}
		w.message++
		return Send{log, number(w.message)}
	case changing && n < 60 && len(r.polled) > 0:
		return CommitOffsets{maps.Clone(r.polled)}
	case n >= 90 || len(r.at) == 0:
		var some []string
		for _, i := range c.Rand.Perm(len(w.logs))[:1+c.Rand.IntN(max(1, len(w.logs)-1))] {
			some = append(some, logName(w.logs[i]))
		}
		if before := w.all - int64(c.Rand.IntN(w.pool.live)+w.pool.live); before > 0 && c.Rand.IntN(2) == 0 {
			some = append(some, logName(before)) // a log that has been retired
		}
		slices.Sort(some)
		return ListCommittedOffsets{slices.Compact(some)}
	}
	return Poll{maps.Clone(r.at)}
}

// observe advances a client's positions, and records acknowledged offsets.
func (w *logWork) observe(c *labs.Client, op *history.Op, phase history.Phase) {
	w.ledger.record(op)
	r := w.reader(c)
	if op.Outcome != history.OK {
		return
	}
	switch in := op.In.(type) {
	case CommitOffsets:
		r.polled = nil
	case ListCommittedOffsets:
		r.at, r.polled, r.placed, r.empty = map[string]int64{}, nil, true, 0
		told, _ := op.Out.(ListCommittedOffsetsOK) // otherwise the reply is "no such log"
		for _, log := range in.Keys {
			r.at[log] = 0
			if n, _ := told.Offsets[log].whole(); n > 0 && phase != history.Final {
				r.at[log] = n
			}
		}
	case Poll:
		found := false
		polled, _ := op.Out.(PollOK) // otherwise the reply is "no such log"
		for log, entries := range polled.Msgs {
			for _, e := range entries {
				offset, _ := e[0].whole()
				found = true
				r.at[log] = max(r.at[log], offset+1)
				if r.polled == nil {
					r.polled = map[string]int64{}
				}
				r.polled[log] = max(r.polled[log], offset)
			}
		}
		r.empty++
		if found {
			r.empty = 0
		}
	}
}

// final returns a client's next final read. Each log is read twice from start to end, normally by different clients.
func (w *logWork) final(c *labs.Client, _ int) (any, nodes.ID, bool) {
	r := w.reader(c)
	if w.finals == nil {
		w.finals = newQueue(1, w.all)
		for _, r := range w.readers {
			r.placed = false
		}
	}
	for {
		if r.log != "" {
			high, any := w.ledger.high[r.log]
			switch {
			case !r.placed:
				return ListCommittedOffsets{[]string{r.log}}, "", true
			case any && r.at[r.log] <= high && r.empty < w.maxEmpty, r.empty == 0:
				return Poll{map[string]int64{r.log: r.at[r.log]}}, "", true
			}
			r.logs++
		}
		n, more := w.finals.next(c.ID, r.logs)
		if !more {
			return nil, "", false
		}
		r.log, r.placed = logName(n), false
	}
}

// logView maps an operation to the log checker's model. list_committed_offsets counts as a reassignment, after which a client
// may poll at other offsets.
func logView(op *history.Op) (l checker.LogOp[int64], ok bool) {
	l.Group = "all"
	switch in := op.In.(type) {
	case Send:
		r := checker.Record[int64]{Log: "log " + in.Key, Offset: -1}
		r.Value, _ = in.Msg.whole()
		if ok, is := op.Out.(SendOK); is && op.Outcome == history.OK {
			r.Offset, _ = ok.Offset.whole()
		}
		l.Sends = []checker.Record[int64]{r}
	case Poll:
		if ok, is := op.Out.(PollOK); is && op.Outcome == history.OK {
			for _, log := range slices.Sorted(maps.Keys(ok.Msgs)) {
				for _, e := range ok.Msgs[log] {
					r := checker.Record[int64]{Log: "log " + log}
					r.Offset, _ = e[0].whole()
					r.Value, _ = e[1].whole()
					l.Polls = append(l.Polls, r)
				}
			}
		}
	case CommitOffsets:
		for _, log := range slices.Sorted(maps.Keys(in.Offsets)) {
			l.Commits = append(l.Commits, checker.Record[int64]{Log: "log " + log, Offset: in.Offsets[log]})
		}
	case ListCommittedOffsets:
		l.Moved = true
	}
	return l, true
}

// committed checks the committed offsets that nodes report. After a commit of 2, Maelstrom lets a node report 2, the last
// processed offset, or 3, the next one. All nodes must use the same convention, so the check fails if one report fits only the
// first and another only the second.
func committed(h *history.History) history.Result {
	asked := map[string][]*history.Op{} // commit requests by log, in call order
	var highestAcked, highestTold int64
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(CommitOffsets); is && h.Ops[i].Outcome != history.Failed {
			for log, offset := range in.Offsets {
				if h.Ops[i].Outcome == history.OK {
					highestAcked = max(highestAcked, offset)
				}
				asked[log] = append(asked[log], &h.Ops[i])
			}
		}
	}
	told := 0
	last, next := "", "" // a report that fits only this convention
	var lastOp, nextOp int
	for i := range h.Ops {
		op := &h.Ops[i]
		ok, is := op.Out.(ListCommittedOffsetsOK)
		if !is || op.Outcome != history.OK {
			continue
		}
		for _, log := range slices.Sorted(maps.Keys(ok.Offsets)) {
			n, whole := ok.Offsets[log].whole()
			if !whole {
				continue
			}
			told++
			highestTold = max(highestTold, n)
			most, same, before := int64(-1), false, false
			for _, commit := range asked[log] {
				if commit.Call <= op.Return {
					offset := commit.In.(CommitOffsets).Offsets[log]
					most, same, before = max(most, offset), same || offset == n, before || offset == n-1
				}
			}
			say := fmt.Sprintf("%s reported to client %s (operation %d) that offset %d of log %s is committed", op.Node, op.Client, op.Index, n, log)
			switch {
			case n > most+1: // without a commit, 0 is allowed under either convention
				highest := fmt.Sprint("the highest offset in a commit request was ", most)
				if most < 0 {
					highest = "no client had requested a commit"
				}
				return history.Refuted([]int{op.Index}, "%s, but %s", say, highest)
			case n > max(most, 0) && next == "":
				next, nextOp = fmt.Sprintf("%s, when the highest offset in a commit request was %d", say, most), op.Index
			case n > 0 && same && !before && last == "":
				last, lastOp = fmt.Sprintf("%s, when no client had requested a commit of %d", say, n-1), op.Index
			}
		}
	}
	switch {
	case last != "" && next != "":
		return history.Refuted([]int{min(lastOp, nextOp), max(lastOp, nextOp)},
			"nodes must report either the next offset to process or the last processed one, but did both. "+
				"Next offset: %s. Last offset: %s", next, last)
	case told == 0, highestAcked > 0 && highestTold == 0: // a node may report 0 without any commit
		return history.Doubted("no node reported a committed offset")
	}
	return history.Passed("no reported offset was more than 1 above the highest offset in a commit request (%s)",
		plural.Count(told, "offset"))
}
