package judging

import (
	"reflect"

	"faultlab/checker/history"
)

// Writes returns a function for the Writes field of a checker. The function puts a write into three categories: all
// writes, the writes from its client's region, and the writes of its request type. The predicate parameter selects the
// requests that a correct system normally applies.
func Writes(is func(request any) bool) func(*history.Op) []string {
	return func(op *history.Op) []string {
		if !is(op.In) {
			return nil
		}
		return []string{"all clients", "clients in " + op.Region, reflect.TypeOf(op.In).Name() + " requests"}
	}
}
