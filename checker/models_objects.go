package checker

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/linear"
)

// This file has the functions that translate operations (see [turn]) for all linearizability models except registers.

func queue(o *objects, c call) (in, out any, err error) {
	switch c.f {
	case "enqueue":
		return linear.Enqueue{Key: c.key, Value: shown(c.asked)}, nil, stored(c)
	case "dequeue":
		return linear.Dequeue{Key: c.key}, o.taken(c), nil
	}
	return nil, nil, errUnknownOperation
}

func stack(o *objects, c call) (in, out any, err error) {
	switch c.f {
	case "push":
		return linear.Push{Key: c.key, Value: shown(c.asked)}, nil, stored(c)
	case "pop":
		return linear.Pop{Key: c.key}, o.taken(c), nil
	}
	return nil, nil, errUnknownOperation
}

// stored validates an operation that adds an element to a collection or removes a given element.
func stored(c call) error {
	if _, err := operand(c); err != nil {
		return err
	}
	return acknowledged(c)
}

// taken returns the output of a dequeue or a pop.
func (o *objects) taken(c call) any {
	if c.answered.Kind != history.Nil {
		return shown(c.answered)
	}
	if c.Outcome == history.OK {
		o.notes.note(c.at, "a "+c.f+" of null found no element")
	}
	return linear.Empty{}
}

func set(o *objects, c call) (in, out any, err error) {
	switch c.f {
	case "add", "broadcast":
		return linear.Add{Key: c.key, Value: shown(c.asked)}, nil, stored(c)
	case "remove":
		return linear.Remove{Key: c.key, Value: shown(c.asked)}, nil, stored(c)
	case "contains":
		is, known := c.answered.Bool()
		if c.Outcome == history.OK && (!known || invocation(c.Op).Uninvoked) {
			return nil, nil, c.wrong("contains with an element in its invocation, and true or false in its completion")
		}
		return linear.Contains{Key: c.key, Value: shown(c.asked)}, is, nil
	case "read":
		out, err := o.elements(c)
		if all, _ := out.([]string); len(slices.Compact(slices.Sorted(slices.Values(all)))) < len(all) {
			o.notes.note(c.at, "an element that a read lists twice is in the set once")
		}
		return linear.Members{Key: c.key}, out, err
	}
	return nil, nil, errUnknownOperation
}

// elements returns the output of a read of a whole collection. Null is the empty collection, because Go and Clojure
// clients write an empty collection that way.
func (o *objects) elements(c call) (any, error) {
	switch {
	case c.Outcome != history.OK:
		return nil, nil
	case c.answered.Kind == history.List:
		return texts(c.answered), nil
	case c.answered.Kind != history.Nil:
		return nil, errUnknownOperation
	case o.q.skipsNulls():
		o.notes.note(c.at, assumeUnobserved)
		return unrecorded{}, nil
	}
	o.notes.note(c.at, "a read of null returned an empty collection; see --null-read")
	return []string{}, nil
}

const assumeUnobserved = "a read of null observed nothing and is not checked; see --null-read"

func texts(v history.Value) []string {
	elements := v.List()
	list := make([]string, len(elements))
	for i, e := range elements {
		list[i] = shown(e)
	}
	return list
}

// succeeded returns the output of a conditional operation: false if its ok completion has the value false.
func (o *objects) succeeded(c call, otherwise string) bool {
	if done, is := c.answered.Bool(); is && !done {
		o.notes.note(c.at, "an ok "+c.f+" with the value false had no effect, because "+otherwise)
		return false
	}
	return true
}

func mutex(o *objects, c call) (in, out any, err error) { return o.locking(c, "") }

func ownedMutex(o *objects, c call) (in, out any, err error) {
	if c.Client == "" {
		return nil, nil, c.wrong("a client for each operation, since only the owner may release the lock")
	}
	return o.locking(c, c.Client)
}

func (o *objects) locking(c call, owner string) (in, out any, err error) {
	switch c.f {
	case "acquire":
		in, out = linear.Acquire{Key: c.key, Owner: owner}, o.succeeded(c, "the lock was held")
	case "release":
		in, out = linear.Release{Key: c.key, Owner: owner}, o.succeeded(c, "there was no lock to release")
	default:
		return nil, nil, errUnknownOperation
	}
	if c.asked.Kind > history.Bool || c.answered.Kind > history.Bool {
		o.notes.note(c.at, "the value of an acquire or a release does not name a lock or a result, and is ignored")
	}
	if c.asked.Kind > history.Bool && hasArgument(c) {
		if o.lockNames == nil {
			o.lockNames = map[int]string{}
		}
		o.lockNames[c.Index] = shown(c.asked)
	}
	if c.asked.Kind > history.Bool && c.answered.Kind == c.asked.Kind {
		err = acknowledged(c)
	}
	return in, out, err
}

