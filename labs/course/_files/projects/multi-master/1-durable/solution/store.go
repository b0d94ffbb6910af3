package main

import (
	"fmt"
	"slices"
)

// A Txn is a client's transaction.
type Txn struct {
	Session string `json:"session"`
	Number  int    `json:"number"`
	Ops     []Op   `json:"ops"`
}

// An Op is one step of a transaction.
type Op struct {
	F      string `json:"f"`
	Key    string `json:"key"`
	Value  int64  `json:"value,omitempty"`
	Length int    `json:"length,omitempty"`
}

// A Result is the result of one step.
type Result struct {
	List []int64 `json:"list,omitempty"`
}

// Appends reports whether the transaction has an append step.
func (t Txn) Appends() bool {
	return slices.ContainsFunc(t.Ops, func(op Op) bool { return op.F == "append" })
}

// An Answer is the outcome of a transaction. If neither Aborted nor Refusal is set, the transaction committed.
type Answer struct {
	Results []Result `json:"results,omitempty"`
	Aborted string   `json:"aborted,omitempty"` // why an expect step failed
	Refusal *Error   `json:"refusal,omitempty"`
}

// Committed reports whether the transaction committed.
func (a Answer) Committed() bool { return a.Aborted == "" && a.Refusal == nil }

// Reply returns the reply to the client.
func (a Answer) Reply() (Body, error) {
	switch {
	case a.Refusal != nil:
		return nil, a.Refusal
	case a.Aborted != "":
		return Body{"type": "txn_aborted", "reason": a.Aborted}, nil
	}
	return Body{"type": "txn_ok", "results": a.Results}, nil
}

// A Session holds the latest transaction of a client session.
type Session struct {
	Number int    `json:"number"`
	Answer Answer `json:"answer"`
}

// A Store is a deterministic state machine: the same transactions in the same order give the same state and answers.
// It is not safe for concurrent use.
type Store struct {
	Lists    map[string][]int64 `json:"lists"`
	Sessions map[string]Session `json:"sessions"`
}

// NewStore returns an empty store.
func NewStore() *Store { return &Store{Lists: map[string][]int64{}, Sessions: map[string]Session{}} }

// Execute runs a transaction, unless it has run before.
func (s *Store) Execute(t Txn) Answer {
	if !t.Appends() {
		return s.Try(t.Ops) // a second execution does no harm
	}
	if answer, known := s.Recall(t); known {
		return answer
	}
	answer := s.Try(t.Ops)
	if answer.Committed() {
		s.Write(t.Ops)
	}
	s.Remember(t, answer)
	return answer
}

// Try returns the answer that the steps would get now. It changes nothing.
func (s *Store) Try(ops []Op) Answer {
	results := make([]Result, len(ops))
	own := map[string][]int64{} // the appends of the earlier steps
	for i, op := range ops {
		switch op.F {
		case "append":
			own[op.Key] = append(own[op.Key], op.Value)
		case "r":
			results[i].List = slices.Concat(s.Lists[op.Key], own[op.Key])
		case "expect":
			if n := len(s.Lists[op.Key]) + len(own[op.Key]); n != op.Length {
				return Answer{Aborted: fmt.Sprintf("%s has length %d, not %d", op.Key, n, op.Length)}
			}
		}
	}
	return Answer{Results: results}
}

// Write applies the append steps.
func (s *Store) Write(ops []Op) {
	for _, op := range ops {
		if op.F == "append" {
			s.Lists[op.Key] = append(s.Lists[op.Key], op.Value)
		}
	}
}

// Recall returns the answer to a transaction that must not be executed, because its session has reached its number.
func (s *Store) Recall(t Txn) (answer Answer, known bool) {
	latest := s.Sessions[t.Session]
	if t.Number < latest.Number {
		return Answer{Refusal: &Error{Precondition, "the session has sent a higher number"}}, true
	}
	return latest.Answer, t.Number == latest.Number
}

// Remember records an answer, unless the session has moved on.
func (s *Store) Remember(t Txn, answer Answer) {
	if t.Number > s.Sessions[t.Session].Number {
		s.Sessions[t.Session] = Session{t.Number, answer}
	}
}
