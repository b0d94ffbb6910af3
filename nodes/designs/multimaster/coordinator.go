package multimaster

import (
	"slices"

	"faultlab/nodes"
)

// This file implements two-phase commit, which the leader of the coordinating group drives. The record is logged before any
// Prepare is sent, and the decision before any Resolve. A new leader therefore finds every transaction that may hold locks, and
// either requests the votes again or resends the decision. Both steps are idempotent.

// A drive is one leader's in-memory progress on a record.
type drive struct {
	r       *record
	parts   []string // names of the participants, as of this attempt
	done    []bool   // by participant: it voted yes in this attempt or, after the decision, acknowledged the outcome
	read    []bool   // by participant: its results are in
	results []Result
	age     int  // ticks since this leader started driving the record
	ticks   int  // since this attempt was first sent
	quiet   int  // ticks since messages were last sent
	decided bool // the decision is proposed or logged
	backoff int  // ticks until the next attempt is sent
	silent  bool // messages have been resent in the current phase
	hops    int  // redirections followed since the last tick

	mark uint64 // the highest mark among the votes

	rejectedBy string // the participant that ended this attempt by wait-die; it holds no lock, and so needs no Resolve

	late *command // bug decideBeforeLog: a decision that was announced but is not yet proposed
}

// drive starts driving a record: it requests votes, or sends the outcome if the record is decided.
func (l *leader) drive(env nodes.Env, r *record) {
	if l == nil {
		return
	}
	d := &drive{r: r, results: make([]Result, len(r.Ops))}
	d.with(r.Parts)
	d.decided = r.State != pending
	l.drives = append(l.drives, d)
	l.send(env, d)
}

// with starts an attempt with the given participants.
func (d *drive) with(parts []string) {
	d.parts, d.done, d.read = parts, make([]bool, len(parts)), make([]bool, len(parts))
}

// keys returns how many of the transaction's keys belong to participant i.
func (d *drive) keys(i int) uint64 {
	return uint64(len(keys(d.r.Ops, func(key string) bool { return partOf(d.parts, key) == i })))
}

// send sends the current Prepare or Resolve to each participant that has not answered it.
func (l *leader) send(env nodes.Env, d *drive) {
	d.quiet = 0
	for i := range d.parts {
		l.sendTo(env, d, i)
	}
}

func (l *leader) sendTo(env nodes.Env, d *drive, i int) {
	switch p := d.parts[i]; {
	case d.done[i]:
	case d.r.State == pending:
		env.Send(l.n().leaderOf(p), Prepare{
			Range: p, Coordinator: l.name, ID: d.r.ID, Attempt: d.r.Attempt, Priority: d.r.Priority, Keys: d.keys(i), Ops: d.r.Ops,
			Place: l.place(),
		})
	default:
		l.sendResolve(env, p, d.r.ID, d.r.Attempt, d.r)
	}
}

// redirected immediately resends the unanswered messages for the named range, whose leader has changed. To avoid loops, a
// transaction follows at most two redirections per tick.
func (l *leader) redirected(env nodes.Env, name string) {
	for _, d := range l.drives {
		if d.hops >= 2 || d.backoff > 0 || d.decided && d.r.State == pending {
			continue
		}
		for i, p := range d.parts {
			if p == name && !d.done[i] {
				d.hops++
				l.sendTo(env, d, i)
			}
		}
	}
}

// sendResolve sends the outcome of an attempt to a participant: commit if r is committed, and abort if it is not or r is nil.
func (l *leader) sendResolve(env nodes.Env, to string, id ID, attempt uint64, r *record) {
	o := Resolve{Range: to, Coordinator: l.name, ID: id, Attempt: attempt}
	if r != nil && r.State == committed {
		o.Commit, o.Mark = true, r.Mark
	}
	env.Send(l.n().leaderOf(to), o)
}

func (l *leader) find(id ID) *drive {
	for _, d := range l.drives {
		if d.r.ID == id {
			return d
		}
	}
	return nil
}

