package workload

import (
	"fmt"
	"strings"
	"unicode"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/wire"
)

// errorHidesLoss returns a reason if the client reports a key without a value as an error, and a read had that same error
// after an acknowledged write of its key. No checker takes an error for a lost write, and a later write can hide the loss.
func errorHidesLoss(h *history.History) string {
	absent := map[string]bool{}        // the errors of keys that no client had written, before the first fault
	tried := map[int64]bool{}          // by key: a write has started
	written := map[int64]*history.Op{} // by key: the first acknowledged write
	serving := map[string]bool{}       // by node: it acknowledges a write in the warm-up, so it is no mere follower
	for i := range h.Ops {
		if _, writes := writtenKey(&h.Ops[i]); writes && served(&h.Ops[i]) && h.Ops[i].Phase == history.WarmUp {
			serving[h.Ops[i].Node] = true
		}
	}
	why := ""
	for i := range h.Ops {
		op := &h.Ops[i]
		if key, writes := writtenKey(op); writes {
			tried[key] = true
			if served(op) && written[key] == nil {
				written[key] = op
			}
			continue
		}
		in, reads := op.In.(read)
		if out, is := op.Out.(found); reads && is && out.Value == nil {
			return "" // the client does return null
		}
		failure, failed := op.Out.(wire.Error)
		if !reads || !failed || in.Key == 0 {
			continue
		}
		text := strings.Join(strings.FieldsFunc(failure.Text, unicode.IsDigit), "")
		switch write := written[in.Key]; {
		case !tried[in.Key] && op.Phase == history.WarmUp && serving[op.Node]:
			absent[text] = true
		case write != nil && write.Before(op) && absent[text] && why == "":
			why = fmt.Sprintf("key %d may have been lost: after its write (#%d), a read (#%d) at %s had the same error as for a "+
				"key without a value; make read return null for such a key", in.Key, write.Index, op.Index, judging.Seconds(op.Return))
		}
	}
	return why
}
