package checker

import (
	"cmp"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/linear"
)

// registerFacts holds the facts that are gathered while register operations are translated, and that the check needs
// later.
type registerFacts struct {
	nulls     int            // reads of null
	firstNull history.Jepsen // the first of them
	deletes   bool
	texts     bool           // an operation is a textUpdate
	versions  map[int]int64  // that reads returned, by Op.Index
	numbered  bool           // some read returned a version other than 0, so 0 is not just an unset field
	wholeKeys map[int]string // for a delete of a pair, by its place in objects.ops: the pair as a composite key
}

func (f *registerFacts) readNull(c call) {
	if f.nulls++; f.nulls == 1 {
		f.firstNull = c.at
	}
}

// keyValue is like [register], but for operations whose value includes the key: [key v], {"key":key,"value":v}, or just
// the key if there is no v.
func keyValue(o *objects, c call) (in, out any, err error) {
	key, asked, keyed := split(c.asked)
	of, answered, pair := split(c.answered)
	_, _, marked := c.asked.Keyed()
	told := invocation(c.Op)
	// The value of a read's invocation may be just a composite key, such as [users 1].
	alone := keyed && !marked && asked.Kind != history.Nil && !told.Uninvoked && told.Value.Kind != history.Nil
	switch {
	case alone && isRead(c.f) && c.Outcome == history.OK && (!pair || alike(of, c.asked)):
		key, asked, keyed = c.asked, history.Value{}, false
	case alone && c.f == "delete" && c.Outcome != history.Failed:
		if o.registers.wholeKeys == nil {
			o.registers.wholeKeys = map[int]string{}
		}
		o.registers.wholeKeys[o.added.len] = shown(c.asked)
	case keyed:
	case !isRead(c.f) && c.f != "delete":
		return nil, nil, errUnknownOperation
	case isRead(c.f) && c.Outcome != history.OK:
		return linear.Read{Key: shown(c.asked)}, nil, nil
	case c.asked.Kind == history.Nil || isRead(c.f) && (told.Uninvoked || told.Value.Kind == history.Nil):
		return nil, nil, c.wrong("a key for %s, in its invocation or its completion", c.f)
	default:
		key, asked = c.asked, history.Value{}
		if c.f == "delete" && alike(key, c.answered) {
			c.answered, pair = history.Value{}, false
		}
	}
	c.key, c.asked = shown(key), asked
	_, _, marked = c.answered.Keyed()
	switch {
	case !pair || !marked && !isRead(c.f) && alike(asked, c.answered):
	case named(of) == named(key):
		c.answered = answered
	case keyed || marked:
		return nil, nil, c.wrong(wantSameKey, key, of)
	}
	if c.asked.Kind == history.Nil && c.f != "delete" {
		c.asked = c.answered
	}
	return register(o, c)
}

func register(o *objects, c call) (in, out any, err error) {
	key := c.key
	if c.f == "put" || c.f == "append" {
		if c.answered.Kind == history.Text && c.answered.Text() == "" { // a reply struct that carries no value
			c.answered = history.Value{}
		}
	}
	switch c.f {
	case "read", "r", "get":
		if version, has := c.more("version").Int(); has {
			if o.registers.versions == nil {
				o.registers.versions = map[int]int64{}
			}
			o.registers.versions[c.Index] = version
			o.registers.numbered = o.registers.numbered || version != 0
		}
		if c.answered.Kind != history.Nil {
			return linear.Read{Key: key}, shown(c.answered), nil
		}
		if c.Outcome == history.OK {
			o.registers.readNull(c)
		}
		return linear.Read{Key: key}, nothing{}, nil
	case "write", "w", "put":
		if version, versioned := c.more("version").Int(); versioned {
			return o.updateText(c, textUpdate{versioned: true, version: version})
		}
		if c.asked.Kind == history.Nil && c.Outcome != history.Failed {
			o.notes.note(c.at, "a "+c.f+" without a value writes null")
		}
		if _, _, isPair := split(c.asked); isPair && key == "" {
			o.notes.note(c.at, "a written pair is one value, not a key and a value, since not all invocations have a key")
		}
		return linear.Write{Key: key, Value: shown(c.asked)}, nil, acknowledged(c)
	case "append", "get-and-append":
		return o.updateText(c, textUpdate{appends: true})
	case "cas":
		pair := c.asked.List()
		if c.asked.Kind != history.List || len(pair) != 2 {
			break
		}
		in = linear.CAS{Key: key, Old: shown(pair[0]), New: shown(pair[1])}
		if !o.succeeded(c, "the register held another value") {
			return in, false, nil
		}
		return in, true, acknowledged(c)
	case "delete":
		o.registers.deletes = true
		if invocation(c.Op).Value.Kind == history.Nil || c.answered.Kind == history.Bool {
			c.asked = history.Value{} // which the splitter took from the completion
		}
		return linear.Delete{Key: key}, nil, acknowledged(c)
	}
	return nil, nil, errUnknownOperation
}