// askPrepare proposes a coordinator's Prepare to the participant's log. askResolve does the same for a Resolve.
func (l *leader) askPrepare(env nodes.Env, p Prepare) {
	c := &command{
		Kind: prepare, ID: p.ID, Attempt: p.Attempt, Ops: p.Ops, Priority: p.Priority, Coordinator: p.Coordinator,
		Keys: p.Keys, Checked: true,
	}
	if l.draining > 0 && l.find(p.ID) == nil { // transactions that this range coordinates must finish before the split
		defer l.checkAnswered(c, l.votes())
		l.vote(env, c, Vote{Conflict: true, Reason: "the range is to be split"})
		return
	}
	if refusal, over := l.overQuota(p.ID, p.Ops); over && l.prepared[p.ID] == nil && !l.waits(p.ID) {
		l.vote(env, c, Vote{Reason: refusal.Why})
		return
	}
	if l.bug == voteNotPersisted {
		if results, abort := l.store.run(p.Ops, true); abort == "" && !l.blocked(p.Ops) {
			l.vote(env, c, Vote{Yes: true, Results: results})
		}
	}
	l.propose(env, c)
}

func (l *leader) askResolve(env nodes.Env, r Resolve) {
	l.propose(env, &command{
		Kind: resolve, ID: r.ID, Attempt: r.Attempt, Commit: r.Commit, Coordinator: r.Coordinator, Mark: r.Mark,
		Checked: true,
	})
}

// vote and resolved reply to the coordinator. The machine calls them while it applies entries, and l is nil on a follower.
func (l *leader) vote(env nodes.Env, c *command, v Vote) {
	if l == nil {
		return
	}
	l.voted++
	l.checkVote(c, v)
	v.Range, v.Participant, v.ID, v.Attempt = c.Coordinator, l.name, c.ID, c.Attempt
	env.Send(l.n().leaderOf(c.Coordinator), v)
}

func (l *leader) resolved(env nodes.Env, c *command) {
	if l != nil {
		env.Send(l.n().leaderOf(c.Coordinator), Resolved{Range: c.Coordinator, Participant: l.name, ID: c.ID, Attempt: c.Attempt})
	}
}

// divided notifies a coordinator that its Prepare covers keys that have been split off. A child may have been split again,
// so the vote also has this node's view of the transaction's ranges. Otherwise each level of splits would cost an attempt.
func (l *leader) divided(env nodes.Env, c *command) {
	if l == nil {
		return
	}
	// The vote repeats these places. Without this message, saved plans with a split would replay differently.
	if len(l.children) > 0 {
		env.Send(l.n().leaderOf(c.Coordinator), Moved{Places: l.children})
	}
	places := slices.Clone(l.children)
	for _, r := range l.layout.Participants(c.Ops) {
		places = append(places, Place{r.Name, r.Epoch, r.Group})
	}
	l.vote(env, c, Vote{Conflict: true, Reason: "the range has been split", Places: places})
}

// onVote counts a vote; the last yes, or the first no, decides.
func (l *leader) onVote(env nodes.Env, v Vote) {
	l.n().moved(env, Moved{Places: v.Places})
	d := l.find(v.ID)
	if d == nil || d.decided || v.Attempt != d.r.Attempt {
		return
	}
	i := slices.Index(d.parts, v.Participant)
	switch {
	case i < 0:
	case v.Yes:
		d.done[i] = true
		l.take(d, i, v.Results)
		d.mark = max(d.mark, v.Mark)
		if !slices.Contains(d.done, false) {
			l.decideNow(env, d, d.unanimous())
		}
	case v.Conflict && d.age < l.n().retryTicks:
		if v.Reason == abortOlderLock {
			d.rejectedBy = v.Participant
		}
		l.decideNow(env, d, command{Again: true, Parts: l.parties(d.r.Ops)})
	default:
		l.decideNow(env, d, command{Reply: Reply{Abort: v.Reason}})
	}
}

// unanimous returns the decision after all participants have voted yes.
func (d *drive) unanimous() command {
	if totalSize(d.results) > resultsMax {
		return command{Reply: Reply{Abort: abortResults}}
	}
	return command{Commit: true, Reply: Reply{Results: d.results}}
}

// take copies the results of participant i into d.
func (l *leader) take(d *drive, i int, results []Result) {
	if d.read[i] && l.bug == blindRetry {
		return
	}
	d.read[i] = true
	for k := range results {
		if partOf(d.parts, d.r.Ops[k].Key) == i {
			d.results[k] = results[k]
		}
	}
}

