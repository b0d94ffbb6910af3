package multimaster

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A client may reuse a number, or send several numbers at once, so an ID alone does not identify a transaction. A home
// range admits one transaction per ID, and recognizes its retries by a fingerprint of the steps. An ID and a
// coordinator therefore identify a transaction at its participants.

// A range keeps this many earlier transactions of each session, and the replies of the latest of them. Snapshots and
// moves carry these replies, so a large one is kept only until the session's next transaction.
const (
	fingerprintsKept = 256
	repliesKept      = 16
	replyKeptMax     = 16 << 10 // bytes; see resultSize
)

// A memory is the state that a range keeps for a session, besides the number of the last transaction admitted here.
type memory struct {
	reply    *Reply // the reply to that transaction, once known
	prepared uint64 // number of the last transaction prepared or resolved here
	attempt  uint64 // and its attempt
	usage    `inspect:"-"`
}

// A usage records which transactions have used a session's numbers. Only checked commands fill it. Checksums omit it,
// so that they agree with those of earlier releases.
type usage struct {
	Fingerprint uint64     `cbor:"1,keyasint,omitempty"` // of the last admitted transaction; 0 if it is unknown
	Coordinator string     `cbor:"2,keyasint,omitempty"` // of the last prepared or resolved one; "" if it is unknown
	Earlier     []admitted `cbor:"3,keyasint,omitempty"` // in the order of their numbers
	Forgotten   uint64     `cbor:"4,keyasint,omitempty"` // the highest admitted number that Earlier lacks
}

// An admitted is a transaction that was executed or started in this range.
type admitted struct {
	_           struct{} `cbor:",toarray"`
	Number      uint64
	Fingerprint uint64
	Reply       *Reply // nil while it is in progress, and once the reply has been dropped
}

// fingerprint returns a hash of a program, which is never 0. Snapshots store it, so it must not change.
func fingerprint(ops []Op) (h uint64) {
	for i := range ops {
		op := &ops[i]
		for _, field := range [...]uint64{
			pack.Hash(string(op.F)), pack.Hash(op.Key), pack.Hash(op.To), uint64(op.Value), uint64(op.Old),
			uint64(op.Low), uint64(op.High), uint64(op.Skip)<<32 | uint64(op.Limit),
		} {
			h = pack.Mix(h ^ field)
		}
	}
	return max(h, 1)
}

// admit reports whether a transaction is new to this range, and if so records it as the session's latest. Otherwise it
// answers the requests that wait for the transaction.
func (m *machine) admit(env nodes.Env, c *command) bool {
	s, number := m.session(c.ID.Session), c.ID.Number
	switch {
	case number < max(s.Number, s.Answer.prepared):
		env.Reached("multi-master: a straggler was refused")
		m.lead.repeat(env, c, AbortStaleSession)
	case number == s.Number && m.bug == dedupInMemory:
		s.Answer.reply = nil
		return true
	case number == s.Number:
		env.Reached("multi-master: a duplicate was answered from the session")
		m.lead.repeat(env, c, abortReused)
	case number == s.Answer.prepared && c.Checked: // a transaction is admitted before it is prepared
		m.lead.repeat(env, c, abortReused)
	default:
		advance(s, c)
		return true
	}
	return false
}

// advance makes c the last transaction of its session.
func advance(s *session, c *command) {
	u := &s.Answer.usage
	switch {
	case !c.Checked:
		*u = usage{Coordinator: u.Coordinator}
	case u.Fingerprint == 0:
		u.Forgotten = s.Number
	default:
		u.push(admitted{Number: s.Number, Fingerprint: u.Fingerprint, Reply: ifSmall(s.Answer.reply)})
	}
	if c.Checked {
		u.Fingerprint = fingerprint(c.Ops)
	}
	s.Number, s.Answer.reply = c.ID.Number, nil
}

// ifSmall returns r, or nil if r is too large to keep for an earlier transaction.
func ifSmall(r *Reply) *Reply {
	if r == nil || totalSize(r.Results) > replyKeptMax {
		return nil
	}
	return r
}

