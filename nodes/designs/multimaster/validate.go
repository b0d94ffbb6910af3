package multimaster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// Limits of a request.
const (
	stepsMax = 10_000
	findsMax = 100 // find steps in a transaction; each may read the indexes of two blocks in vain
	spansMax = 10_000
	nameMax  = 4096 // bytes of a name, or of a key that is written
)

// Limits that depend on the data. They decide the outcome of checked commands, so a change needs a new kind of command.
const (
	listMax    = 100_000 // values
	resultsMax = 4 << 20 // bytes in the results of a transaction or a scan; see resultSize
)

// The leader refuses a transaction whose find steps may pass over more rows, before it logs the transaction.
const (
	skipsMax     = 200_000
	refusedSkips = "the find steps would skip more than the limit of 200000 rows: raise low instead"
)

// resultSize returns the approximate size in bytes of a list and some rows.
func resultSize(list []int64, rows []Row) int {
	const perValue, perRow = 8, 32
	size := perValue * len(list)
	for i := range rows {
		size += perRow + len(rows[i].Key) + perValue*len(rows[i].List)
	}
	return size
}

func totalSize(results []Result) (size int) {
	for i := range results {
		size += resultSize(results[i].List, results[i].Rows)
	}
	return size
}

// validate is [replicated.Design.Validate].
func validate(n *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	l := n.Beside().(*node).layout
	if r, moves := request.(MoveRange); moves && l.Group(r.To) == nil { // as for the other requests that name a group
		return replicated.Refused{Why: fmt.Sprintf("there is no group %.40q", r.To)}
	}
	if err := validateRequest(l, request); err != nil {
		return wire.Error{Code: wire.Malformed, Text: err.Error()}
	}
	return nil
}

func validateRequest(l *Layout, request any) error {
	switch r := request.(type) {
	case Txn:
		return cmp.Or(validateName("session", r.Session), validateSteps(r.Ops))
	case Scan:
		if r.Limit < 0 {
			return errors.New("limit must not be negative")
		}
		return atMost(spansMax, len(r.Spans), "spans", "elements")
	case Aggregate:
		return atMost(spansMax, len(r.Spans), "spans", "elements")
	case Fence:
		return validateName("range", r.Range)
	case MoveRange:
		return validateName("range", r.Range)
	case Split:
		if first := l.first[0].Name; r.At != "" && r.At <= first {
			return fmt.Errorf("at must sort after %s, the name of the first range", first)
		}
		if l.isStatus(r.At) {
			return fmt.Errorf("at would give a range the name of the status group %s: choose another key", r.At)
		}
		return validateName("at", r.At)
	case Lead:
		return cmp.Or(validateName("group", r.Group), validateName("node", string(r.Node)))
	case Members:
		for _, id := range slices.Concat(r.In, r.Out) {
			if err := validateName("a node's name", string(id)); err != nil {
				return err
			}
		}
		return validateName("group", r.Group)
	case Compact:
		return validateName("group", r.Group)
	case Prepare, Vote, Resolve, Resolved, Query, Moved, Pull, Pulled:
		return errors.New("only nodes may send this message")
	}
	return nil
}

func validateSteps(ops []Op) error {
	finds := 0
	for i := range ops {
		if err := ops[i].validate(); err != nil {
			return fmt.Errorf("step %d of ops: %w", i+1, err)
		}
		if ops[i].F == Find {
			finds++
		}
	}
	return cmp.Or(atMost(stepsMax, len(ops), "ops", "steps"), atMost(findsMax, finds, "ops", "find steps"))
}

func (op *Op) validate() error {
	switch op.F {
	case Read, Find: // earlier releases stored keys of any length
		return cmp.Or(validateText("key", op.Key), validateText("to", op.To))
	case Append, Write, CAS, Transfer:
		return cmp.Or(validateName("key", op.Key), validateName("to", op.To))
	}
	return fmt.Errorf("f is %.40q, but must be r, append, w, cas, transfer or find", op.F)
}

func validateName(field, name string) error {
	return cmp.Or(atMost(nameMax, len(name), field, "bytes"), validateText(field, name))
}

func validateText(field, text string) error {
	if !utf8.ValidString(text) {
		return fmt.Errorf("%s is not valid UTF-8", field)
	}
	return nil
}

func atMost(limit, n int, field, unit string) error {
	if n > limit {
		return fmt.Errorf("%s has %d %s, but the limit is %d", field, n, unit, limit)
	}
	return nil
}
