package multimaster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
	"faultlab/nodes/replicated"
)

// description is [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case *command:
		return v.description()
	case Txn:
		d.Text, d.Keys = fmt.Sprintf("%s (%s)", programText(v.Ops), v.id().text()), programKeys(v.Ops)
	case TxnOK:
		d.Text = Reply{Results: v.Results}.text()
	case TxnAborted:
		d.Text = Reply{Abort: v.Reason}.text()
	case Executed:
		d.Text = v.Reply.text() + ", in range " + v.Range
	case NotLeader:
		d.Text = fmt.Sprintf("does not lead range %s", v.Range) + describe.If(v.Leader != "", ", ask "+string(v.Leader))
	case Moved:
		d.Text = describe.Join(v.Places, nodes.BatchSeparator, Place.text)
	case Prepare:
		d.Text = fmt.Sprintf("lock range %s for %s: %s; coordinator %s",
			v.Range, v.ID.attempt(v.Attempt), programText(v.Ops), v.Coordinator)
		d.Keys, d.Body = programKeys(v.Ops), withTxn{v, v.ID.txn(v.Ops)}
	case Vote:
		if d.Text = "yes" + resultsText(v.Results); !v.Yes {
			d.Text = "no: " + cmp.Or(v.Reason, "lock conflict")
		}
		d.Text = fmt.Sprintf("range %s on %s: %s", v.Participant, v.ID.attempt(v.Attempt), d.Text)
	case Resolve:
		d.Text = fmt.Sprintf("%s %s in range %s", outcomeText(v.Commit), v.ID.attempt(v.Attempt), v.Range)
	case Resolved:
		d.Text = fmt.Sprintf("range %s has applied the outcome of %s", v.Participant, v.ID.attempt(v.Attempt))
	case Query:
		d.Text = fmt.Sprintf("range %s asks for the outcome of %s, which aborts if it is undecided",
			v.Participant, v.ID.attempt(v.Attempt))
	case Locked:
		d.Text = fmt.Sprintf("%s locks %s in range %s", v.ID.attempt(v.Attempt), describe.List(v.Keys), v.Range)
	case Unlocked:
		d.Text = fmt.Sprintf("%s releases its locks in range %s", v.ID.attempt(v.Attempt), v.Range)
	case Crossed:
		d.Text = fmt.Sprintf("%s has keys outside range %s", v.ID.text(), v.Range)
	case Offer:
		d.Text, d.Group = fmt.Sprintf("can the group take over range %s (epoch %d)?", v.Range, v.Epoch), v.Group
	case Adopt:
		d.Text, d.Group = fmt.Sprintf("range %s in epoch %d: %s", v.Range, v.Epoch, rangeText(v.State)), v.Group
		d.Body = Place{v.Range, v.Epoch, v.Group}
	case rangePart:
		d.Text, d.Body = v.text(), v.To
	case partsStored:
		d.Text = fmt.Sprintf("has %s of the range", plural.Count(v.Progress.Parts, "part"))
	case Pull:
		d.Text = fmt.Sprintf("analytics replica asks for changes to range %s after entry %d", v.Range, v.After)
		d.Group, d.Routine = v.Group, true
	case Pulled:
		d.Text = fmt.Sprintf("%s to range %s up to entry %d, closed at mark %d",
			plural.Count(len(v.Changes), "change"), v.Range, v.Index, v.Closed)
		if v.Whole {
			d.Text = fmt.Sprintf("full copy of range %s from %s to %s", v.Range,
				cmp.Or(v.Key, "its start"), cmp.Or(describe.If(v.NextKey != "", "before "+v.NextKey), "its end"))
		}
		d.Text += describe.If(v.More && !v.Whole, " (more follow)") +
			describe.If(len(v.Changes) > 0, ": "+describe.Clauses(v.Changes, Change.text))
		d.Group, d.Routine = v.Group, len(v.Changes) == 0
	case Scan:
		d.Text = fmt.Sprintf("keys %s, at watermark %d or later", describe.Join(v.Spans, ", ", Span.text), v.After)
		d.Text += describe.If(v.Limit > 0, ", at most "+plural.Count(v.Limit, "row")+" of each span")
	case Aggregated:
		d.Text = fmt.Sprintf("at watermark %d: %s with the sum %d", v.Watermark, plural.Count(v.Count, "key"), v.Sum)
	case Aggregate:
		d.Text = fmt.Sprintf("keys %s, at watermark %d or later", describe.Join(v.Spans, ", ", Span.text), v.After)
	case Scanned:
		d.Text = fmt.Sprintf("at watermark %d: %s", v.Watermark, rowsText(slices.Concat(v.Pages...)))
	case Owns:
		d.Text = fmt.Sprintf("%s, with the keys %s", v.Place.text(), Span{v.From, v.To}.text())
	case Digest:
		d.Text = fmt.Sprintf("state checksum %s after entry %d", describe.Sum(v.Sum), v.Index)
		d.Group, d.Routine = v.Group, true
	case replicated.SavedState:
		var s snapshot
		unmarshal(v.Data, &s)
		d.Text = cmp.Or(describe.Join(s.Ranges, nodes.BatchSeparator, func(r savedRange) string {
			return "range " + r.Name + " with " + r.text()
		}), "no ranges")
	}
	return d
}

