package multimaster

import (
	"iter"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// This file sends a range that is larger than one part to its next owner; arrival.go receives it.
//
// The owner copies the range in passes while it still serves it, as in the live migration of a virtual machine (Clark
// et al., NSDI 2005). A pass sends the keys and sessions that have changed since the previous pass started. Once a pass
// is short, the owner seals the range. The final pass also sends the transactions in progress.
//
// The target logs each part together with the progress of the copy. Progress refers only to keys and to the owner's log,
// so any leader of the owner can resume from it.

// A progress says how much of a range the target has stored.
type progress struct {
	Group string `json:"group"` // the owner
	End   string `json:"end"`   // the range's upper bound; a split invalidates the copy
	Parts int    `json:"parts"`

	Since   uint64 `json:"since"`   // the target has all changes before this index of the owner's log
	Started uint64 `json:"started"` // the value of Since after the current pass
	Final   bool   `json:"final"`   // the pass started after the seal
	Phase   phase  `json:"phase"`
	Key     string `json:"key"`  // the next key or session
	Txns    int    `json:"txns"` // the number of transactions in progress that the target has
}

type phase uint8

const (
	betweenPasses phase = iota
	copyingKeys
	copyingSessions
	copyingTxns
	copied
)

// A rangePart takes the target from one progress to the next. Without Data, it only requests the progress. The reply is
// partsStored, or Adopted once the target owns the range.
type rangePart struct {
	Range string   `json:"range"`
	Epoch uint64   `json:"epoch"` // the range's epoch after the move
	From  progress `json:"from"`
	To    progress `json:"to"`
	Data  []byte   `json:"data,omitempty"` // a savedRange
}

// patience returns the timeouts for replicated.Design.Patience. A target may take long to store a large part, and a
// second copy would only slow it further.
func (p rangePart) patience() (silence, whole time.Duration) {
	if len(p.Data) < windowBytes/windowPartsMax {
		return 0, 0
	}
	return time.Second, 3 * time.Second
}

type partsStored struct {
	Progress progress `json:"progress"`
}

// A move is the state of a copy at the owner's leader.
type move struct {
	to      string
	stored  progress // as the target reported it
	unsure  bool     // a part got no reply, so stored may be outdated
	waiting bool     // a window is in flight
	ready   bool     // the range can be sealed

	windows    int // that have ended
	passStart  int // the value of windows when this pass started
	passBefore int // the number of windows in the previous pass
}

// shortPass is the number of windows in a pass after which the range is sealed.
const shortPass = 2

// moveTo returns the copy to a group, and starts one if necessary.
func (m *machine) moveTo(group string) *move {
	if m.move == nil || m.move.to != group {
		m.move = &move{to: group, stored: progress{Group: m.group.Name, End: m.to}}
	}
	return m.move
}

// copying reports whether the range is being copied ahead of its seal.
func (m *machine) copying() bool { return m.stage == owned && m.move != nil && !m.move.ready }

// fits reports whether the whole range fits in the given number of parts.
func (m *machine) fits(parts int) bool {
	all := m.sessions.totals()
	all.add(m.store.totals)
	b := budget{used: 1 + all.bytes + sentBytes*all.keys, limit: parts * m.n().partBytes}
	return b.used <= b.limit && m.cutTxns(&progress{}, &b, &savedRange{})
}

// sendWindow sends the next parts, unless some are in flight.
func (m *machine) sendWindow(env nodes.Env, mv *move) {
	if mv.waiting || mv.stored.Started > m.group.index+1 { // a later leader has continued the copy
		return
	}
	mv.waiting = true
	parts, window, g := m.window(mv), mv.windows, m.group
	for i, p := range parts {
		g.n.groups.Ask(env, mv.to, p, func(env nodes.Env, answer any) {
			current := g.n.group(g.Name) == g && g.ranges[m.name] == m
			if current && m.move == mv && mv.windows == window {
				m.onStored(env, mv, parts[i:], answer)
			}
		})
	}
}

// window returns the next parts of the current pass.
func (m *machine) window(mv *move) (parts []rangePart) {
	p := rangePart{Range: m.name, Epoch: m.epoch, From: mv.stored, To: mv.stored}
	if m.stage == owned {
		p.Epoch++
	}
	if mv.unsure {
		return []rangePart{p}
	}
	for range m.n().windowParts {
		p.Data = marshal(m.cut(&p.To, m.n().partBytes))
		parts = append(parts, p)
		p.From = p.To
		if p.To.Phase == betweenPasses || p.To.Phase == copied {
			break
		}
	}
	return parts
}

// onStored handles the reply to rest[0]. The other elements are the later parts of its window.
func (m *machine) onStored(env nodes.Env, mv *move, rest []rangePart, answer any) {
	reply, answered := answer.(partsStored)
	at := slices.IndexFunc(rest, func(p rangePart) bool { return p.To == reply.Progress })
	if at >= 0 && at < len(rest)-1 {
		return
	}
	mv.windows++
	mv.waiting = false
	switch _, adopted := answer.(Adopted); {
	case adopted && m.stage == sealed:
		m.handing = true
		m.taken(env)
	case !answered && mv.unsure && m.stage == owned:
		m.move = nil // the target is unreachable; a repeated request resumes the copy
	case !answered:
		mv.unsure = true
	case at < 0 || mv.unsure: // the next tick continues
		env.Reached("multi-master: an interrupted move was resumed")
		mv.stored, mv.unsure = reply.Progress, false
	default:
		mv.stored = reply.Progress
		if m.copying() && mv.stored.Phase == betweenPasses && mv.endPass() {
			env.Reached("multi-master: a range was copied ahead of its seal")
			mv.ready = true
			m.lead.grant(env, &command{Kind: seal, Epoch: m.epoch + 1, To: mv.to})
		} else {
			m.sendWindow(env, mv)
		}
	}
}

// endPass reports whether another pass before the seal is useless, because passes are short or no longer shrink.
func (mv *move) endPass() bool {
	took, before := mv.windows-mv.passStart, mv.passBefore
	mv.passStart, mv.passBefore = mv.windows, took
	return took <= shortPass || before > 0 && took >= before
}

// cut returns the part that follows p, and advances p.
func (m *machine) cut(p *progress, bytes int) savedRange {
	s, b := m.header(), &budget{limit: bytes}
	p.Parts++
	if p.Phase == betweenPasses {
		p.Started = m.group.index + 1
		p.Final = m.stage == sealed
		p.Phase = copyingKeys
	}
	if p.Phase == copyingKeys && m.cutKeys(p, b, &s) {
		p.Phase, p.Key = copyingSessions, ""
	}
	if p.Phase == copyingSessions && m.cutSessions(p, b, &s) {
		p.Phase, p.Key = copyingTxns, ""
	}
	if p.Phase == copyingTxns && !p.Final {
		p.Phase, p.Since = betweenPasses, p.Started
	}
	if p.Phase == copyingTxns && m.cutTxns(p, b, &s) {
		p.Phase = copied
	}
	return s
}

// cutKeys, cutSessions and cutTxns add items to s while they fit, and report whether they have reached the last item.
func (m *machine) cutKeys(p *progress, b *budget, s *savedRange) bool {
	for key, c := range m.candidates(p.Key, p.Since) {
		changed := c.at >= p.Since
		if !b.take(cellBytes(key, c.list), changed) {
			p.Key = key
			return false
		}
		if changed {
			s.Cells = append(s.Cells, c.saved(key))
		}
	}
	return true
}

// candidates iterates over cells from a key on, among them all that were written at or after a log index. If those are
// few, the feed names them, so that the final pass need not scan the range.
func (m *machine) candidates(from string, since uint64) iter.Seq2[string, *cell] {
	older := m.feed.upTo(max(since, 1) - 1)
	if since == 0 || older == 0 || len(m.feed.changes)-older > blockKeys {
		return m.store.from(from, func(b *block) bool { return b.at >= since })
	}
	latest := newTable[cell]()
	for _, w := range m.feed.changes[older:] {
		latest.set(w.key, w.cell)
	}
	return latest.from(from)
}

func (m *machine) cutSessions(p *progress, b *budget, s *savedRange) bool {
	m.sessions.close()
	for name, v := range m.sessions.from(p.Key) {
		changed := v.at >= p.Since
		if !b.take(v.bytes, changed) {
			p.Key = name
			return false
		}
		if changed {
			s.Sessions, s.Usage = append(s.Sessions, v.saved(name)), append(s.Usage, v.Answer.usage)
		}
	}
	return true
}

func (m *machine) cutTxns(p *progress, b *budget, s *savedRange) bool {
	seen := 0
	next := func(bytes int) bool {
		seen++
		if seen != p.Txns+1 || !b.take(bytes, true) {
			return false
		}
		p.Txns++
		return true
	}
	for _, held := range m.parts() {
		if next(programBytes(held.ID, held.Ops)) {
			s.Prepared = append(s.Prepared, *held)
		}
	}
	for _, w := range m.queue {
		if next(programBytes(w.command.ID, w.command.Ops)) {
			s.Queue = append(s.Queue, w.command)
		}
	}
	for _, r := range m.sortedRecords() {
		if next(programBytes(r.ID, r.Ops) + replyBytes(&r.Reply)) {
			s.Records = append(s.Records, new(*r))
		}
	}
	return p.Txns >= seen
}

// onOffered starts a move that the target has accepted, or passes the target's refusal on.
func (l *leader) onOffered(env nodes.Env, to string, answer any) {
	switch _, ready := answer.(Ready); {
	case ready && l.fits(l.n().windowParts):
		l.grant(env, &command{Kind: seal, Epoch: l.epoch + 1, To: to})
	case ready:
		mv := l.moveTo(to)
		mv.ready = false
		l.sendWindow(env, mv)
	case exceedsQuota(answer):
		lead := l.group.lead
		lead.Read(env, func(env nodes.Env, leads bool) { // a later leader may have moved the range there
			if leads && l.machine.lead == l {
				lead.Reply(env, l.wait(moving+to), func(*replicated.Waiter) any { return answer })
			}
		})
	}
}
