package judging

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes/wire"
)

// RequestOf describes an operation for a verdict's reason, by its request type, client and time:
// the "bill" request of client c8 at 1.228 s.
func RequestOf(op *history.Op) history.Phrase {
	kind := strings.ToLower(reflect.TypeOf(op.In).Name())
	return history.Phrasef("the %q request of client %s at %s", kind, op.Client, Seconds(op.Call))
}

// WrongReply returns the failure for one operation. The formatted text is a verb phrase that follows [RequestOf].
func WrongReply(op *history.Op, format string, args ...any) history.Result {
	return history.Refuted([]int{op.Index}, "%s %s", RequestOf(op), history.Phrasef(format, args...))
}

// RequestType returns the name of the type of an operation's request, such as "get_head".
func RequestType(op *history.Op) string { return wire.Snake(reflect.TypeOf(op.In).Name()) }

// UnservedTypes returns the requests from the given time on, for each type of which none succeeded. The types are in the
// order of their first requests. A request that a fault of its client changed counts only if it succeeded.
func UnservedTypes(h *history.History, from time.Duration) [][]*history.Op {
	served, unserved := map[reflect.Type]bool{}, map[reflect.Type][]*history.Op{}
	for i := range h.Ops {
		op := &h.Ops[i]
		switch t := reflect.TypeOf(op.In); {
		case t == nil || op.Call < from || served[t]:
		case op.Outcome == history.OK:
			served[t] = true
			delete(unserved, t)
		case op.ClientFault == "":
			unserved[t] = append(unserved[t], op)
		}
	}
	return slices.SortedFunc(maps.Values(unserved), func(a, b []*history.Op) int { return a[0].Index - b[0].Index })
}