// withTxn shows a message or a command together with the client's transaction that it carries.
type withTxn struct {
	Step any `json:"step"`
	Txn  Txn `json:"txn"`
}

func (c *command) description() nodes.Description {
	d := nodes.Description{Keys: programKeys(c.Ops)}
	step := struct {
		Range   string `json:"range,omitempty"`
		ID      ID     `json:"id,omitzero"`
		Attempt uint64 `json:"attempt,omitempty"`
		Commit  bool   `json:"commit,omitempty"`
		Reply   Reply  `json:"reply,omitzero"`
		Epoch   uint64 `json:"epoch,omitempty"`
		To      string `json:"to,omitempty"`
		Mark    uint64 `json:"mark,omitempty"`
	}{c.Range, c.ID, c.Attempt, c.Commit, c.Reply, c.Epoch, c.To, c.Mark}
	if d.Body = step; len(c.Ops) > 0 {
		d.Body = withTxn{step, c.ID.txn(c.Ops)}
	}
	attempt, theRange := c.ID.attempt(c.Attempt), "range "+c.Range
	if c.Range == "" {
		theRange = "the group's first range"
	}
	here := describe.If(c.Range != "", " in "+theRange)
	switch c.Kind {
	case execute:
		d.Type, d.Text = "txn", fmt.Sprintf("%s (%s)", programText(c.Ops), c.ID.text())
		d.Body = c.ID.txn(c.Ops)
	case begin:
		d.Type, d.Text = "begin", fmt.Sprintf("two-phase commit of %s over ranges %v: %s", c.ID.text(), c.Parts, programText(c.Ops))
	case decide:
		d.Type, d.Text = "decide", fmt.Sprintf("to %s %s", outcomeText(c.Commit), attempt)
		d.Text += describe.If(c.Again, " and try again") + describe.If(c.Reply.Abort != "", ": "+c.Reply.Abort) +
			resultsText(c.Reply.Results)
	case forget:
		d.Type, d.Text = "forget", "the finished transactions "+describe.Join(c.IDs, ", ", ID.text)
	case prepare:
		d.Type, d.Text = "prepare", fmt.Sprintf("%s%s: %s", attempt, here, programText(c.Ops))
	case resolve:
		d.Type, d.Text = "resolve", fmt.Sprintf("%s%s: %s", attempt, here, outcomeText(c.Commit))
	case fence:
		d.Type, d.Text = "fence", fmt.Sprintf("%s at epoch %d", theRange, c.Epoch)
	case seal:
		d.Type, d.Text = "seal", fmt.Sprintf("%s, which moves to group %s in epoch %d", theRange, c.To, c.Epoch)
	case adopt:
		d.Type, d.Text = "adopt", fmt.Sprintf("%s in epoch %d: %s", theRange, c.Epoch, rangeText(c.State))
	case receive:
		var p rangePart
		describe.Try(func() { unmarshal(c.State, &p) })
		d.Type, d.Text = "receive", p.text()
	case abandon:
		d.Type, d.Text = "abandon", "the incomplete copy of "+theRange
	case release:
		d.Type, d.Text = "release", fmt.Sprintf("%s, which another group owns in epoch %d", theRange, c.Epoch)
	case split:
		d.Type, d.Text = "split", fmt.Sprintf("%s at key %s, epoch %d", theRange, c.To, c.Epoch)
	case raise:
		d.Type, d.Text, d.Routine = "raise", fmt.Sprintf("the mark for analytics replicas to %d%s", c.Mark, here), true
	}
	return d
}

func (id ID) txn(ops []Op) Txn { return Txn{id.Session, id.Number, ops} }

