package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/labs"
)

// Txn is a transaction. Its name is exported only because txn is the name of a package.
type Txn struct {
	Steps []step `json:"txn"`
}

// committed is the reply to a transaction. Its reads have their results.
type committed struct {
	Steps []step `json:"txn"`
}

// A step is one read or write of a transaction. Its JSON is [action, key, value].
type step struct {
	action string
	key    int64
	value  *int64  // the value that is written, or the result of a register read
	list   []int64 // the result of a list read
}

const (
	stepRead   = "r"
	stepAppend = "append"
	stepWrite  = "w"
)

// MarshalJSON implements json.Marshaler.
func (s step) MarshalJSON() ([]byte, error) {
	if s.list != nil {
		return json.Marshal([]any{s.action, s.key, s.list})
	}
	return json.Marshal([]any{s.action, s.key, s.value})
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *step) UnmarshalJSON(data []byte) error {
	var value json.RawMessage
	if err := json.Unmarshal(data, &[]any{&s.action, &s.key, &value}); err != nil || len(value) == 0 {
		return err
	}
	if value[0] == '[' {
		return json.Unmarshal(value, &s.list)
	}
	return json.Unmarshal(value, &s.value)
}

func listAppend() definition {
	d := transactions(stepAppend)
	d.name, d.aliases = "txn-list-append", []string{"list-append", "append"}
	d.about = "Transactions that read and append to lists satisfy an isolation level."
	d.functions[0].About = `Run the steps ["r", key, null] and ["append", key, value] in one transaction, ` +
		"and return them with each null replaced by the list that was read."
	return d
}

func rwRegister() definition {
	d := transactions(stepWrite)
	d.name, d.aliases = "txn-rw-register", []string{"rw-register", "wr"}
	d.about = "Transactions that read and write registers satisfy an isolation level."
	d.functions[0].About = `Run the steps ["r", key, null] and ["w", key, value] in one transaction, ` +
		"and return them with each null replaced by the value that was read."
	return d
}

// transactions returns the workload of transactions that write with the given action.
func transactions(action string) definition {
	registers := action == stepWrite
	return definition{
		functions: []Function{{Name: "txn", Params: []Param{{"steps", Steps}}, Writing: true}},
		bodies:    []any{Txn{}, committed{}},
		// The default is not strict-serializable, because a correct database may serve stale reads from a replica.
		models:  defaultFirst(txn.Models(), "serializable"),
		options: []option{keysOption(), {"steps", number, 4, 1, 100}, settleOption()},
		varies:  variation{mix: true, idleWriters: true, values: true, boundaries: withConsent},
		call:    func(body any) (string, []any) { return "txn", []any{body.(Txn).Steps} },
		reply: func(body any, raw json.RawMessage) (any, error) {
			return parseSteps(body.(Txn).Steps, decode(raw), registers)
		},
		probe: func(settings) any { return Txn{[]step{{action: stepRead, key: 1}}} },
		scratch: []any{
			Txn{[]step{{action: action, key: scratchKey, value: new(int64(1))}}}, Txn{[]step{{action: stepRead, key: scratchKey}}},
		},
		class: func(body any) class {
			if slices.ContainsFunc(body.(Txn).Steps, func(s step) bool { return s.action != stepRead }) {
				return writes
			}
			return reads
		},
		generator:  func(s settings) generator { return txnGenerator(s, action) },
		guarantees: func(s settings) []labs.Guarantee { return []labs.Guarantee{isolation(s.Consistency, registers)} },
		ledger: func(s settings, ops []history.Op) ledger {
			requests := func(keys []int64) (all []any) {
				for batch := range slices.Chunk(keys, int(s.values["steps"])) {
					var t Txn
					for _, key := range batch {
						t.Steps = append(t.Steps, step{action: stepRead, key: key})
					}
					all = append(all, t)
				}
				return all
			}
			return keyedState{accesses: txnAccesses, overwrites: registers, requests: requests}.ledger(s, ops)
		},
	}
}

