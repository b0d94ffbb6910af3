package workload

import (
	"encoding/json"
	"errors"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
)

type generate struct{}

// generated is the reply to a "generate" request for a unique id.
type generated struct {
	ID string `json:"id"` // the JSON text of an id that is not a string
}

func uniqueIDs() definition {
	return definition{
		name:      "unique-ids",
		aliases:   []string{"unique-id", "ids", "sequence"},
		about:     "No id is issued twice.",
		functions: []Function{{Name: "generate", Writing: true, About: "Return a new id, such as a number or a string."}},
		bodies:    []any{generate{}, generated{}},
		options:   []option{settleOption()},
		varies:    variation{idleWriters: true},
		call:      func(any) (string, []any) { return "generate", nil },
		reply: func(_ any, raw json.RawMessage) (any, error) {
			switch id := scalar(decode(raw)).(type) {
			case nil, bool:
				return nil, errors.New("it must return an id, such as a number or a string")
			case string:
				return generated{id}, nil
			default:
				return generated{encode(id)}, nil
			}
		},
		probe: func(settings) any { return generate{} },
		class: func(any) class { return writes },
		generator: func(settings) generator {
			return generator{readShare: fixedShare(0), next: func(*labs.Client, class) any { return generate{} }}
		},
		guarantees: func(settings) []labs.Guarantee {
			return []labs.Guarantee{guarantee("C1", "unique", "No id is issued twice.", checker.Unique[string]{
				AtLeast: minimumSamples,
				View: func(op *history.Op) (string, bool) {
					out, ok := op.Out.(generated)
					return out.ID, ok
				},
			})}
		},
	}
}
