package replicated

import "faultlab/nodes"

// Once names a request, so that it is done once, however often and wherever it is asked. Numbers of a session rise, and a
// session asks for one thing at a time; a group remembers its last answer for ever. A request type embeds it, or has a
// method Name of its own that returns one. Without a session a request has no name, and is done as often as it is asked.
type Once struct {
	Session string `json:"session,omitempty" doc:"The name of the client's session."`
	Number  uint64 `json:"number,omitempty" doc:"The number of the request in its session. A retry has the same number, and is applied at most once."`
}

// Name returns the name.
func (o Once) Name() Once { return o }

// A once is a request that may have a name.
type once interface{ Name() Once }

// embedsOnce is a request that embeds Once. It matches even if a field called Name hides the method Name.
type embedsOnce interface{ embedded() Once }

func (o Once) embedded() Once { return o }

// Sessions is what a state remembers of its clients, by the names of their sessions. A group has one, with answers as they
// were sent; a state whose parts go from group to group keeps one for each part, with what it needs to answer again.
type Sessions[A any] map[string]*Last[A]

// Last is the last request of a session.
type Last[A any] struct {
	_      struct{} `cbor:",toarray"`
	Number uint64
	Answer A
}

// Of returns the last request of a session, of number 0 if there was none.
func (s Sessions[A]) Of(session string) *Last[A] {
	if s[session] == nil {
		s[session] = &Last[A]{}
	}
	return s[session]
}

// A Turn says how a request stands to the last one of its session.
type Turn int

const (
	Straggler Turn = iota // it is older, and nobody waits for it any more
	Duplicate             // it is the last one itself
	Fresh                 // it is the next one
)

// Admit says whose turn it is. A fresh one becomes the last, and the caller sets its answer.
func (s Sessions[A]) Admit(o Once) (*Last[A], Turn) {
	known := s[o.Session] != nil
	last := s.Of(o.Session)
	switch {
	case known && o.Number == last.Number:
		return last, Duplicate
	case o.Number < last.Number:
		return last, Straggler
	}
	last.Number = o.Number
	return last, Fresh
}

// do does a request of the log, and returns the answer.
func (m *member) do(env nodes.Env, request any) parcel {
	if _, ours := request.(Snapshot); ours {
		m.log.SnapshotSoon()
		env.Reached("replicated: a snapshot was asked for")
		return m.n.words.wrap(Done{})
	}
	var o Once
	switch r := request.(type) {
	case once:
		o = r.Name()
	case embedsOnce:
		o = r.embedded()
	}
	if o.Session == "" {
		return parcel{words: m.n.words, body: m.state.Do(env, request)}
	}
	sessions := m.sessions
	if m.n.bug == DedupInMemory {
		if sessions = (Sessions[[]byte]{}); m.lead != nil {
			sessions = m.lead.memory
		}
	}
	last, turn := sessions.Admit(o)
	switch turn {
	case Duplicate:
		env.Reached("replicated: a duplicate was answered from the session")
		return parcel{bytes: last.Answer}
	case Straggler:
		env.Reached("replicated: a straggler was refused")
		return m.n.words.wrap(Refused{"its session has gone past this number"})
	}
	answer := m.n.words.wrap(m.state.Do(env, request))
	last.Answer = m.n.words.encode(answer.body)
	return answer
}
