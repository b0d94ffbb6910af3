package replicated

import (
	"crypto/sha256"

	"faultlab/nodes"
)

// Once names a request, so that it is applied at most once, however often and to whichever node it is sent. The numbers of a
// session increase, and a session has one request at a time. A group remembers each session's last reply permanently.
//
// A request type embeds Once, or has its own method Name that returns one. A request without a session has no name, and is
// applied each time that it is sent.
//
// A request that Design.Group routes is refused if it has the name of its session's last request, but another body. A
// request that a node builds is not compared, because the node may compute another body for a retry.
type Once struct {
	Session string `json:"session,omitempty" doc:"The name of the client's session."`
	Number  uint64 `json:"number,omitempty" doc:"The number of the request in its session. A retry has the same number, and is applied at most once."`
}

// Name returns o, which identifies the request for deduplication.
func (o Once) Name() Once { return o }

// The once interface is implemented by requests that may carry an id for deduplication.
type once interface{ Name() Once }

// embedsOnce is a request that embeds Once. It matches even if a field called Name hides the method Name.
type embedsOnce interface{ embedded() Once }

func (o Once) embedded() Once { return o }

// Sessions holds the last request of each client session, by session name. Each group has one such table, which stores
// the encoded replies. A state whose parts move between groups keeps a table for each part, with the data needed to
// repeat a reply.
type Sessions[A any] map[string]*Last[A]

// Last is the last request of a session.
type Last[A any] struct {
	_      struct{} `cbor:",toarray"`
	Number uint64
	Answer A
}

// Of returns the last request of a session. For a new session, it creates one with the number 0.
func (s Sessions[A]) Of(session string) *Last[A] {
	if s[session] == nil {
		s[session] = &Last[A]{}
	}
	return s[session]
}

// A Turn classifies a request relative to the last request of its session.
type Turn int

const (
	Straggler Turn = iota // it is older, and its client no longer waits for it
	Duplicate             // it is a retry of the last request
	Fresh                 // it is a new request
)

// Admit classifies a request relative to its session, and returns the session's last request. A new request becomes the
// last request, and the caller then sets its Answer field.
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

// requestDigests holds a digest of each session's last request, by session name. A snapshot may lack the digests, so
// replicas may differ in them. They therefore affect only replies, and neither the state nor its checksum.
type requestDigests map[string][digestBytes]byte

const digestBytes = 8

// digest returns the digest of a client's request. ok is false for a request that a node builds.
func (n *Node) digest(request any) (digest [digestBytes]byte, ok bool) {
	if n.d.Group == nil || n.d.Group(request) == "" {
		return digest, false
	}
	sum := sha256.Sum256(marshalWith(nilAsEmpty, []any{n.words.name(request), request}))
	return [digestBytes]byte(sum[:]), true
}

// do applies a request from the log, and returns the reply.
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
	digest, compared := m.n.digest(request)
	switch turn {
	case Duplicate:
		if first, known := m.digests[o.Session]; compared && known && first != digest {
			return m.n.words.wrap(Refused{"its id, or its session and number, was already used for another request"})
		}
		env.Reached("replicated: a duplicate was answered from the session")
		return parcel{bytes: last.Answer}
	case Straggler:
		env.Reached("replicated: a straggler was refused")
		return m.n.words.wrap(Refused{"its session has gone past this number; any earlier attempt keeps its effect"})
	}
	if compared {
		m.digests[o.Session] = digest
	} else {
		delete(m.digests, o.Session)
	}
	answer := m.n.words.wrap(m.state.Do(env, request))
	last.Answer = m.n.words.encode(answer.body)
	return answer
}
