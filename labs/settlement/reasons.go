package settlement

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
)

// byClient returns a violation that op shows. The reason starts with the time of the reply and the client, which is the
// subject of format.
func byClient(op *history.Op, format string, args ...any) history.Result {
	return history.Refuted([]int{op.Index}, "at %s, %s %s", judging.Seconds(op.Return), op.Client, fmt.Sprintf(format, args...))
}

// byNode returns a violation that e shows. The reason starts with the time and the node, which is the subject of format.
func byNode(e *history.Event, format string, args ...any) history.Result {
	return history.Refuted(nil, "at %s, %s %s", judging.Seconds(e.At), e.Node, fmt.Sprintf(format, args...))
}

// citing adds another operation to those that a violation points at.
func citing(r history.Result, op *history.Op) history.Result {
	r.Ops = append(r.Ops, op.Index)
	slices.Sort(r.Ops)
	r.Ops = slices.Compact(r.Ops)
	return r
}

// breach returns a violation of the ledger's rules. The reason names the client that requested the entry's payment, or
// else the client that read the entry.
func (f *facts) breach(b *ledger.Breach) history.Result {
	r := history.Refuted(nil, "%s", b.String())
	at, shown := f.entries[b.Shard][b.Index]
	if !shown {
		return r
	}
	read := &f.h.Ops[at.op]
	source := fmt.Sprintf("%s read the entry from %s at %s", read.Client, read.Node, judging.Seconds(read.Return))
	if e := f.entry(b.Shard, b.Index); e != nil {
		if request := f.request(f.book.Payments[e.Payment]); request != nil {
			_, key := named(request.In)
			source = fmt.Sprintf("%s first sent key %q at %s", request.Client, key, judging.Seconds(request.Call))
			r = citing(r, request)
		}
	}
	r.Reason += "; " + source
	return citing(r, read)
}

// byEntry returns a violation that an entry of a log shows.
func (f *facts) byEntry(e *ledger.Entry, format string, args ...any) history.Result {
	return f.breach(&ledger.Breach{Shard: e.Shard, Index: e.Index, What: fmt.Sprintf(format, args...)})
}

// typeName returns the name of a message's type, as in "GetBalance".
func typeName(message any) string {
	name := fmt.Sprintf("%T", message)
	return name[strings.LastIndexByte(name, '.')+1:]
}

// ledgerSeconds formats a difference of ledger times.
func ledgerSeconds(nanoseconds int64) string { return judging.Seconds(time.Duration(nanoseconds)) }

// unreadLogs is the reason for an unknown verdict on a guarantee that needs the end of every log.
const unreadLogs = "the auditors did not read all logs to their ends"
