package replicated

import (
	"maps"
	"reflect"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A Saver is a [State] that writes snapshots, including the sessions, in the design's own format.
type Saver interface {
	Save(sessions []Session) []byte
	// Load restores a snapshot, at a boot or because another member sent it. It is called on a state fresh from Design.New.
	Load(env nodes.Env, snapshot []byte) []Session
}

// A Session is a group's record of one client session: its last request number, and the encoded reply.
type Session struct {
	Once
	Answer []byte // opaque: a digest of the request may follow the reply
}

// saved is the snapshot format of a group whose state is not a [Saver].
type saved struct {
	State    cbor.RawMessage
	Sessions Sessions[[]byte]
	Digests  requestDigests `cbor:",omitempty"`
}

// Snapshot implements raftlog.Machine. It returns nil for a replica that has stopped because its state diverged.
func (m *member) Snapshot() []byte {
	if m.stopped != nil {
		return nil
	}
	if kept := m.n.d.Kept; kept != nil {
		m.n.env.Emit(kept(m.Name, m.index))
	}
	m.kept = m.index
	return m.whole()
}

// whole returns the encoded state with its sessions.
func (m *member) whole() []byte {
	if m.n.bug == LoseSessions {
		return m.save(Sessions[[]byte]{}, nil)
	}
	return m.save(m.sessions, m.digests)
}

func (m *member) save(sessions Sessions[[]byte], digests requestDigests) []byte {
	s, own := m.state.(Saver)
	if !own {
		return marshal(saved{marshal(m.state), sessions, digests})
	}
	var list []Session
	for _, name := range sortedKeys(sessions) {
		answer := sessions[name].Answer
		if digest, ok := digests[name]; ok {
			answer = slices.Concat(answer, digest[:])
		}
		list = append(list, Session{Once{name, sessions[name].Number}, answer})
	}
	return s.Save(list)
}

// Restore implements raftlog.Machine.
func (m *member) Restore(index uint64, data []byte) {
	m.index, m.compared, m.stopped = index, [comparisons]comparison{}, nil
	m.kept = max(m.kept, index)
	m.clear()
	m.count(index)
	if s, own := m.state.(Saver); own {
		for _, x := range s.Load(m.n.env, data) {
			var reply cbor.RawMessage
			if rest, _ := decoder.UnmarshalFirst(x.Answer, &reply); len(rest) == digestBytes {
				m.digests[x.Session] = [digestBytes]byte(rest)
				x.Answer = reply
			}
			m.sessions[x.Session] = &Last[[]byte]{Number: x.Number, Answer: x.Answer}
		}
		return
	}
	var s saved
	unmarshal(data, &s)
	refill(m.state, s.State)
	m.sessions = s.Sessions
	maps.Copy(m.digests, s.Digests)
}

// refill decodes a snapshot into a newly created state. Each field in the snapshot replaces the initial value entirely,
// so a map that Design.New filled is not merged. A field that an older snapshot lacks keeps its initial value.
func refill(s State, data []byte) {
	fields, v := map[string]cbor.RawMessage{}, reflect.ValueOf(s).Elem()
	unmarshal(data, &fields)
	for name := range fields {
		if f := v.FieldByName(name); f.CanSet() {
			f.SetZero()
		}
	}
	unmarshal(data, s)
}

// sum returns the checksum of the state.
func (m *member) sum() uint64 {
	if s, ok := m.state.(checksummedState); ok {
		return s.Sum()
	}
	return pack.Hash(string(m.save(m.sessions, nil)))
}
