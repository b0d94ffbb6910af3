package queue

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/wire"
)

// fits judges Q18: each reply matches its request.
func (j *judge) fits(h *history.History) history.Result {
	answers, listed := 0, map[string]int{} // by keyspace: the last operation whose reply announced more effects
	for op := range judging.AllOps(h) {
		i := op.Index
		if _, failed := op.Out.(wire.Error); failed || op.Out == nil {
			continue
		}
		if why := misfit(op); why != "" {
			r := refuteOp(op, nil, "%s", why)
			if op.Outcome == history.OK && isInvalid(op.In) {
				r = r.As(anomaly.InvalidAccepted)
			}
			return r
		}
		answers++
		in, _ := op.In.(q.Effects)
		out, told := op.Out.(q.Effected)
		if !told || op.Phase != history.Final {
			continue
		}
		if before, more := listed[in.Home]; more && len(out.Names) == 0 {
			return refute(h, []int{before, i}, "returned no effects of keyspace %s, but the previous page had announced more",
				in.Home)
		}
		if delete(listed, in.Home); out.More {
			listed[in.Home] = i
		}
		if out.More && !deliveredAfter(h, in.Home, out.Names[len(out.Names)-1]) {
			return refute(h, []int{i}, "announced more effects of keyspace %s, but no later name was delivered", in.Home)
		}
	}
	return judging.Enough(history.Passed("all %d replies matched their requests", answers), answers, 50, "requests were answered")
}

// deliveredAfter reports whether a client sent a name to a keyspace's sink that sorts after the given one.
func deliveredAfter(h *history.History, home, last string) bool {
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		in, _ := op.In.(q.Deliver)
		return in.Home == home && slices.ContainsFunc(in.Names, func(name string) bool { return name > last })
	})
}

// misfit describes how a reply contradicts its request, or returns "".
func misfit(op *history.Op) string {
	if !answers(op.In, op.Out) {
		return "got a reply of the unexpected type " + typeName(op.Out)
	}
	if op.Outcome == history.OK && isReuse(op.In) {
		return "reuses the sequence number of an acknowledged record for another value, but was acknowledged"
	}
	if op.Outcome == history.OK && isInvalid(op.In) {
		return "has invalid arguments and should have been rejected, but got the reply " + typeName(op.Out)
	}
	switch out := op.Out.(type) {
	case q.SendOK:
		return misplaced(keyspaceOf(op.In), out.Shard)
	case q.Assigned:
		if _, left := op.In.(q.Leave); left && len(out.Shards) > 0 {
			return "assigned shards to the consumer that left"
		}
		return misplaced(keyspaceOf(op.In), shardsOf(out.Shards)...)
	case q.Records:
		return misread(op.In, out)
	case q.Gone:
		if shard, after, _ := reading(op.In); out.Shard != shard || max(out.First, 1)-1 <= after {
			return fmt.Sprintf("reports offset %d of shard %s as dropped, but also that shard %s starts at offset %d", after+1, shard, out.Shard, out.First)
		}
	case q.Committed:
		if in := op.In.(q.Commit); out.Seq < in.Seq {
			return fmt.Sprintf("was for offset %d, but returned committed offset %d", in.Seq, out.Seq)
		}
	case q.Described:
		return misdescribed(op, out)
	case q.Delivered:
		if n := len(op.In.(q.Deliver).Names); out.Fresh < 0 || out.Fresh > n {
			return fmt.Sprintf("got a reply that counts %d of %s as first deliveries", out.Fresh, plural.Count(n, "record"))
		}
	case q.Effected:
		return mislisted(op.In.(q.Effects), out)
	case q.Reported:
		return misreported(op.In.(q.Report).Home, out)
	}
	return ""
}

// misplaced names a shard that is listed twice or belongs to another keyspace, or returns "".
func misplaced(home string, shards ...q.Shard) string {
	listed := make(map[q.Shard]bool, len(shards))
	for _, s := range shards {
		if homeOf(s) != home {
			return fmt.Sprintf("returned shard %s, which is not in keyspace %s", s, home)
		}
		if listed[s] {
			return fmt.Sprintf("returned shard %s twice", s)
		}
		listed[s] = true
	}
	return ""
}

