package main

import "fmt"

// ID returns a name that identifies the transaction in all groups.
func (t Txn) ID() string { return fmt.Sprint(t.Session, "#", t.Number) }

// gaveUp is the answer to a transaction that the coordinator aborted without a vote against it.
var gaveUp = Answer{Refusal: &Error{TxnConflict, "the transaction could not prepare in time"}}

// A Record is the coordinator's note of a transaction across ranges. It exists from before the other range is asked to
// prepare until that range has logged the decision.
type Record struct {
	Txn      Txn
	Decision *Answer // nil while the transaction is undecided
}

// A Shard is the replicated state of a group's own range. Only apply changes it, so locks and records survive crashes.
// Every command may be applied several times.
type Shard struct {
	name     string
	store    *Store
	locks    map[string]string  // the id of the holder, by key
	finished map[string]bool    // by id: the transactions that may not prepare any more
	records  map[string]*Record // by id
	unlocked chan struct{}      // closed and replaced whenever locks are released
}

// NewShard returns the empty state of a range.
func NewShard(name string) *Shard {
	return &Shard{name, NewStore(), map[string]string{}, map[string]bool{}, map[string]*Record{}, make(chan struct{})}
}

// Apply executes a command of the log.
func (s *Shard) Apply(c Command) Outcome {
	switch c.Kind {
	case "execute":
		return s.execute(c.Txn)
	case "prepare":
		return s.prepare(c.Txn)
	case "decide":
		return Outcome{Answer: s.decide(c.Txn, c.Answer)}
	case "resolve":
		s.finish(c.Txn, c.Answer.Committed())
	case "forget":
		delete(s.records, c.Txn.ID())
	}
	return Outcome{}
}

// execute runs a transaction on this range alone, or prepares the coordinator's part of a transaction across ranges.
func (s *Shard) execute(t Txn) Outcome {
	if r := s.records[t.ID()]; r != nil && r.Decision == nil {
		return s.prepare(t)
	}
	if answer, known := s.store.Recall(t); known {
		return Outcome{Answer: answer}
	}
	if s.Blocks(t) {
		return Outcome{Blocked: true}
	}
	if len(t.Ranges()) == 1 {
		return Outcome{Answer: s.store.Execute(t)}
	}
	s.records[t.ID()] = &Record{Txn: t}
	return s.prepare(t)
}

// prepare locks the keys of this range's steps, and returns their answer as the vote.
func (s *Shard) prepare(t Txn) Outcome {
	if s.finished[t.ID()] {
		return Outcome{Answer: gaveUp} // a late request: nothing would release its locks
	}
	if s.Blocks(t) {
		return Outcome{Blocked: true}
	}
	for _, op := range s.part(t) {
		s.locks[op.Key] = t.ID()
	}
	return Outcome{Prepared: true, Answer: s.store.Try(s.part(t))}
}

// decide returns the decision on a transaction. The first proposal in the log wins.
func (s *Shard) decide(t Txn, proposal Answer) Answer {
	r := s.records[t.ID()]
	if r == nil { // decided, resolved and forgotten
		answer, _ := s.store.Recall(t)
		return answer
	}
	if r.Decision == nil {
		r.Decision = &proposal
		s.store.Remember(t, proposal)
		s.finish(t, proposal.Committed())
	}
	return *r.Decision
}

// finish applies or drops this range's steps, and releases their locks.
func (s *Shard) finish(t Txn, commit bool) {
	if s.finished[t.ID()] {
		return
	}
	s.finished[t.ID()] = true
	if commit {
		s.store.Write(s.part(t))
	}
	for _, op := range s.part(t) {
		if s.locks[op.Key] == t.ID() {
			delete(s.locks, op.Key)
		}
	}
	close(s.unlocked)
	s.unlocked = make(chan struct{})
}

// Blocks reports whether another transaction has locked one of t's keys.
func (s *Shard) Blocks(t Txn) bool {
	for _, op := range t.Ops {
		if holder, locked := s.locks[op.Key]; locked && holder != t.ID() {
			return true
		}
	}
	return false
}

// part returns the steps on this range.
func (s *Shard) part(t Txn) (ops []Op) {
	for _, op := range t.Ops {
		if op.Range() == s.name {
			ops = append(ops, op)
		}
	}
	return ops
}