func (l *leader) decideNow(env nodes.Env, d *drive, c command) {
	d.decided = true
	c.Kind, c.ID, c.Attempt = decide, d.r.ID, d.r.Attempt
	if c.Commit {
		c.Mark = d.mark + 1
	}
	if l.bug == decideBeforeLog && c.Commit {
		l.reply(env, c.ID, d.r.Ops, c.Reply)
		for _, p := range d.parts {
			l.sendResolve(env, p, c.ID, c.Attempt, &record{State: committed, Mark: c.Mark})
		}
		d.late = &c
		return
	}
	l.propose(env, &c)
}

// again aborts the previous attempt and schedules the next one after a random backoff.
func (l *leader) again(env nodes.Env, r *record) {
	if l == nil {
		return
	}
	d := l.find(r.ID)
	for _, p := range d.parts {
		if p != d.rejectedBy {
			l.sendResolve(env, p, r.ID, r.Attempt-1, nil)
		}
	}
	d.rejectedBy = ""
	if !slices.Equal(d.parts, r.Parts) {
		d.with(r.Parts)
	}
	clear(d.done)
	d.decided, d.silent = false, false
	d.backoff = 1 + env.Rand().IntN(int(min(r.Attempt, 5)))
}

// decided sends the logged decision to the participants.
func (l *leader) decided(env nodes.Env, r *record) {
	if l == nil {
		return
	}
	d := l.find(r.ID)
	clear(d.done)
	d.decided, d.silent = true, false
	l.send(env, d)
}

func (l *leader) onResolved(v Resolved) {
	d := l.find(v.ID)
	if d == nil || d.r.State == pending || v.Attempt != d.r.Attempt {
		return
	}
	for i, p := range d.parts {
		d.done[i] = d.done[i] || p == v.Participant
	}
	if !slices.Contains(d.done, false) {
		l.drives = slices.DeleteFunc(l.drives, func(o *drive) bool { return o == d })
		l.forget = append(l.forget, v.ID)
	}
}

// onQuery replies to a participant that timed out waiting for an outcome. It aborts the transaction if that is still undecided.
func (l *leader) onQuery(env nodes.Env, from nodes.ID, q Query) {
	l.n().heard(q.Participant, from)
	r := l.records[q.ID]
	switch {
	case r == nil:
		// A record exists before any Prepare. So either the transaction is finished and forgotten, or this node no longer
		// leads.
		l.group.lead.Read(env, func(env nodes.Env, ok bool) {
			if lead := l.lead; ok && lead != nil && lead.records[q.ID] == nil {
				lead.sendResolve(env, q.Participant, q.ID, q.Attempt, nil)
			}
		})
	case q.Attempt < r.Attempt:
		l.sendResolve(env, q.Participant, q.ID, q.Attempt, nil)
	case r.State != pending:
		l.sendResolve(env, q.Participant, q.ID, q.Attempt, r)
	default:
		if d := l.find(q.ID); !d.decided {
			env.Reached("multi-master: a participant forced an abort")
			l.decideNow(env, d, command{Reply: Reply{Abort: AbortQueried}})
		}
	}
}

// driveTick resends unanswered messages, and stops waiting for votes after the resolve timeout.
func (l *leader) driveTick(env nodes.Env) {
	for _, d := range l.drives {
		d.age++
		d.ticks++
		d.quiet++
		d.hops = 0
		if d.late != nil {
			l.propose(env, d.late)
			d.late = nil
		}
		switch {
		case d.backoff > 0:
			d.backoff--
			if d.backoff == 0 {
				d.ticks = 0
				l.send(env, d)
			}
		case d.r.State == pending && d.decided && d.ticks < 3*l.n().resolveTicks: // the decision is still being replicated
		case d.r.State == pending && d.ticks >= l.n().resolveTicks:
			d.ticks = l.n().resolveTicks // only the first decision in the log counts, so proposing another is safe
			env.Reached("multi-master: a coordinator gave up on votes")
			l.decideNow(env, d, command{Reply: Reply{Abort: AbortVoteTimeout}})
		case d.quiet >= l.n().resendTicks:
			for i, p := range d.parts {
				if !d.done[i] && d.silent {
					l.n().doubt(p)
				}
			}
			d.silent = true
			l.send(env, d)
		}
	}
}