// hasArgument reports whether c.asked comes from an invocation, and not from the completion.
func hasArgument(c call) bool {
	in := invocation(c.Op)
	if c.key != "" {
		_, in.Value, _ = split(in.Value)
	}
	return !in.Uninvoked && in.Value.Kind != history.Nil
}

// checkMutex checks a lock. If all operations have values, those may name several locks, so a pass must also hold for
// that reading.
func checkMutex(o *objects) linear.Report {
	report := linear.Check(linear.Mutex(), o.ops, o.q.budget())
	if report.Verdict != history.Pass {
		return report
	}
	var named []linear.Op
	for _, op := range o.ops {
		name, has := o.lockNames[op.Index]
		if !has {
			return report
		}
		switch in := op.In.(type) {
		case linear.Acquire:
			op.In = linear.Acquire{Key: in.Key + " " + name, Owner: in.Owner}
		case linear.Release:
			op.In = linear.Release{Key: in.Key + " " + name, Owner: in.Owner}
		}
		named = append(named, op)
	}
	unconfirmed := o.q.budget()
	unconfirmed.Confirm = nil
	o.otherLocks = linear.Check(linear.Mutex(), named, unconfirmed).Verdict != history.Pass
	return report
}

func lease(o *objects, c call) (in, out any, err error) {
	switch c.f {
	case "acquire", "take":
		token, whole := c.answered.Int()
		if granted, is := c.answered.Bool(); is && !granted {
			o.notes.note(c.at, "an ok "+c.f+" with the value false had no effect, and is not checked")
			return nil, unchecked{}, nil
		}
		if c.Outcome == history.OK && !whole {
			return nil, nil, c.wrong("an integer token or the type fail, not %s", c.answered)
		}
		return linear.Take{Key: c.key}, token, nil
	case "release":
		o.notes.note(c.at, "a release does not affect fencing tokens, and is not checked")
		return nil, unchecked{}, nil
	case "extend":
		o.notes.note(c.at, "an extend does not affect fencing tokens, and is not checked")
		return nil, unchecked{}, nil
	case "use", "write":
		if token, whole := c.asked.Int(); whole {
			in = linear.Use{Key: c.key, Token: token}
			if !o.succeeded(c, "a higher token had been used") {
				return in, false, nil
			}
			return in, true, acknowledged(c)
		}
	}
	return nil, nil, errUnknownOperation
}

func counter(o *objects, c call) (in, out any, err error) {
	n, whole := c.answered.Int()
	switch c.f {
	case "add", "increment":
		by, known := c.asked.Int()
		if !known {
			break
		}
		if whole && n != by {
			o.notes.note(c.at, assumeAddReturnsValue)
			o.addsReturn = true
		}
		if whole && (n != by || hasArgument(c)) {
			return linear.Increment{Key: c.key, By: by}, n, nil
		}
		return linear.Increment{Key: c.key, By: by}, nil, acknowledged(c)
	case "read":
		switch in = (linear.Value{Key: c.key}); {
		case whole || c.Outcome != history.OK:
			return in, n, nil
		case c.answered.Kind != history.Nil:
		case o.q.skipsNulls():
			o.notes.note(c.at, assumeUnobserved)
			return in, unrecorded{}, nil
		default:
			o.readsNull = true
			return in, number(o.q.Initial), nil
		}
	}
	return nil, nil, errUnknownOperation
}

func appendLog(o *objects, c call) (in, out any, err error) {
	switch c.f {
	case "append":
		if pair := c.answered.List(); len(pair) == 2 && pair[0].Kind == history.Int && c.answered.Kind == history.List {
			told := invocation(c.Op)
			if told.Uninvoked || told.Value.Kind == history.Nil { // the completion alone has the value
				c.asked = pair[1]
			}
			if !alike(c.asked, c.answered) { // [offset value], as a send to a log is answered
				out, _ = pair[0].Int()
				c.answered = pair[1]
			}
		}
		return linear.Append{Key: c.key, Value: shown(c.asked)}, out, stored(c)
	case "read":
		out, err := o.elements(c)
		return linear.Entries{Key: c.key}, out, err
	}
	return nil, nil, errUnknownOperation
}
