package judging

import (
	"reflect"

	"faultlab/checker/history"
)

// Writes returns the kinds of write that an operation belongs to, for the Writes field of a checker: all writes, those from
// its client's region, and those of its request type. is selects the requests that a correct system normally applies.
func Writes(is func(request any) bool) func(*history.Op) []string {
	return func(op *history.Op) []string {
		if !is(op.In) {
			return nil
		}
		return []string{"all clients", "clients in " + op.Region, reflect.TypeOf(op.In).Name() + " requests"}
	}
}
