package maelstrom

import (
	"fmt"
	"math"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// The services that a program may ask by name, as weak as they are said to be and no weaker.
//
//   - lin-kv is linearizable.
//   - seq-kv is sequentially consistent: what does not change it may be answered from an old state, of the last 32 and the
//     last 2 s, but to one client never from an older one than it saw before.
//   - lww-kv is five stores with clocks that differ by up to 80 ms, which tell each other all they know now and then, and
//     of two values keep the one with the later time: so it forgets writes that it acknowledged.
//   - lin-tso gives whole numbers, each higher than all before.

// services returns a new node for each.
func services() map[string]func() nodes.Node {
	return map[string]func() nodes.Node{
		"lin-kv":  func() nodes.Node { return &linKV{at: map[JSON]JSON{}} },
		"seq-kv":  func() nodes.Node { return newSeqKV(pastLast) },
		"lww-kv":  func() nodes.Node { return newLWWKV() },
		"lin-tso": func() nodes.Node { return &oracle{} },
	}
}

// maelstromServices is like services, but its seq-kv may stay stale without a time limit, as Maelstrom's does.
func maelstromServices() map[string]func() nodes.Node {
	all := services()
	all["seq-kv"] = func() nodes.Node { return newSeqKV(math.MaxInt64) }
	return all
}

// do does a request to a store, which is asked by get. It returns the reply, and what to set if set is true.
func do(body any, get func(key JSON) (JSON, bool)) (reply any, key, value JSON, set bool) {
	switch b := body.(type) {
	case Read:
		if b.Key == "" {
			return wire.Error{Code: wire.Malformed, Text: "this read has no key"}, "", "", false
		}
		if v, there := get(b.Key); there {
			return ReadOK{Value: v}, "", "", false
		}
		return keyNotFound, "", "", false
	case Write:
		if b.Key == "" {
			return wire.Error{Code: wire.Malformed, Text: "this write has no key"}, "", "", false
		}
		return WriteOK{}, b.Key, some(b.Value), true
	case Cas:
		v, there := get(b.Key)
		switch {
		case b.Key == "":
			return wire.Error{Code: wire.Malformed, Text: "this cas has no key"}, "", "", false
		case !there && !b.Create:
			return keyNotFound, "", "", false
		case there && v != some(b.From):
			return mismatch(v, some(b.From)), "", "", false
		}
		return CasOK{}, b.Key, some(b.To), true
	}
	return wire.Error{Code: wire.NotSupported, Text: "this service knows read, write and cas, not " + nameOf(body)}, "", "", false
}

// some is a value, null if it was left out.
func some(v JSON) JSON {
	if v == "" {
		return null
	}
	return v
}

// keyNotFound and mismatch must keep Maelstrom's wording: some nodes parse it, for example to learn the current value.
var keyNotFound = wire.Error{Code: wire.KeyNotFound, Text: "key does not exist"}

func mismatch(current, from JSON) wire.Error {
	return wire.Error{Code: wire.Precondition, Text: fmt.Sprintf("current value %s is not %s", current.short(), from.short())}
}

// asker is who asked: a node, whichever of its requests it is.
func asker(from nodes.ID) nodes.ID {
	who, _, _ := from.Request()
	return who
}

// What a service holds at most, so that a program that never stops writing takes no more of the lab's memory.
const (
	holdMost  = 32 << 20
	entryCost = 400 // of each value beside its text and its key's
)

func cost(key, value JSON) int { return len(key) + len(value) + entryCost }

var full = wire.Error{Code: wire.Unavailable, Text: fmt.Sprintf("this service is full: it holds %d MiB", holdMost>>20)}

// linKV is one store.
type linKV struct {
	at   map[JSON]JSON
	held int
}

func (s *linKV) Start(nodes.Env)        {}
func (s *linKV) Wake(nodes.Env, string) {}

func (s *linKV) Receive(env nodes.Env, m nodes.Message) {
	reply, key, value, set := do(m.Body, func(k JSON) (JSON, bool) { v, ok := s.at[k]; return v, ok })
	if set {
		more := cost(key, value)
		if old, there := s.at[key]; there {
			more -= cost(key, old)
		}
		if s.held+more > holdMost {
			reply = full
		} else {
			s.at[key] = value
			s.held += more
		}
	}
	env.Send(m.From, reply)
}

// seqKV is a store and what it was. Requests that would change an old state are done to the present one; all others may
// be answered from any that is not older than what the client saw.
type seqKV struct {
	keys  map[JSON][]version // what each key was, oldest first, as far as past goes back
	past  []moment           // the states that may be seen; the last is the present
	first int                // number of past[0]
	seen  map[nodes.ID]int   // number of the state that each client saw last
	held  int

	maxStale time.Duration // how long a state may be seen after it was replaced
}

func newSeqKV(maxStale time.Duration) *seqKV {
	return &seqKV{keys: map[JSON][]version{}, past: []moment{{}}, seen: map[nodes.ID]int{}, maxStale: maxStale}
}

// A version is what a key was from a state on.
type version struct {
	since int
	value JSON
}

// A moment is a state: which key was changed to make it, and when another took its place.
type moment struct {
	key   JSON
	ended time.Time
}

const (
	pastMost = 32
	pastLast = 2 * time.Second
)

func (s *seqKV) Start(nodes.Env)        {}
func (s *seqKV) Wake(nodes.Env, string) {}

func (s *seqKV) Receive(env nodes.Env, m nodes.Message) {
	who, now := asker(m.From), env.Now()
	for len(s.past) > pastMost || len(s.past) > 1 && now.Sub(s.past[0].ended) > s.maxStale {
		s.forget()
	}
	present := s.first + len(s.past) - 1
	oldest := max(s.seen[who], s.first)
	at := oldest + env.Rand().IntN(present+1-oldest)
	reply, key, value, changes := s.try(m.Body, at)
	if changes && at < present { // it would change the past
		at = present
		reply, key, value, changes = s.try(m.Body, at)
	}
	switch {
	case changes && s.held+cost(key, value) > holdMost:
		reply = full
	case changes:
		s.past[len(s.past)-1].ended = now
		s.past = append(s.past, moment{key: key})
		at++
		s.keys[key] = append(s.keys[key], version{at, value})
		s.held += cost(key, value)
	}
	s.seen[who] = at
	if at < s.first+len(s.past)-1 {
		env.Reached("seq-kv answered from the past")
	}
	env.Send(m.From, reply)
}

// try does a request to the state of that number, and says whether it would change it.
func (s *seqKV) try(body any, at int) (reply any, key, value JSON, changes bool) {
	reply, key, value, set := do(body, func(k JSON) (JSON, bool) { return s.read(k, at) })
	old, there := s.read(key, at)
	return reply, key, value, set && !(there && old == value)
}

func (s *seqKV) read(key JSON, at int) (JSON, bool) {
	for _, v := range slices.Backward(s.keys[key]) {
		if v.since <= at {
			return v.value, true
		}
	}
	return "", false
}

// forget drops the oldest state, and the value that only it had.
func (s *seqKV) forget() {
	s.past = s.past[1:]
	s.first++
	key := s.past[0].key
	if was := s.keys[key]; len(was) > 1 && was[1].since <= s.first {
		s.held -= cost(key, was[0].value)
		was[0] = version{}
		s.keys[key] = was[1:]
	}
}

// lwwKV is several stores that gossip.
type lwwKV struct {
	replicas [lwwReplicas]replica
}

// A replica is one store, and what the others have to be told.
type replica struct {
	at   map[JSON]stamped
	held int
	news []JSON           // keys that were changed, in that order
	told [lwwReplicas]int // how many of news each of the others knows
}

// A stamped value carries the time of its write, by the clock of who took it.
type stamped struct {
	at    int64 // in nanoseconds
	value JSON
}

const (
	lwwReplicas = 5
	lwwSkew     = 20 * time.Millisecond // from one store's clock to the next one's
	lwwGossip   = 50 * time.Millisecond
)

func newLWWKV() *lwwKV {
	s := &lwwKV{}
	for i := range s.replicas {
		s.replicas[i].at = map[JSON]stamped{}
	}
	return s
}

func (s *lwwKV) Start(env nodes.Env) { env.After(lwwGossip, "gossip") }

// Wake lets one store tell another what it knows.
func (s *lwwKV) Wake(env nodes.Env, _ string) {
	env.After(lwwGossip, "gossip")
	from, to := env.Rand().IntN(lwwReplicas), env.Rand().IntN(lwwReplicas)
	if from == to {
		return
	}
	r := &s.replicas[from]
	for _, key := range r.news[r.told[to]:] {
		s.replicas[to].take(key, r.at[key])
	}
	r.told[to], r.told[from] = len(r.news), len(r.news)
	known := slices.Min(r.told[:])
	r.news = r.news[known:]
	for i := range r.told {
		r.told[i] -= known
	}
}

// take keeps a value if it is later than what is there.
func (r *replica) take(key JSON, v stamped) bool {
	old, there := r.at[key]
	if there && !v.later(old) {
		return false
	}
	if there {
		r.held -= cost(key, old.value)
	}
	r.held += cost(key, v.value)
	r.at[key] = v
	r.news = append(r.news, key)
	return true
}

// later says which of two values wins: the one with the later time, or if they have the same, the greater one.
func (v stamped) later(other stamped) bool {
	return v.at > other.at || v.at == other.at && v.value > other.value
}

func (s *lwwKV) Receive(env nodes.Env, m nodes.Message) {
	i := env.Rand().IntN(lwwReplicas)
	r := &s.replicas[i]
	reply, key, value, set := do(m.Body, func(k JSON) (JSON, bool) { v, ok := r.at[k]; return v.value, ok })
	switch {
	case set && r.held+cost(key, value) > holdMost:
		reply = full
	case set && !r.take(key, stamped{env.Now().Add(time.Duration(i) * lwwSkew).UnixNano(), value}):
		env.Reached("lww-kv forgot a write at once")
	}
	env.Send(m.From, reply)
}

// An oracle gives numbers.
type oracle struct{ next int64 }

func (o *oracle) Start(nodes.Env)        {}
func (o *oracle) Wake(nodes.Env, string) {}

func (o *oracle) Receive(env nodes.Env, m nodes.Message) {
	if _, ok := m.Body.(Ts); !ok {
		env.Send(m.From, wire.Error{Code: wire.NotSupported, Text: "this service knows ts, not " + nameOf(m.Body)})
		return
	}
	env.Send(m.From, TsOK{o.next})
	o.next++
}
