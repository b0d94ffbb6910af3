package linear

import (
	"fmt"

	"faultlab/checker/history"
)

// rejectedSource returns a clause for a counterexample in which a read returned a value that only a rejected write had.
// The checks ignore rejected writes, so their reasons alone say that no client wrote the value. It returns "" for other
// counterexamples.
func rejectedSource(example, ops []Op) string {
	if len(example) != 1 {
		return ""
	}
	read := &example[0]
	in, isRead := read.In.(Read)
	value, hasValue := read.Out.(string)
	if !isRead || !hasValue {
		return ""
	}
	want := Write{Key: in.Key, Value: value}
	var last *Op
	for i := range ops {
		o := &ops[i]
		write, ok := o.In.(Write)
		if cas, isCAS := o.In.(CAS); isCAS {
			write, ok = Write{Key: cas.Key, Value: cas.New}, true
		}
		switch {
		case !ok || write != want || o.called() > read.over():
		case o.Outcome != history.Failed && o.Out != false:
			return ""
		case last == nil || o.Call > last.Call:
			last = o
		}
	}
	if last == nil {
		return ""
	}
	return fmt.Sprintf("; %s (%s) was rejected, but may have taken effect", saySimple(last.In, nil), who(last))
}
