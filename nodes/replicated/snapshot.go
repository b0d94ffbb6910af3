package replicated

import (
	"bytes"
	"io"
	"maps"
	"reflect"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A Saver is a [State] that writes snapshots, including the sessions, in the design's own format. If its state can
// be large, it should also have the method
//
//	Freeze(sessions []Session) func(io.Writer)
//
// Freeze must return quickly. Its result writes the bytes that Save would have returned. That function runs later, and
// possibly in another goroutine, so it must share no mutable data with the state.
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
	m.noteSnapshot(m.n.env, m.index)
	return m.whole()
}

func (m *member) noteSnapshot(env nodes.Env, index uint64) {
	if kept := m.n.d.Kept; kept != nil {
		env.Emit(kept(m.Name, index))
	}
	m.kept = max(m.kept, index)
}

// comparedBytes is the size up to which a frozen state is compared with the result of Save.
const comparedBytes = 128 << 10

// Freeze lets package raftlog write a snapshot in the background, if the state supports that.
func (m *member) Freeze() (write func(io.Writer), saved func(nodes.Env)) {
	s, ok := m.state.(freezingState)
	if !ok || m.stopped != nil || m.n.bug == LoseSessions {
		return nil, nil
	}
	write = s.Freeze(listSessions(m.sessions, m.digests))
	if logBytes, snapshotBytes := m.log.Growth(); logBytes+snapshotBytes <= comparedBytes {
		write = expectBytes(write, m.whole())
	}
	index := m.index
	return write, func(env nodes.Env) { m.noteSnapshot(env, index) }
}

// expectBytes returns a function that is like write, but panics unless the written bytes equal want.
func expectBytes(write func(io.Writer), want []byte) func(io.Writer) {
	return func(w io.Writer) {
		var got bytes.Buffer
		write(io.MultiWriter(&got, w))
		if !bytes.Equal(got.Bytes(), want) {
			panic("replicated: a frozen state changed before its snapshot was written")
		}
	}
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
	return s.Save(listSessions(sessions, digests))
}

func listSessions(sessions Sessions[[]byte], digests requestDigests) (list []Session) {
	for _, name := range sortedKeys(sessions) {
		answer := sessions[name].Answer
		if digest, ok := digests[name]; ok {
			answer = slices.Concat(answer, digest[:])
		}
		list = append(list, Session{Once{name, sessions[name].Number}, answer})
	}
	return list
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