func (id ID) text() string { return fmt.Sprintf("%s #%d", id.Session, id.Number) }

// attempt returns the name of one attempt to commit the transaction. The first attempt has the transaction's name.
func (id ID) attempt(n uint64) string {
	return id.text() + describe.If(n > 1, fmt.Sprintf(" attempt %d", n))
}

func outcomeText(commit bool) string {
	if commit {
		return "commit"
	}
	return "abort"
}

func programKeys(ops []Op) (keys []string) {
	for _, op := range ops {
		keys = describe.AddKeys(keys, op.Key, describe.If(op.F == Transfer, op.To))
	}
	return keys
}

func programText(ops []Op) string { return cmp.Or(describe.Clauses(ops, Op.text), "no steps") }

func (op Op) text() string {
	switch op.F {
	case Read:
		return "read " + op.Key
	case Append:
		return fmt.Sprintf("append %d to %s", op.Value, op.Key)
	case Write:
		return fmt.Sprintf("write %d to %s", op.Value, op.Key)
	case CAS:
		return fmt.Sprintf("cas %s from %d to %d", op.Key, op.Old, op.Value)
	case Transfer:
		return fmt.Sprintf("transfer %d from %s to %s", op.Value, op.Key, op.To)
	case Find:
		return fmt.Sprintf("find values %d to %d in keys from %s", op.Low, op.High, op.Key) +
			describe.If(op.To != "", " to before "+op.To) +
			describe.If(op.Skip > 0, fmt.Sprint(" offset ", op.Skip)) + describe.If(op.Limit > 0, fmt.Sprint(" limit ", op.Limit))
	}
	return describe.Fields(op)
}

func (r Reply) text() string {
	if r.Abort != "" {
		return "aborted: " + r.Abort
	}
	var epoch uint64
	for _, result := range r.Results {
		epoch = max(epoch, result.Epoch)
	}
	return "committed" + resultsText(r.Results) + describe.If(epoch > 1, fmt.Sprint(", highest epoch ", epoch))
}

// resultsText returns the results that are not empty, with the numbers of their steps. A step that writes has an empty
// result, as a read of an empty key has.
func resultsText(results []Result) string {
	var texts []string
	for i, r := range results {
		if len(r.Rows) > 0 {
			texts = append(texts, fmt.Sprintf("step %d finds %s", i+1, rowsText(r.Rows)))
		} else if len(r.List) > 0 || r.Int != 0 {
			texts = append(texts, fmt.Sprintf("step %d reads %s", i+1, valueText(r.List, r.Int)))
		}
	}
	if texts == nil {
		return ""
	}
	return ", " + describe.Clauses(texts, func(text string) string { return text })
}

func rowsText(rows []Row) string {
	return cmp.Or(describe.Clauses(rows, func(r Row) string { return r.Key + "=" + valueText(r.List, r.Int) }), "no rows")
}

func (s Span) text() string { return s.From + ".." + strings.Trim(strconv.Quote(s.To), `"`) }

// valueText returns the list and the integer of a key.
func valueText(list []int64, n int64) string {
	if n == 0 {
		return describe.List(list)
	}
	return strings.TrimPrefix(fmt.Sprintf("%s %d", describe.List(list), n), "[] ")
}

func (c Change) text() string {
	return c.Key + "=" + describe.If(c.Base > 0 && len(c.List) > 0, "...") + valueText(c.List, c.Int) +
		fmt.Sprint(" at mark ", c.Mark)
}

func (p Place) text() string {
	return fmt.Sprintf("range %s is in group %s (epoch %d)", p.Range, p.Group, p.Epoch)
}

func (p rangePart) text() string {
	if len(p.Data) == 0 {
		return fmt.Sprintf("how much of range %s has the group stored?", p.Range)
	}
	return fmt.Sprintf("part %d%s of range %s for epoch %d: %s",
		p.To.Parts, describe.If(p.To.Phase == copied, " (the last)"), p.Range, p.Epoch, rangeText(p.Data))
}

// rangeText describes the encoded state of a range that is being handed over.
func rangeText(state []byte) string {
	var r savedRange
	if !describe.Try(func() { unmarshal(state, &r) }) {
		return describe.Bytes(state)
	}
	return r.text()
}

func (r savedRange) text() string {
	text := plural.Count(len(r.Cells), "key") + ", " + plural.Count(len(r.Sessions), "client session")
	return text + describe.If(len(r.Prepared) > 0, ", "+plural.Count(len(r.Prepared), "prepared transaction"))
}