// checkRegisters returns a function that checks operations against the given register model. Each key has its own
// initial value.
func checkRegisters(model func(initial string) linear.Model[string]) func(o *objects) linear.Report {
	return func(o *objects) linear.Report {
		uses := o.registerUses()
		facts := &o.registers
		// In a key-value store, and wherever a register can be deleted, a read of null means that the key does not
		// exist.
		store := o.name == "kv" || facts.deletes || facts.texts
		switch {
		case facts.nulls == 0:
		case o.q.skipsNulls():
			o.notes.noteMany(facts.firstNull, facts.nulls, assumeUnobserved)
		case !store:
			o.readsNull = true
		case o.q.NullRead == "":
			o.notes.noteMany(facts.firstNull, facts.nulls, "a read of null found no key; see --null-read")
		}
		firsts := make(map[string]string, len(uses))
		for i := range o.ops {
			op := &o.ops[i]
			key := keyOf(op.In)
			first, known := firsts[key]
			if !known {
				first = o.initial(key, uses[key])
				firsts[key] = first
			}
			// If the initial state is a single value, reads of a missing key return that value. If it is a map, it
			// lists the keys that exist.
			missing := first
			if key != "" && o.q.Initial != nil && o.q.Initial.Kind == history.Map && (facts.deletes || o.q.NullRead == "") {
				missing = nilValue
			}
			if _, deletes := op.In.(linear.Delete); deletes && missing != first {
				op.In = linear.Write{Key: key, Value: missing}
			}
			if _, null := op.Out.(nothing); null {
				op.Out = missing
				if o.q.skipsNulls() {
					*op = unobserved(*op)
				}
			}
		}
		if facts.texts {
			return o.checkTexts(firsts)
		}
		return o.checkEach(func(key string) linear.Model[string] { return model(firsts[key]) })
	}
}

// checkEach checks the registers. If one operation is impossible, it repeats the check with the failed writes, so that
// the reason can name a failed write of the value that was read. Other histories do not pay for sorting those writes.
func (o *objects) checkEach(model func(key string) linear.Model[string]) linear.Report {
	budget := o.q.budget()
	o.blind = observesNothing(model, o.ops)
	report := linear.CheckEach(model, o.ops, budget)
	if report.Verdict != history.Fail || len(report.Ops) != 1 || len(o.rejected) == 0 {
		return report
	}
	budget.Confirm = nil // the counterexample is counted once
	if again := linear.CheckEach(model, slices.Concat(o.ops, o.rejected), budget); slices.Equal(again.Ops, report.Ops) {
		report.Reason = again.Reason
	}
	return report
}

// registerUses summarizes the operations of each key. A delete of [a b] removes the key [a b] if other operations use
// that key, and otherwise the key a.
func (o *objects) registerUses() map[string]*registerUse {
	uses := map[string]*registerUse{}
	for i := range o.ops {
		key := keyOf(o.ops[i].In)
		u := uses[key]
		if u == nil {
			u = new(registerUse)
			uses[key] = u
		}
		u.add(&o.ops[i])
	}
	for i, key := range o.registers.wholeKeys {
		if uses[key] != nil {
			o.ops[i].In = linear.Delete{Key: key}
		}
	}
	return uses
}

// multiRegister translates a list of micro-operations, regardless of the operation's function name. An operation with
// an unknown outcome has no read results.
func multiRegister(o *objects, c call) (in, out any, err error) {
	if c.asked.Kind != history.List {
		return nil, nil, errUnknownOperation
	}
	var steps linear.RegisterSteps
	results := []linear.RegisterRead{}
	list := c.asked.List()
	switch {
	case c.answered.Kind == history.List || c.answered.Kind == history.Map:
		if !answers(list, c.answered) {
			return nil, mismatchedReply{}, nil
		}
	case slices.ContainsFunc(list, reads) && c.answered.Kind != history.Nil:
		return nil, mismatchedReply{}, nil
	default:
		if err := acknowledged(c); err != nil {
			return nil, nil, err
		}
	}
	if c.Outcome == history.OK && c.answered.Kind == history.Nil && slices.ContainsFunc(list, reads) {
		o.notes.note(c.at, "an ok transaction without a value did its writes, and its reads returned null")
	}
	told := c.answered.List()
	for i, m := range list {
		parts := m.List()
		if m.Kind != history.List || len(parts) < 2 || len(parts) > 3 {
			return nil, nil, errUnknownOperation
		}
		step := linear.RegisterStep{Key: shown(parts[1])}
		if c.key != "" {
			step.Key = c.key + "/" + step.Key
		}
		var read linear.RegisterRead
		switch f := parts[0].Text(); {
		case (f == "write" || f == "w") && len(parts) == 3:
			step.Set, step.Value = true, shown(parts[2])
		case !reads(m):
			return nil, nil, errUnknownOperation
		case i < len(told) && len(told[i].List()) > 2 && told[i].List()[2].Kind != history.Nil:
			read = linear.RegisterRead{Known: true, Value: shown(told[i].List()[2])}
		case c.Outcome != history.OK:
		case o.q.skipsNulls():
			o.notes.note(c.at, assumeUnobserved)
		default:
			o.readsNull = true
		}
		steps, results = append(steps, step), append(results, read)
	}
	return steps, results, nil
}

func checkMultiRegister(o *objects) linear.Report {
	q := o.q
	all, rest := map[string]string{}, o.initial("", cmp.Or(o.registerUses()[""], &registerUse{}))
	if q.Initial != nil && q.Initial.Kind == history.Map {
		list := q.Initial.List()
		for i := 0; i+1 < len(list); i += 2 {
			all[shown(list[i])] = shown(list[i+1])
			if list[i].Kind == history.Int { // JSON has only texts as keys, and its registers may be texts too
				all[shown(history.Word(named(list[i])))] = shown(list[i+1])
			}
		}
		rest = nilValue
	}
	for _, op := range o.ops {
		steps := op.In.(linear.RegisterSteps)
		reads, _ := op.Out.([]linear.RegisterRead)
		for i, r := range reads {
			if !steps[i].Set && !r.Known && !q.skipsNulls() {
				reads[i] = linear.RegisterRead{Known: true, Value: cmp.Or(all[steps[i].Key], rest)}
			}
		}
	}
	model := linear.MultiRegister(all, rest)
	o.blind = observesNothing(only(model), o.ops)
	return linear.Check(model, o.ops, q.budget())
}
