package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs"
)

// read is a request to read one key, or the whole state if the workload has no keys.
type read struct {
	Key      int64 `json:"key,omitempty"`
	Accounts int64 `json:"accounts,omitempty"` // the number of accounts of a bank
	// AfterSurvey marks a final read that only looks for late duplicates. The guarantees R2 and A1 ignore it.
	AfterSurvey bool `json:"after_survey,omitempty"`
}

// found is the reply to a request for one value.
type found struct {
	Value *int64 `json:"value"` // nil: there is no value
}

type write struct {
	Key   int64 `json:"key"`
	Value int64 `json:"value"`
}

type cas struct {
	Key int64 `json:"key"`
	Old int64 `json:"old"`
	New int64 `json:"new"`
}

// readOrWrite classifies a request as a read or a write, for workloads whose only read request is the type [read].
func readOrWrite(body any) class {
	if _, ok := body.(read); ok {
		return reads
	}
	return writes
}

func linKV() definition {
	return definition{
		name:    "lin-kv",
		aliases: []string{"register", "cas-register", "kv", "key-value", "linkv"},
		about:   "Reads, writes and compare-and-sets of keys are linearizable.",
		functions: []Function{
			{Name: "read", Params: []Param{{"key", Integer}}, About: "Return the value of the key, or null if it has none."},
			{Name: "write", Params: []Param{{"key", Integer}, {"value", Integer}}, Writing: true,
				About: "Set the key to the value; the key may not exist yet."},
			{Name: "cas", Params: []Param{{"key", Integer}, {"old", Integer}, {"new", Integer}}, Writing: true, Optional: true,
				About: "Set the key to new if its value is old, and return whether it was."},
		},
		bodies:  []any{read{}, found{}, write{}, cas{}},
		models:  []string{"linearizable"},
		options: []option{keysOption(), settleOption()},
		varies:  variation{mix: true, idleWriters: true, optional: "cas", values: true, boundaries: withConsent},
		call: func(body any) (string, []any) {
			switch in := body.(type) {
			case write:
				return "write", []any{in.Key, stored(in.Value)}
			case cas:
				return "cas", []any{in.Key, stored(in.Old), stored(in.New)}
			}
			return "read", []any{body.(read).Key}
		},
		probe:     func(settings) any { return read{Key: 1} },
		scratch:   []any{write{Key: scratchKey, Value: 1}, read{Key: scratchKey}},
		reply:     kvReply,
		class:     readOrWrite,
		generator: kvGenerator,
		guarantees: func(settings) []labs.Guarantee {
			sawValue := func(op *history.Op) bool {
				out, ok := op.Out.(found)
				return ok && out.Value != nil
			}
			return []labs.Guarantee{guarantee("C1", "linearizable", "The operations on each key are linearizable.",
				checker.NonVacuous{
					Checker: earliest(checker.Func(checkKV)),
					Needs:   []checker.Need{checker.Ops("reads that returned a value", sawValue, 1)},
				})}
		},
		ledger: kvLedger,
	}
}

func kvLedger(s settings, ops []history.Op) ledger {
	return keyedState{accesses: kvAccesses, overwrites: true, requests: func(keys []int64) (all []any) {
		for _, key := range keys {
			all = append(all, read{Key: key})
		}
		return all
	}}.ledger(s, ops)
}

func kvReply(body any, raw json.RawMessage) (any, error) {
	switch body.(type) {
	case read:
		value, ok := storedValue(decode(raw))
		if !ok {
			return nil, errors.New("it must return the integer that was written, or null for a missing key")
		}
		return found{value}, nil
	case cas:
		swapped, ok := truth(decode(raw))
		if !ok {
			return nil, errors.New("it must return true if it set the key, and false if the key had another value")
		}
		return verdictOf(swapped), nil
	}
	return acknowledge(raw)
}

func kvGenerator(s settings) generator {
	keys, p, last := newKeyspace(s), s.profile, int64(0)
	return generator{
		readShare:   p.share(0.45),
		interrupted: keys.retireAll,
		next: func(c *labs.Client, of class) any {
			if of == reads {
				return read{Key: keys.forRead(c.Rand)}
			}
			// Keys live longer as the run goes on, so that a long run does not need too many final reads.
			key := keys.forWrite(c.Rand, max(30, int(keys.last/4)))
			last++
			compares := s.defines("cas") && p.optional()
			if compares && p.consentedBoundary() {
				if key.value == 0 {
					return cas{key.id, last, last} // it should be refused, because no key has that value
				}
				return cas{key.id, key.value, key.value}
			}
			value := p.value(last)
			if !compares || key.value == 0 || c.Rand.IntN(2) == 0 {
				return write{key.id, value}
			}
			if c.Rand.IntN(5) == 0 && key.value > 1 {
				return cas{key.id, key.value - 1, value} // it should be refused
			}
			return cas{key.id, key.value, value}
		},
		done: func(_ *labs.Client, op *history.Op) {
			switch in := op.In.(type) {
			case write:
				keys.written(in.Key, op)
			case cas:
				keys.written(in.Key, op)
			}
			for _, a := range kvAccesses(op) {
				switch key := keys.find(a.key); {
				case key == nil || op.Outcome != history.OK:
				case a.write != "":
					key.value = a.value
				case len(a.result) > 0:
					key.value = a.result[0]
				}
			}
		},
	}
}

func kvAccesses(op *history.Op) []access {
	switch in := op.In.(type) {
	case write:
		return []access{{key: in.Key, value: in.Value, write: fmt.Sprintf("write key %d=%d", in.Key, in.Value)}}
	case cas:
		if _, no := op.Out.(refused); !no && in.Old != in.New {
			return []access{{key: in.Key, value: in.New, write: fmt.Sprintf("cas key %d=%d", in.Key, in.New)}}
		}
	case read:
		if out, ok := op.Out.(found); ok {
			return []access{{key: in.Key, result: listOf(out.Value)}}
		}
	}
	return nil
}

// listOf returns a list with the value, or an empty list for nil.
func listOf(value *int64) []int64 {
	if value == nil {
		return nil
	}
	return []int64{*value}
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func kvView(op *history.Op) []linear.Op {
	var in, out any
	switch body := op.In.(type) {
	case write:
		in = linear.Write{Key: "key " + decimal(body.Key), Value: decimal(body.Value)}
	case cas:
		in = linear.CAS{Key: "key " + decimal(body.Key), Old: decimal(body.Old), New: decimal(body.New)}
		out = served(op)
	case read:
		reply, ok := op.Out.(found)
		if !ok {
			return nil
		}
		in, out = linear.Read{Key: "key " + decimal(body.Key)}, encode(reply.Value)
	}
	return []linear.Op{linear.From(op, in, out)}
}
