package multimaster

import (
	"slices"
	"strings"
)

// A session is a range's record of one client session.
type session struct {
	Number uint64 // of the last transaction admitted here
	Answer memory

	at         uint64 `inspect:"-"` // like cell.at
	generation uint64 `inspect:"-"` // of the table that may change the session in place
	bytes      int    `inspect:"-"` // its share of the table's size
	overhead   int    `inspect:"-"` // and of the table's overhead
}

// A sessionTable holds the sessions of a range, with their checksum and size. A clone shares each session until either
// table changes it.
type sessionTable struct {
	table[session] `inspect:"inline"`
	generation     uint64         `inspect:"-"` // rises with each clone
	open           entry[session] `inspect:"-"` // the last result of edit
	closed         totals         `inspect:"-"` // of all other sessions
	overhead       int            `inspect:"-"` // bytes that the sessions take in memory, beyond those in a snapshot
}

// find returns a session that the caller must not change, or nil.
func (t *sessionTable) find(name string) *session {
	if t.open.value != nil && t.open.key == name {
		return t.open.value
	}
	return t.get(name).value
}

// edit returns a session for the log entry at the given index, and creates it if necessary. The caller may change the
// session until the next call of edit, totals or clone.
func (t *sessionTable) edit(name string, index uint64) *session {
	if t.open.value == nil || t.open.key != name {
		t.close()
		t.open = t.take(name)
	}
	t.open.value.at = index
	return t.open.value
}

// take returns a session that no clone shares, and subtracts it from the totals.
func (t *sessionTable) take(name string) entry[session] {
	e := t.get(name)
	if e.value == nil {
		e = entry[session]{strings.Clone(name), &session{generation: t.generation}} // name points into a log entry
		t.set(e.key, e.value)
		return e
	}
	t.closed.add(totals{sum: -e.value.sum(name), keys: -1, bytes: -e.value.bytes})
	if e.value.generation != t.generation {
		own := *e.value
		own.generation = t.generation
		own.Answer.Earlier = slices.Clone(own.Answer.Earlier)
		e.value = &own
		t.set(e.key, e.value)
	}
	return e
}

// close adds the open session to the totals.
func (t *sessionTable) close() {
	name, s := t.open.key, t.open.value
	if s == nil {
		return
	}
	const perSession, perEarlier = 32, 14 // bytes in a snapshot
	earlier := s.Answer.Earlier
	s.bytes = perSession + len(name) + replyBytes(s.Answer.reply) + perEarlier*len(earlier)
	overhead := sessionOverhead + replyOverhead(s.Answer.reply) + earlierOverhead*len(earlier)
	for _, a := range earlier[max(0, len(earlier)-repliesKept):] {
		s.bytes += replyBytes(a.Reply)
		overhead += replyOverhead(a.Reply)
	}
	t.overhead += overhead - s.overhead
	s.overhead = overhead
	t.closed.add(totals{sum: s.sum(name), keys: 1, bytes: s.bytes})
	t.open = entry[session]{}
}

func (t *sessionTable) totals() totals {
	t.close()
	return t.closed
}

// recount computes the totals from the sessions.
func (t *sessionTable) recount() (found totals) {
	t.close()
	for name, s := range t.from("") {
		found.add(totals{s.sum(name), 1, s.bytes})
	}
	return found
}

// bytes returns the approximate size in memory. It may be called while a session is being edited.
func (t *sessionTable) bytes() int {
	size := t.closed.bytes + t.overhead
	if s := t.open.value; s != nil {
		size += s.bytes
	}
	return size
}

// clone returns a copy in constant time.
func (t *sessionTable) clone() sessionTable {
	t.close()
	t.generation++
	return sessionTable{table: t.table.clone(), generation: t.generation, closed: t.closed, overhead: t.overhead}
}

// session returns a session that the current log entry may change; see sessionTable.edit.
func (m *machine) session(name string) *session { return m.sessions.edit(name, m.group.index) }
