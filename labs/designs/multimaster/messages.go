package multimaster

import (
	"fmt"
	"slices"

	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/wire"
)

const protocolIntro = "## The cluster\n\n" +
	"The nodes are `a1` to `c3`. The first letter of a name gives the node's region: A, B or C. Any node accepts any transaction.\n" +
	"A key holds a list and an integer, which are empty and 0 at first. A key starts with the name of its initial range, as in\n" +
	"`A1/k3`. The ranges A1, A2, B1, B2, C1 and C2 belong to consensus groups of the same name in their region. The range W1\n" +
	"belongs to the group S1. The groups S1 to S3 have one voter in each region.\n\n" +
	"The requests from `lead` on come from an operator in the recovery phase, and under `--nemesis ops` or `membership`."

// protocol declares the requests that external nodes get.
func protocol() []labs.Endpoint {
	txn := func(number uint64, ops ...mm.Op) mm.Txn { return mm.Txn{Session: "c1", Number: number, Ops: ops} }
	operation := func(about string, request any) labs.Endpoint {
		e := standard.Operation(about, request)
		e.Errors = []labs.ErrorReply{{Code: wire.NotSupported, When: "The node does not implement the request. The operator sends no further requests."}}
		return e
	}
	first := standard.Endpoint("Runs steps in order as one transaction, all or none.\n\n"+
		"`r` reads a key's list and integer, `append` adds a value to the list, and `w` sets the integer. A step sees the effects of\n"+
		"the earlier steps. The session and the number identify the transaction: a retry gets the original reply, and the\n"+
		"transaction is applied at most once.",
		txn(1, mm.Op{F: mm.Append, Key: "A1/k3", Value: 7}, mm.Op{F: mm.Write, Key: "B2/r1", Value: 5}, mm.Op{F: mm.Read, Key: "A1/k3"}),
		mm.TxnOK{Results: []mm.Result{{}, {}, {List: []int64{7}}}})
	first.Check = checkTxn
	first.Errors = []labs.ErrorReply{{Code: wire.Unavailable, When: "The node cannot serve the transaction now, and has not passed it on."}}
	spans := []mm.Span{{From: "A1/k", To: "A1/l"}}
	scan := standard.Endpoint("Reads the first keys of each span from one consistent snapshot, which may be stale.",
		mm.Scan{Spans: spans, Limit: 16, After: 40}, mm.Scanned{Watermark: 41, Pages: [][]mm.Row{{{Key: "A1/k3", List: []int64{7}}}}})
	scan.Check = checkScan
	return []labs.Endpoint{
		first,
		{
			About: "A transaction aborts if the condition of a `cas` or `transfer` step fails.\n\n" +
				"`cas` sets the integer to `value` if it equals `old`. `transfer` moves `value` from the integer at `key` to the integer at `to`.\n" +
				"An aborted transaction has no effect, and neither has any retry of it. The field `cause` says why it aborted:\n\n" +
				"- `cas`: the integer at `key` differs from `old`.\n" +
				"- `insufficient_funds`: a transfer would take the integer at `key` below 0.\n" +
				"- `negative_amount`: a transfer has a negative value.\n" +
				"- `find_spans_ranges`: the transaction has a `find` step, and touches more than one range.\n" +
				"- `stale_session`: the session has already used a higher number.\n" +
				"- `reused_number`: the session has used this number for other steps.\n" +
				"- `overflow`: a transfer would take the integer at `to` above 2^63 - 1.\n" +
				"- `limit`: a list or the results would be too large, a node is over its quota, or the number is 0.\n" +
				"- `timeout`: a commit across ranges took too long.\n" +
				"- `conflict`: another transaction, a move or a split was in the way, or anything else.\n\n" +
				"The first four count as answers for availability, unless the history contradicts them. If `cause` is absent, an abort\n" +
				"counts as an answer if the history shows that a `cas` or `transfer` step may have failed.",
			Request: txn(2, mm.Op{F: mm.CAS, Key: "B2/r1", Value: 6, Old: 5}, mm.Op{F: mm.Transfer, Key: "A1/a", To: "C1/b", Value: 9}),
			Replies: []any{mm.TxnAborted{Reason: "A1/a would fall below 0", Cause: mm.CauseFunds, Key: "A1/a"}},
		}, {
			About: "A `find` step searches a span of keys by their integers.\n\n" +
				"It returns the keys whose integer is from `low` to `high` and not 0, sorted by integer and then by key. Keys compare by\n" +
				"their bytes. All keys of a transaction with such a step start with the name of one range.",
			Request: txn(3, mm.Op{F: mm.Write, Key: "A1/u1.2", Value: -5}, mm.Op{F: mm.Find, Key: "A1/u1.1", To: "A1/u1.7", Low: -9, High: 4, Limit: 2}),
			Replies: []any{mm.TxnOK{Results: []mm.Result{{}, {Rows: []mm.Row{{Key: "A1/u1.2", Int: -5}, {Key: "A1/u1.4", Int: 3}}}}}},
		},
		scan,
		standard.Endpoint("Counts and sums the keys of some spans in one consistent snapshot, which may be stale.",
			mm.Aggregate{Spans: spans, After: 40}, mm.Aggregated{Watermark: 41, Count: 2, Sum: 200}),
		standard.Endpoint("Raises the epoch of a range. No transaction that starts after the reply runs in an older epoch.",
			mm.Fence{Range: "A1"}, mm.Fenced{Range: "A1", Epoch: 3}),
		operation("Transfers the leadership of a group.", mm.Lead{Group: "A1", Node: "a2"}),
		operation("Moves a range to another group.", mm.MoveRange{Range: "A1", To: "A2"}),
		operation("Splits a range, so that a range starts at a key.", mm.Split{At: "A1/k5"}),
		operation("Makes the node take a snapshot of a group and truncate its log.", mm.Compact{Group: "A1"}),
		operation("Changes the members of a group.", mm.Members{Group: "A1", In: []nodes.ID{"a4"}, Out: []nodes.ID{"a1"}, After: 1}),
		operation("Damages this node on purpose: flips one bit in its memory, so that the other replicas can detect "+
			"and repair the difference.", mm.Flip{Key: "A1/m1"}),
	}
}

// checkTxn rejects results that cannot be paired with steps, and an abort that does not name its step.
func checkTxn(request, reply any) error {
	ops := request.(mm.Txn).Ops
	switch out := reply.(type) {
	case mm.TxnOK:
		if len(out.Results) != len(ops) && slices.ContainsFunc(ops, func(s mm.Op) bool { return s.F == mm.Read || s.F == mm.Find }) {
			return fmt.Errorf(`the field "results" of txn_ok must have one element for each step: %d, not %d`, len(ops), len(out.Results))
		}
	case mm.TxnAborted:
		f, needsKey := map[mm.Cause]mm.F{mm.CauseCAS: mm.CAS, mm.CauseFunds: mm.Transfer}[out.Cause]
		if needsKey && !hasStep(ops, f, out.Key) {
			return fmt.Errorf(`the field "key" of txn_aborted must be the key of a %s step, because the cause is %s`, f, out.Cause)
		}
	}
	return nil
}

func checkScan(request, reply any) error {
	if out, ok := reply.(mm.Scanned); ok && len(out.Pages) != len(request.(mm.Scan).Spans) {
		return fmt.Errorf(`the field "pages" of scanned must have one element for each span: %d, not %d`, len(request.(mm.Scan).Spans), len(out.Pages))
	}
	return nil
}
