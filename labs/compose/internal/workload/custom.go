package workload

import (
	"encoding/json"
	"errors"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
)

// Custom is the name of the workload whose operations the client declares. The client's checks judge their effects.
const Custom = "custom"

func custom() definition {
	return definition{
		name: Custom, about: "The client's own operations keep the client's checks true.",
		bodies:  []any{modelCall{}, modelResult{}},
		options: []option{settleOption()},
		call:    func(body any) (string, []any) { return body.(modelCall).F, nil },
		reply:   starReply,
		class:   func(any) class { return writes },
		generator: func(s settings) generator {
			names := s.operations()
			var last int64
			return generator{readShare: fixedShare(0), next: func(c *labs.Client, _ class) any {
				last++
				return modelCall{F: names[c.Rand.IntN(len(names))], Args: json.RawMessage(`{"value":` + decimal(last) + "}")}
			}}
		},
		guarantees: func(s settings) []labs.Guarantee {
			return []labs.Guarantee{guarantee("C1", "valid-operations", "No operation reports a violation.",
				checker.Func(s.judgeOperations))}
		},
	}
}

// judgeOperations prevents a pass if an operation never succeeded. [uncorrupted] finds the violations.
func (s settings) judgeOperations(h *history.History) history.Result {
	for _, name := range s.operations() {
		matches := func(op *history.Op) bool { return op.In.(modelCall).F == name }
		if !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return matches(&op) && served(&op) }) {
			return history.Doubted("%s never succeeded%s", name, commonErrors(h, matches))
		}
	}
	return history.Passed("no operation reported a violation")
}

// operations returns the names of the client's own operations.
func (c Config) operations() (names []string) {
	for _, f := range c.Declared {
		if f.Kind == client.Operation {
			names = append(names, f.Name)
		}
	}
	return names
}

// validateDeclared returns an error unless the client's declarations suit the workload.
func (d definition) validateDeclared(c Config) error {
	own := c.operations()
	if d.name == Custom && c.Defined != nil && (len(own) == 0 || len(own) == len(c.Declared)) {
		return errors.New("workload custom needs an operation and a check: use @lab.operation, and @lab.always, " +
			"@lab.eventually or @lab.final (in Go: Operation, Always, Eventually, Final)")
	}
	return nil
}
