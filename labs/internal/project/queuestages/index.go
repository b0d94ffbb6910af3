package queuestages

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project/queuestages/msg"
	"faultlab/nodes/wire"
)

// A logID names one version of a shard. Before stage 5, the epoch is always 1.
type logID struct {
	shard string
	epoch int
}

// server returns the group that appends to the log.
func (l logID) server() string {
	if l.epoch == 2 {
		return otherGroup(homeOf(l.shard))
	}
	return homeOf(l.shard)
}

// A recordID is the identity under which a record is deduplicated.
type recordID struct {
	producer string
	number   int
}

func (id recordID) String() string { return fmt.Sprintf("%s's number %d", id.producer, id.number) }

// A sighting is a reply's claim that a record is at a position of a log.
type sighting struct {
	msg.Record
	log logID
	op  *history.Op
}

func (s sighting) id() recordID { return recordID{s.Producer, s.Number} }

// An extent is a reply's claim that a log has at least end records.
type extent struct {
	log    logID
	end    int
	isRead bool // then the region that replied had exactly end records
	op     *history.Op
}

// An index lists what the replies of a history say about the logs.
type index struct {
	setup
	h         *history.History
	replied   []*history.Op              // the successful operations, in the order of their replies
	attempts  map[recordID][]*history.Op // the sends that may have taken effect, in the order of their calls
	sightings []sighting                 // in the order of the replies
	extents   []extent                   // in the order of the replies

	promote  *history.Op    // the first promote request, or nil
	promoted *history.Op    // the first promote request to be acknowledged, or nil
	ends     map[string]int // of promoted: up to here, both epochs of a shard have the same records
}

// guarantee returns a safety guarantee that is judged from the index of a history.
func (s setup) guarantee(id, name, statement string, check func(*index) history.Result) labs.Guarantee {
	return labs.Guarantee{
		ID: id, Name: name, Statement: statement, Class: labs.ClassSafety,
		Checker: checker.Func(func(h *history.History) history.Result { return check(s.index(h)) }),
	}
}

func (s setup) index(h *history.History) *index {
	x := &index{setup: s, h: h, attempts: map[recordID][]*history.Op{}}
	for i := range h.Ops {
		op := &h.Ops[i]
		if send, ok := op.In.(msg.Send); ok && op.Outcome != history.Failed {
			id := recordID{send.Producer, send.Number}
			x.attempts[id] = append(x.attempts[id], op)
		}
		if _, ok := op.In.(Promote); ok && x.promote == nil {
			x.promote = op
		}
		if op.Outcome == history.OK {
			x.replied = append(x.replied, op)
		}
	}
	slices.SortStableFunc(x.replied, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	for _, op := range x.replied {
		if out, ok := op.Out.(Promoted); ok && x.promoted == nil {
			x.promoted, x.ends = op, out.Ends
		}
	}
	for _, op := range x.replied {
		x.add(op)
	}
	return x
}

func (x *index) add(op *history.Op) {
	epoch, _ := epochOf(op.Out)
	switch out := withoutEpoch(op.Out).(type) {
	case msg.SendOK:
		in := op.In.(msg.Send)
		log := logID{in.Shard, epoch}
		x.see(op, log, msg.Record{Seq: out.Seq, Producer: in.Producer, Number: in.Number, Value: in.Value})
		x.extents = append(x.extents, extent{log: log, end: out.Seq, op: op})
	case msg.Records:
		log := logID{asRead(op.In).Shard, epoch}
		x.see(op, log, out.Records...)
		x.extents = append(x.extents, extent{log: log, end: out.End, isRead: true, op: op})
	case Reported:
		for _, tail := range out.Tail {
			x.see(op, logID{tail.Shard, 1}, tail.Records...)
		}
	}
}

// see notes that the reply to op showed these records in a log. A record that epoch 2 inherited from epoch 1 counts for
// both epochs.
func (x *index) see(op *history.Op, log logID, records ...msg.Record) {
	for _, r := range records {
		x.sightings = append(x.sightings, sighting{r, log, op})
		if r.Seq <= x.ends[log.shard] {
			x.sightings = append(x.sightings, sighting{r, logID{log.shard, 3 - log.epoch}, op})
		}
	}
}

// name returns the name of a log for a reason.
func (x *index) name(l logID) string {
	if x.promotion {
		return fmt.Sprintf("%s in epoch %d", l.shard, l.epoch)
	}
	return l.shard
}

// A mark is a value that an operation returned.
type mark struct {
	value int
	op    *history.Op
}

// A watermark records how a value that must never fall has risen over time.
type watermark []mark

// raised returns the watermark with another reply. Replies must be added in the order of their arrival.
func (w watermark) raised(value int, op *history.Op) watermark {
	if len(w) > 0 && value <= w[len(w)-1].value {
		return w
	}
	return append(w, mark{value, op})
}

// before returns the highest value that was returned before t, or the zero mark.
func (w watermark) before(t time.Duration) mark {
	if n := sort.Search(len(w), func(i int) bool { return w[i].op.Return >= t }); n > 0 {
		return w[n-1]
	}
	return mark{}
}

// describe names an operation in a reason: "the read at n2 (operation 17, 3.250 s)".
func describe(op *history.Op) string {
	kind, _ := wire.Must(op.In).Name(op.In)
	return fmt.Sprintf("the %s at %s (operation %d, %s)", kind, op.Node, op.Index, judging.Seconds(op.Call))
}

// violated returns a failure. Each operation among the arguments is described in the reason and cited as evidence.
func violated(format string, args ...any) history.Result {
	var cited []int
	described := slices.Clone(args)
	for i, arg := range args {
		if op, ok := arg.(*history.Op); ok {
			cited, described[i] = append(cited, op.Index), describe(op)
		}
	}
	slices.Sort(cited)
	return history.Refuted(slices.Compact(cited), format, described...)
}

// enough returns a pass with its number of samples, and their minimum.
func enough(samples, least int, noun, passed string) history.Result {
	r := history.Passed("%s %s", plural.Count(samples, noun), passed)
	return r.Sampled(history.Samples{What: plural.Noun(2, noun) + " were observed", Count: samples, Minimum: least})
}
