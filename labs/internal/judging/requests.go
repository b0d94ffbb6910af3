package judging

import (
	"reflect"
	"strings"

	"faultlab/checker/history"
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