func misdescribed(op *history.Op, out q.Described) string {
	all := make([]q.Shard, 0, len(out.Shards))
	rising := slices.IsSortedFunc(out.Shards, func(a, b q.State) int { return cmp.Compare(a.Shard.Epoch, b.Shard.Epoch) })
	for i, s := range out.Shards {
		all = append(all, s.Shard)
		later, parent := out.Shards[i+1:], -1
		// If epochs rise along the list, a parent with a lower epoch cannot follow its child.
		if !rising || slices.ContainsFunc(s.Parents, func(p q.Shard) bool { return p.Epoch >= s.Shard.Epoch }) {
			parent = slices.IndexFunc(later, func(p q.State) bool { return slices.Contains(s.Parents, p.Shard) })
		}
		switch {
		case parent >= 0:
			return fmt.Sprintf("listed shard %s before its parent shard %s", s.Shard, later[parent].Shard)
		case out.Region == out.Served && !s.Sealed && generationOf(s.Shard) != out.Generation:
			return fmt.Sprintf("shows shard %s as open in generation %d, but the shard belongs to another generation", s.Shard, out.Generation)
		case s.First > s.End+1:
			return fmt.Sprintf("shows that shard %s starts at offset %d and ends at offset %d", s.Shard, s.First, s.End)
		case slices.ContainsFunc(s.Cursors, func(c q.Reading) bool { return c.Seq > s.End }):
			return fmt.Sprintf("shows a committed offset beyond %d, the end of shard %s", s.End, s.Shard)
		}
	}
	if out.Region != op.Region {
		return fmt.Sprintf("went to region %s, but describes region %s", op.Region, out.Region)
	}
	return misplaced(op.In.(q.Describe).Home, all...)
}

func mislisted(in q.Effects, out q.Effected) string {
	switch n := len(out.Names); {
	case n != len(out.Counts):
		return fmt.Sprintf("returned %s and %s", plural.Count(n, "name"), plural.Count(len(out.Counts), "count"))
	case out.More && n == 0:
		return "returned an empty page and announced more"
	case in.Max > 0 && n > in.Max:
		return fmt.Sprintf("returned %d names; its limit was %d", n, in.Max)
	case !slices.IsSorted(out.Names) || n > 0 && out.Names[0] <= in.After:
		return fmt.Sprintf("returned names that are unsorted or do not follow %q", in.After)
	}
	return ""
}

func misreported(home string, out q.Reported) string {
	for _, t := range out.Tail {
		if why := misplaced(home, t.Shard); why != "" {
			return why
		}
		if at := slices.IndexFunc(t.Resent, func(k int) bool { return k < 0 || k >= len(t.Records) }); at >= 0 {
			return fmt.Sprintf("marks index %d as resent in a tail of %s", t.Resent[at], plural.Count(len(t.Records), "record"))
		}
	}
	return ""
}

// reading returns the parameters of a poll or read: it requests at most limit records after the offset after.
func reading(in any) (shard q.Shard, after uint64, limit int) {
	switch in := in.(type) {
	case q.Poll:
		return in.Shard, in.After, in.Max
	case q.Read:
		return in.Shard, in.After, in.Max
	}
	return shard, 0, 0
}

func misread(in any, out q.Records) string {
	shard, after, limit := reading(in)
	_, poll := in.(q.Poll)
	switch {
	case out.Shard != shard:
		return fmt.Sprintf("was for shard %s, but returned shard %s", shard, out.Shard)
	case limit > 0 && len(out.Records) > limit:
		return fmt.Sprintf("returned %d records; its limit was %d", len(out.Records), limit)
	case len(out.Records) == 0 && out.End > after:
		return fmt.Sprintf("returned no record after offset %d, although shard %s ends at %d", after, shard, out.End)
	case poll && out.Copy:
		return fmt.Sprintf("was served by a mirror of shard %s instead of the shard itself", shard)
	}
	return ""
}

func shardsOf(list []q.Cursor) (shards []q.Shard) {
	for _, c := range list {
		shards = append(shards, c.Shard)
	}
	return shards
}

// answers reports whether a reply has a valid type for the request.
func answers(in, out any) bool {
	switch out.(type) {
	case q.Refused, q.NotNow:
		return true
	case q.NotYet:
		switch in.(type) {
		case q.Send, q.Join, q.Leave, q.Poll, q.Commit, q.Read, q.Deliver, q.Effects:
			return false
		}
		return true
	}
	ok := false
	switch in.(type) {
	case q.Send:
		_, ok = out.(q.SendOK)
	case q.Join, q.Leave:
		_, ok = out.(q.Assigned)
	case q.Poll, q.Read:
		if _, ok = out.(q.Records); !ok {
			_, ok = out.(q.Gone)
		}
	case q.Commit:
		_, ok = out.(q.Committed)
	case q.Describe:
		_, ok = out.(q.Described)
	case q.Deliver:
		_, ok = out.(q.Delivered)
	case q.Effects:
		_, ok = out.(q.Effected)
	case q.Report:
		_, ok = out.(q.Reported)
	case q.Reconcile:
		_, ok = out.(q.Reconciled)
	default:
		_, ok = out.(q.Done)
	}
	return ok
}
