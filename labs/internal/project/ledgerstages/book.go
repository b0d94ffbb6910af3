package ledgerstages

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// leastPosted is the minimum number of posted journal entries that a run needs for any guarantee to pass.
const leastPosted = 20

// A book is a history with the final journal of each group.
type book struct {
	h        *history.History
	cluster  project.Cluster
	journals []*journal               // in the order of the cluster's groups
	ok       []*history.Op            // the operations that succeeded
	writes   map[string][]*history.Op // all operations that may write an entry, by key
	seen     map[*journal]sightings
}

// read collects the final journals, and checks that they contain everything that clients saw. It returns the result of
// guarantee L7 (durable-journal). The returned book is nil unless that result is a pass.
func (s stage) read(h *history.History) (*book, history.Result) {
	b := &book{h: h, cluster: s.cluster, writes: map[string][]*history.Op{}}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome == history.OK {
			b.ok = append(b.ok, op)
		}
		switch in := op.In.(type) {
		case Pay:
			b.writes[in.Key] = append(b.writes[in.Key], op)
		case SetHold:
			b.writes[in.Key] = append(b.writes[in.Key], op)
		}
	}
	for _, g := range s.cluster {
		var longest []Entry
		for _, node := range g.Members {
			entries, complete := b.finalEntries(node)
			if !complete && len(entries) > 2*len(b.writes) { // a key has at most a reserve and a final entry
				return nil, history.Refuted(nil, "the journal of %s does not end: the final reads returned %s for only %s",
					node, plural.Count(len(entries), "entry"), plural.Count(len(b.writes), "key"))
			}
			if !complete { // R1 fails if the node kept refusing the reads
				return nil, history.Doubted("%s did not serve its whole journal at the end of the run; check get_entries, M1 and R1", node)
			}
			if len(entries) > len(longest) {
				longest = entries
			}
		}
		b.journals = append(b.journals, replay(g.Name, longest))
	}
	for _, op := range b.ok {
		if why := b.lost(op); why != "" {
			return nil, refuted(op, "%s", why)
		}
	}
	b.seen = map[*journal]sightings{}
	for _, j := range b.journals {
		b.seen[j] = b.sightingsOf(j)
	}
	return b, history.Passed("the final journal agrees with %s", plural.Count(len(b.ok), "reply"))
}

// finalEntries returns the entries that a node served in the final phase, and whether they reach the end of its journal.
func (b *book) finalEntries(node nodes.ID) (entries []Entry, complete bool) {
	for _, op := range b.ok {
		if out, ok := op.Out.(Entries); ok && op.Phase == history.Final && op.Node == string(node) {
			for _, e := range out.Entries {
				if e.Index == len(entries) { // the retry after a late reply reads the same entries
					entries = append(entries, e)
				}
			}
			complete = len(entries) >= out.Size
		}
	}
	return entries, complete
}

// lost returns how the final journal contradicts a reply, or "".
func (b *book) lost(op *history.Op) string {
	j := b.journalAt(op)
	if size, _ := sizeIn(op.Out); size > len(j.rows) {
		return fmt.Sprintf("reported %d entries, but the final journal has only %d", size, len(j.rows))
	}
	if out, ok := op.Out.(Entries); ok {
		for _, e := range out.Entries {
			if last := j.rows[e.Index].Entry; !e.equal(last) {
				return fmt.Sprintf("returned %s, but the final journal has %s there", j.name(e), describe(last))
			}
		}
	}
	e, ok := acknowledged(op)
	switch {
	case !ok:
		return ""
	case e.Index >= len(j.rows):
		return fmt.Sprintf("acknowledged %s, but the final journal has only %s", j.name(e), plural.Count(len(j.rows), "entry"))
	case j.rows[e.Index].Key != e.Key || j.rows[e.Index].State != e.State:
		return fmt.Sprintf("acknowledged %s, but the final journal has %s there", j.name(e), describe(j.rows[e.Index].Entry))
	}
	return ""
}

// acknowledged returns the journal entry that must exist according to the reply to a write.
func acknowledged(op *history.Op) (Entry, bool) {
	switch out := op.Out.(type) {
	case Paid:
		in := op.In.(Pay)
		return Entry{Index: out.Index, Key: in.Key, State: out.State, Legs: in.Legs}, true
	case HoldSet:
		e := op.In.(SetHold).entry()
		e.Index = out.Index
		return e, true
	}
	return Entry{}, false
}

// journalAt returns the journal of the group that an operation was sent to.
func (b *book) journalAt(op *history.Op) *journal {
	name := b.cluster.GroupOf(nodes.ID(op.Node)).Name
	return b.journals[slices.IndexFunc(b.journals, func(j *journal) bool { return j.group == name })]
}

// journalsOf returns the journals of the groups that own an account in one of the legs (debits and credits).
func (b *book) journalsOf(legs []Leg) []*journal {
	groups := groupsOf(legs)
	return slices.DeleteFunc(slices.Clone(b.journals), func(j *journal) bool { return !slices.Contains(groups, j.group) })
}

// rows yields the entries of all journals.
func (b *book) rows(yield func(*journal, row) bool) {
	for _, j := range b.journals {
		for _, r := range j.rows {
			if !yield(j, r) {
				return
			}
		}
	}
}

// isHome reports whether the journal is that of the entry's home group.
func (j *journal) isHome(e Entry) bool {
	return len(e.Legs) > 0 && groupOf(e.Legs[0].Account) == j.group
}

// requests returns the operations that requested an entry, in the order in which they were sent.
func (b *book) requests(e Entry) []*history.Op {
	return slices.DeleteFunc(slices.Clone(b.writes[e.Key]), func(op *history.Op) bool {
		if in, ok := op.In.(SetHold); ok {
			return e.State != in.entry().State || !slices.Equal(e.Legs, in.entry().Legs)
		}
		return e.isHold() || !slices.Equal(e.Legs, op.In.(Pay).Legs)
	})
}

func (b *book) withEnoughPosted(r history.Result) history.Result {
	n := 0
	for _, row := range b.rows {
		if row.State == posted {
			n++
		}
	}
	return judging.Enough(r, n, leastPosted, "posted entries were written")
}

// refuted returns a failure whose reason starts with the reply to an operation. The format continues that sentence.
func refuted(op *history.Op, format string, args ...any) history.Result {
	return history.Refuted([]int{op.Index}, "%s %s", replyTo(op), fmt.Sprintf(format, args...))
}

func replyTo(op *history.Op) string {
	request, _ := wire.Must(op.In).Name(op.In)
	return fmt.Sprintf("the reply of %s to %s (client %s, %s)", op.Node, request, op.Client, judging.Seconds(op.Call))
}

// refutedEntry returns a failure whose reason starts with an entry. The format continues that sentence.
func (b *book) refutedEntry(j *journal, e Entry, format string, args ...any) history.Result {
	var ops []int
	for _, op := range b.writes[e.Key] {
		ops = append(ops, op.Index)
	}
	return history.Refuted(ops, "%s %s", j.name(e), fmt.Sprintf(format, args...))
}