func parseSteps(sent []step, v any, registers bool) (committed, error) {
	rows, ok := v.([]any)
	if !ok {
		return committed{}, errors.New("it must return the list of steps, with the results of the reads filled in")
	}
	if len(rows) != len(sent) {
		return committed{}, fmt.Errorf("it must return one step for each step of %s", encode(sent))
	}
	done := slices.Clone(sent)
	for i, want := range sent {
		row, _ := rows[i].([]any)
		if !want.matches(row) {
			return committed{}, fmt.Errorf("step %d must be %s, and only the value of a read may change", i+1, encode(want))
		}
		var err error
		switch {
		case want.action != stepRead:
		case !registers:
			if done[i].list, err = listValue(row[2]); err != nil {
				return committed{}, fmt.Errorf("the value that step %d read is invalid: %w", i+1, err)
			}
		default:
			if done[i].value, ok = storedValue(row[2]); !ok {
				return committed{}, fmt.Errorf("the value that step %d read must be an integer or null", i+1)
			}
		}
	}
	return committed{done}, nil
}

// listValue is like [integers], but also accepts a database row whose only column is the list.
func listValue(v any) ([]int64, error) {
	if row, ok := v.([]any); ok && len(row) == 1 {
		if _, isNumber := row[0].(json.Number); !isNumber {
			v = row[0]
		}
	}
	return integers(v)
}

// matches reports whether a row that the client returned is this step, apart from the result of a read.
func (s step) matches(row []any) bool {
	if len(row) != 3 || row[0] != any(s.action) {
		return false
	}
	key, _ := integer(row[1])
	value, _ := integer(row[2])
	return key == s.key && (s.action == stepRead || value == *s.value)
}

func txnGenerator(s settings, action string) generator {
	const writesPerKey = 32
	keys, value := newKeyspace(s), int64(0)
	return generator{
		readShare:   s.profile.share(0.25),
		interrupted: keys.retireAll,
		next: func(c *labs.Client, of class) any {
			steps := make([]step, 1+c.Rand.Int64N(s.values["steps"]))
			mustWrite := c.Rand.IntN(len(steps))
			for i := range steps {
				if of == reads || i != mustWrite && c.Rand.IntN(3) > 0 {
					steps[i] = step{action: stepRead, key: keys.forRead(c.Rand)}
					continue
				}
				value++
				key := keys.forWrite(c.Rand, writesPerKey)
				steps[i] = step{action: action, key: key.id, value: new(s.profile.value(value))}
			}
			return Txn{steps}
		},
		done: func(_ *labs.Client, op *history.Op) {
			for _, s := range op.In.(Txn).Steps {
				if s.action != stepRead {
					keys.written(s.key, op)
				}
			}
		},
	}
}

// stepsOf returns the steps of a transaction, and whether its reads have results.
func stepsOf(op *history.Op) (steps []step, answered bool) {
	if out, ok := op.Out.(committed); ok {
		return out.Steps, true
	}
	return op.In.(Txn).Steps, false
}

func txnAccesses(op *history.Op) (all []access) {
	steps, answered := stepsOf(op)
	for _, s := range steps {
		a := access{key: s.key}
		switch {
		case s.action == stepAppend:
			a.value, a.write = *s.value, fmt.Sprintf("append %d to key %d", *s.value, s.key)
		case s.action == stepWrite:
			a.value, a.write = *s.value, fmt.Sprintf("write key %d=%d", s.key, *s.value)
		case !answered:
			continue
		case s.list != nil:
			a.result = s.list
		default:
			a.result = listOf(s.value)
		}
		all = append(all, a)
	}
	return all
}

func isolation(model string, registers bool) labs.Guarantee {
	o := txn.Options{Models: []string{model}, Registers: registers}
	if registers { // the order of a register's versions cannot be read, but these models imply parts of it
		o.LinearizableKeys = model == "strict-serializable"
		o.WFRKeys = slices.Contains([]string{
			"strict-serializable", "strong-session-serializable", "serializable",
			"strong-snapshot-isolation", "strong-session-snapshot-isolation", "snapshot-isolation",
		}, model)
	}
	view := func(op *history.Op) ([]txn.Op, bool) {
		steps, answered := stepsOf(op)
		ops := make([]txn.Op, len(steps))
		for i, s := range steps {
			ops[i] = txn.Op{Kind: txn.Read, Key: "key " + decimal(s.key), List: s.list}
			if s.value != nil {
				ops[i].Value = *s.value
			}
			switch s.action {
			case stepAppend:
				ops[i].Kind = txn.Append
			case stepWrite:
				ops[i].Kind = txn.Write
			default:
				ops[i].Unread, ops[i].Nil = !answered, answered && registers && s.value == nil
			}
		}
		return ops, true
	}
	return guarantee("C1", "isolation", fmt.Sprintf("Committed transactions satisfy the consistency model %s.", model),
		checker.Isolation{Of: &checker.Transactions{View: view}, Options: o, AtLeast: minimumSamples})
}