// push appends a transaction to Earlier, and drops the reply and the transaction that have become too old.
func (u *usage) push(a admitted) {
	if len(u.Earlier) == fingerprintsKept {
		u.Forgotten = u.Earlier[0].Number
		u.Earlier = u.Earlier[1:]
	}
	if old := len(u.Earlier) - repliesKept; old >= 0 {
		u.Earlier[old].Reply = nil
	}
	u.Earlier = append(u.Earlier, a)
}

// find returns the earlier transaction with the given number, or nil.
func (u *usage) find(number uint64) *admitted {
	if i := slices.IndexFunc(u.Earlier, func(a admitted) bool { return a.Number == number }); i >= 0 {
		return &u.Earlier[i]
	}
	return nil
}

// answer stores a transaction's reply in its session and sends it.
func (m *machine) answer(env nodes.Env, id ID, ops []Op, r Reply) {
	if s := m.session(id.Session); s.Number == id.Number {
		s.Answer.reply = &r
	} else if a := s.Answer.find(id.Number); a != nil {
		a.Reply = ifSmall(&r)
	}
	m.lead.reply(env, id, ops, r)
}

// recall reports whether this range may have admitted a transaction, and returns the reply if that is stored.
func (m *machine) recall(id ID, ops []Op) (reply *Reply, perhaps bool) {
	s := m.sessions.find(id.Session)
	if s == nil || id.Number == 0 || id.Number > s.Number {
		return nil, false
	}
	u := &s.Answer.usage
	if id.Number == s.Number {
		return s.Answer.reply, u.Fingerprint == 0 || u.Fingerprint == fingerprint(ops)
	}
	if a := u.find(id.Number); a != nil {
		return a.Reply, a.Fingerprint == fingerprint(ops)
	}
	return nil, u.Fingerprint == 0 || id.Number <= u.Forgotten
}

// verdict returns the answer to a transaction that cannot run now or later, for the given reason. That answer is an
// abort only if no earlier attempt can have committed.
func (m *machine) verdict(id ID, ops []Op, reason string) any {
	switch reply, perhaps := m.recall(id, ops); {
	case !perhaps:
		return Executed{Range: m.name, Reply: Reply{Abort: reason}}
	case reply != nil:
		return Executed{Range: m.name, Reply: *reply}
	}
	return replicated.NotNow{Why: fmt.Sprintf("%s: the session has gone past number %d, whose outcome is no longer "+
		"stored; do not retry, and use a higher number or a new session", CauseStaleSession, id.Number)}
}

// repeat answers the requests for a transaction that was not admitted, unless an earlier attempt is still in progress.
func (l *leader) repeat(env nodes.Env, c *command, reason string) {
	if l == nil {
		return
	}
	same := func(w waiter) bool {
		return w.command.Kind == execute && w.command.ID == c.ID && slices.Equal(w.command.Ops, c.Ops)
	}
	r := l.records[c.ID]
	if r != nil && r.State == pending && slices.Equal(r.Ops, c.Ops) || slices.ContainsFunc(l.queue, same) {
		return
	}
	l.answerAll(env, c.ID, c.Ops, l.verdict(c.ID, c.Ops, reason))
}

// reused reports whether, in this range, the ID of a prepare or a resolve belongs to another coordinator's transaction.
func (m *machine) reused(c *command) bool {
	s := m.sessions.find(c.ID.Session)
	if s == nil || !c.Checked {
		return false
	}
	if p := m.prepared[c.ID]; p != nil {
		return p.Coordinator != c.Coordinator
	}
	for _, w := range m.queue {
		if w.command.Kind == prepare && w.command.ID == c.ID {
			return w.command.Coordinator != c.Coordinator
		}
	}
	if c.ID.Number == s.Answer.prepared && s.Answer.Coordinator != "" {
		return s.Answer.Coordinator != c.Coordinator
	}
	return c.ID.Number == s.Number && c.Coordinator != m.name
}

// attempted records the attempt of a prepare or a resolve as the session's last.
func (s *memory) attempted(c *command) {
	s.prepared, s.attempt, s.Coordinator = c.ID.Number, c.Attempt, ""
	if c.Checked {
		s.Coordinator = strings.Clone(c.Coordinator) // it points into a log entry
	}
}
