package queue

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
	"faultlab/nodes/wire"
)

// fits judges Q18: each answer is one to its question.
func (j *judge) fits(h *history.History) history.Result {
	answers, listed := 0, map[string]int{} // by keyspace: the last operation that was told of more effects
	for i := range h.Ops {
		op := &h.Ops[i]
		if _, failed := op.Out.(wire.Error); failed || op.Out == nil {
			continue
		}
		if why := j.misfit(op); why != "" {
			return history.Refuted([]int{i}, "operation %d asked for %s, and %s", i, nodeWords(op.In), why)
		}
		answers++
		in, _ := op.In.(q.Effects)
		out, told := op.Out.(q.Effected)
		if !told || op.Phase != history.Final {
			continue
		}
		if before, more := listed[in.Home]; more && len(out.Names) == 0 {
			return history.Refuted([]int{before, i}, "operation %d was told that keyspace %s has more effects, and operation %d that there are none after those", before, in.Home, i)
		}
		if delete(listed, in.Home); out.More {
			listed[in.Home] = i
		}
	}
	return judging.Enough(history.Passed("all of %d answers were to what had been asked", answers), answers, 50, "requests were answered")
}

// nodeWords is what a request is called in messages.
func nodeWords(body any) string {
	_, name, _ := strings.Cut(fmt.Sprintf("%T", body), ".")
	return name
}

// misfit says what is wrong with an answer, by its question alone; "" if nothing is.
func (j *judge) misfit(op *history.Op) string {
	if !answers(op.In, op.Out) {
		return fmt.Sprintf("was answered with %s", nodeWords(op.Out))
	}
	if op.Outcome == history.OK && senseless(op.In) {
		return fmt.Sprintf("that cannot be, but was answered with %s", nodeWords(op.Out))
	}
	foreign := func(home string, shards ...q.Shard) string {
		for i, s := range shards {
			if homeOf(s) != home {
				return fmt.Sprintf("was told of %s, which is not part of keyspace %s", s, home)
			}
			if slices.Contains(shards[:i], s) {
				return fmt.Sprintf("was told of %s twice", s)
			}
		}
		return ""
	}
	switch out := op.Out.(type) {
	case q.SendOK:
		return foreign(op.In.(q.Send).Home, out.Shard)
	case q.Assigned:
		home := ""
		switch in := op.In.(type) {
		case q.Join:
			home = in.Home
		case q.Leave:
			if home = in.Home; len(out.Shards) > 0 {
				return "was assigned shards, though it left"
			}
		}
		return foreign(home, shardsOf(out.Shards)...)
	case q.Records:
		return misread(op.In, out)
	case q.Gone:
		if shard, after, _ := reading(op.In); out.Shard != shard || out.First <= after+1 {
			return fmt.Sprintf("was told that place %d of %s is gone, and that %s begins at %d", after+1, shard, out.Shard, out.First)
		}
	case q.Committed:
		if in := op.In.(q.Commit); out.Seq < in.Seq {
			return fmt.Sprintf("was told that place %d is committed, where it had asked for %d", out.Seq, in.Seq)
		}
	case q.Described:
		var all []q.Shard
		for _, s := range out.Shards {
			all = append(all, s.Shard)
			if at := slices.IndexFunc(out.Shards[len(all):], func(p q.State) bool { return slices.Contains(s.Parents, p.Shard) }); at >= 0 {
				return fmt.Sprintf("was told of %s before its parent %s", s.Shard, out.Shards[len(all)+at].Shard)
			}
			if out.Region == out.Served && !s.Sealed && generationOf(s.Shard) != out.Generation {
				return fmt.Sprintf("was told by region %s, which serves it under generation %d, that %s is open, which is of another one", out.Region, out.Generation, s.Shard)
			}
			if s.First > s.End+1 || slices.ContainsFunc(s.Cursors, func(c q.Reading) bool { return c.Seq > s.End }) {
				return fmt.Sprintf("was told that %s, which ends at place %d, begins at %d, or was read further", s.Shard, s.End, s.First)
			}
		}
		if out.Region != op.Region {
			return "was answered by region " + out.Region
		}
		return foreign(op.In.(q.Describe).Home, all...)
	case q.Delivered:
		if n := len(op.In.(q.Deliver).Names); out.Fresh < 0 || out.Fresh > n {
			return fmt.Sprintf("was told that %d of %d names are new", out.Fresh, n)
		}
	case q.Effected:
		in := op.In.(q.Effects)
		switch {
		case len(out.Names) != len(out.Counts):
			return fmt.Sprintf("was told of %d names and %d counts", len(out.Names), len(out.Counts))
		case out.More && len(out.Names) == 0:
			return "was told of no names, and that there are more"
		case in.Max > 0 && len(out.Names) > in.Max:
			return fmt.Sprintf("was told of %d names, where it had asked for %d", len(out.Names), in.Max)
		case !slices.IsSorted(out.Names) || len(out.Names) > 0 && out.Names[0] <= in.After:
			return fmt.Sprintf("was told of names out of their order, or not after %q", in.After)
		}
	case q.Reported:
		for _, t := range out.Tail {
			if why := foreign(op.In.(q.Report).Home, t.Shard); why != "" {
				return why
			}
			if slices.ContainsFunc(t.Resent, func(k int) bool { return k < 0 || k >= len(t.Records) }) {
				return fmt.Sprintf("was told that records %v of %d were sent again", t.Resent, len(t.Records))
			}
		}
	}
	return ""
}

// reading is what a poll or read asks for: from the place after after on, limit records at the most.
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
		return fmt.Sprintf("was shown %s, where it had asked for %s", out.Shard, shard)
	case limit > 0 && len(out.Records) > limit:
		return fmt.Sprintf("was shown %d records, where it had asked for %d", len(out.Records), limit)
	case len(out.Records) == 0 && out.End > after:
		return fmt.Sprintf("was shown nothing after place %d, where %s goes on to %d", after, shard, out.End)
	case poll && out.Copy:
		return fmt.Sprintf("was shown a copy of %s on behalf of a group", shard)
	}
	return ""
}

func shardsOf(list []q.Cursor) (shards []q.Shard) {
	for _, c := range list {
		shards = append(shards, c.Shard)
	}
	return shards
}

// answers says whether a reply is of a type that answers the request.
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
