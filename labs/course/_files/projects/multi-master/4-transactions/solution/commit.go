package main

import "time"

const (
	wait        = 800 * time.Millisecond // shorter than the clients' timeout of 1 s
	prepareWait = 500 * time.Millisecond // for the other range's vote
)

// A Server runs two-phase commit. The group of a transaction's first range, in sorted order, is its coordinator. So all
// transactions lock range A before range B, and they cannot deadlock.
type Server struct {
	*Cluster
	shard   *Shard
	replica *Replica[Command, Outcome]
}

// Start registers the handler for other nodes, and starts the recovery of abandoned transactions.
func (s *Server) Start() {
	Handle(s.Cluster, "command", func(_ string, request struct{ Command Command }) (Body, error) {
		outcome, err := s.run(request.Command)
		return Body{"type": "command_ok", "outcome": outcome}, err
	})
	go s.sweep()
}

// Run has a group execute a command.
func (s *Server) Run(group string, c Command, wait time.Duration) (Outcome, error) {
	if group == s.Group {
		return s.run(c)
	}
	reply, err := Ask[struct{ Outcome Outcome }](s.Cluster, group, Body{"type": "command", "command": c}, wait)
	return reply.Outcome, err
}

// run executes a command in this group.
func (s *Server) run(c Command) (Outcome, error) {
	if c.Kind != "execute" && c.Kind != "prepare" {
		return s.replica.Submit(c, wait)
	}
	outcome, err := s.submitWhenUnlocked(c)
	if err == nil && c.Kind == "execute" && outcome.Prepared {
		return s.conclude(c.Txn, s.collectVotes(c.Txn, outcome.Answer))
	}
	return outcome, err
}

// submitWhenUnlocked submits a command until no lock blocks it. It waits outside the log, because apply must not block.
func (s *Server) submitWhenUnlocked(c Command) (Outcome, error) {
	deadline := time.Now().Add(wait)
	for {
		var blocked bool
		var unlocked chan struct{}
		s.replica.View(func() { blocked, unlocked = s.shard.Blocks(c.Txn), s.shard.unlocked })
		if blocked {
			select {
			case <-unlocked:
			case <-time.After(time.Until(deadline)):
				return Outcome{}, &Error{Timeout, "a key is locked"}
			}
		} else if outcome, err := s.replica.Submit(c, time.Until(deadline)); err != nil || !outcome.Blocked {
			return outcome, err
		}
	}
}

// collectVotes prepares the other range, and returns the decision to propose.
func (s *Server) collectVotes(t Txn, ours Answer) Answer {
	if !ours.Committed() {
		return ours
	}
	vote, err := s.Run(t.Ranges()[1], Command{Kind: "prepare", Txn: t}, prepareWait)
	if err != nil {
		return gaveUp
	}
	theirs := vote.Answer
	if !theirs.Committed() {
		return theirs
	}
	var both Answer
	for _, op := range t.Ops {
		from := &theirs
		if op.Range() == s.Group {
			from = &ours
		}
		both.Results, from.Results = append(both.Results, from.Results[0]), from.Results[1:]
	}
	return both
}

// conclude logs a proposal, and returns the decision that the log holds. The client need not wait for the other range to
// learn the decision, because that range's locks hide the old lists until then.
func (s *Server) conclude(t Txn, proposal Answer) (Outcome, error) {
	outcome, err := s.replica.Submit(Command{Kind: "decide", Txn: t, Answer: proposal}, wait)
	if err == nil {
		go s.resolve(t, outcome.Answer)
	}
	return outcome, err
}

// resolve delivers a decision to the other range, and then deletes the record. If it fails, sweep tries again.
func (s *Server) resolve(t Txn, decision Answer) {
	decision.Results = nil
	if _, err := s.Run(t.Ranges()[1], Command{Kind: "resolve", Txn: t, Answer: decision}, prepareWait); err == nil {
		s.replica.Submit(Command{Kind: "forget", Txn: Txn{Session: t.Session, Number: t.Number}}, wait)
	}
}

// sweep finishes the transactions whose records are older than prepareWait. The node that began them may have crashed.
func (s *Server) sweep() {
	var old map[string]bool
	for {
		time.Sleep(prepareWait)
		leading, present := s.replica.Leading(), map[string]bool{}
		s.replica.View(func() {
			for id, r := range s.shard.records {
				present[id] = true
				switch {
				case !leading || !old[id]:
				case r.Decision == nil:
					go s.conclude(r.Txn, gaveUp)
				default:
					go s.resolve(r.Txn, *r.Decision)
				}
			}
		})
		old = present
	}
}
