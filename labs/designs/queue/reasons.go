package queue

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// cite names an operation in a reason: "client c3's poll request at 12.345 s".
func cite(op *history.Op) string {
	return fmt.Sprintf("client %s's %s request at %s", op.Client, typeName(op.In), judging.Seconds(op.Call))
}

// withClients returns r with the client of each cited send in its reason. A shared checker names the producer instead,
// because facts.merged treats each producer as a client.
func withClients(h *history.History, r history.Result) history.Result {
	for _, i := range r.Ops {
		if send, ok := h.Ops[i].In.(q.Send); ok {
			lead := fmt.Sprintf("operation %d (client ", i)
			r.Reason = strings.ReplaceAll(r.Reason, lead+send.Producer+",", lead+h.Ops[i].Client+",")
		}
	}
	return r
}

// citing adds operations to those that show a failure, without changing its reason. It ignores -1.
func citing(r history.Result, ops ...int) history.Result {
	all := slices.DeleteFunc(slices.Concat(r.Ops, ops), func(i int) bool { return i < 0 })
	slices.Sort(all)
	r.Ops = slices.Compact(all)
	return r
}

// firstSend returns the first operation that sent a record, or nil.
func (f *facts) firstSend(v *value) *history.Op {
	if n := f.of(v); n != nil {
		return &f.h.Ops[n.op]
	}
	return nil
}

// afterFailover adds to a violation the last request for the failover that ended a shard's generation. There is no such
// request if a fault started the failover.
func (f *facts) afterFailover(r history.Result, s q.Shard) history.Result {
	for _, p := range f.promotions[homeOf(s)] {
		if p.Generation > generationOf(s) {
			return judging.Against(f.h, r, judging.Last(f.h, p.at, func(op *history.Op) bool {
				in, _ := promotionIn(op)
				return in.Home == p.Home && in.To == p.Region && p.earliest < f.expiry(op.Return)
			}))
		}
	}
	return r
}

// withLastListing adds a record that the final reports lack to a violation, with the last report that listed it.
func (f *facts) withLastListing(r history.Result, home string, n id) history.Result {
	r.Keys = append(r.Keys, name(n.producer, n.number))
	i := f.lastListing(home, n)
	if i < 0 {
		return r
	}
	r.Reason += ", although " + cite(&f.h.Ops[i]) + " listed it"
	return judging.Against(f.h, r, &f.h.Ops[i])
}

// withLookalike adds a send to the violation that a poll returned a record which no client sent. That send has the
// record's key, number and value, but another producer.
func (f *facts) withLookalike(r history.Result, poll *history.Op) history.Result {
	out, _ := records(poll)
	at := slices.IndexFunc(out.Records, func(x q.Record) bool { return f.names[id{x.Producer, x.Number}] == nil })
	if at < 0 {
		return r
	}
	phantom := out.Records[at]
	r.Keys = append([]string{name(phantom.Producer, phantom.Number)}, r.Keys...)
	for i := range f.h.Ops {
		in, _ := f.h.Ops[i].In.(q.Send)
		if k := phantom.Number - in.Number; k < uint64(len(in.Values)) && in.Key == phantom.Key && in.Values[k] == phantom.Value {
			sent := name(in.Producer, phantom.Number)
			r.Reason += fmt.Sprintf("; %s has the same key, number and value in record %s", cite(&f.h.Ops[i]), sent)
			r.Keys = append(r.Keys, sent)
			return judging.Against(f.h, r, &f.h.Ops[i])
		}
	}
	return r
}

// lastCommit returns a group's last commit in a shard by the given time, or nil.
func lastCommit(h *history.History, group string, s q.Shard, by time.Duration) *history.Op {
	return judging.Last(h, by, func(op *history.Op) bool {
		in, is := op.In.(q.Commit)
		return is && in.Group == group && in.Shard == s
	})
}

// firstShowing returns the first operation whose reply gave the offset of the named record, or -1.
func (f *facts) firstShowing(n id) int {
	for i := range f.h.Ops {
		has := func(v *value) bool { return n == id{v.Producer, v.Number} }
		if f.h.Ops[i].Outcome == history.OK && slices.ContainsFunc(f.values[i], has) {
			return i
		}
	}
	return -1
}

// ackOf returns the first send that was acknowledged at an offset, or -1.
func (f *facts) ackOf(at place) int {
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(q.SendOK)
		if ok && out.Shard == at.shard && out.Seq <= at.seq && at.seq-out.Seq < uint64(len(f.values[i])) {
			return i
		}
	}
	return -1
}

// finalReport returns the last report of the region that served a shard, which has to list the shard's tail, or -1.
func (f *facts) finalReport(s q.Shard) int {
	home := homeOf(s)
	region := home
	for _, p := range f.promotions[home] {
		if p.Generation == generationOf(s) {
			region = p.Region
		}
	}
	if last, _ := f.final(home, region); last != nil {
		return last.op
	}
	return -1
}

// typeName returns the type of a request or reply as the protocol spells it: "send_ok".
func typeName(body any) string {
	_, name, _ := strings.Cut(fmt.Sprintf("%T", body), ".")
	var b strings.Builder
	for i, r := range name {
		if i > 0 && r <= 'Z' && name[i-1] > 'Z' {
			b.WriteByte('_')
		}
		b.WriteRune(r)
	}
	return strings.ToLower(b.String())
}

// refuteOp is like refute for an operation from [judging.AllOps]. others are further operations that show the failure.
func refuteOp(op *history.Op, others []int, format string, args ...any) history.Result {
	ops := slices.Compact(slices.Sorted(slices.Values(append(others, judging.Cite(op)...))))
	return history.Refuted(ops, "%s "+format, append([]any{cite(op)}, args...)...)
}

// refute returns a failure whose reason starts with the last of the operations that show it. It prints durations in seconds.
func refute(h *history.History, ops []int, format string, args ...any) history.Result {
	for i, a := range args {
		if d, is := a.(time.Duration); is {
			args[i] = judging.Seconds(d)
		}
	}
	if len(ops) > 0 {
		format, args = "%s "+format, append([]any{cite(&h.Ops[ops[len(ops)-1]])}, args...)
	}
	return history.Refuted(slices.Compact(slices.Sorted(slices.Values(ops))), format, args...)
}
