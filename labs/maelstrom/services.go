package maelstrom

import (
	"fmt"
	"math"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file has the services that a node program can call by name. Each is as weak as its consistency model allows, and no
// weaker.
//
//   - lin-kv is linearizable.
//   - seq-kv is sequentially consistent. A request that does not change the state may be answered from any of the last 32 states
//     within the last 2 s, but never from a state older than one that the same client has seen.
//   - lww-kv is five last-write-wins replicas, whose clocks differ by up to 80 ms and which gossip periodically. It can lose
//     acknowledged writes.
//   - lin-tso returns strictly increasing integers.

// services returns the constructor of each service, by name.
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

// do executes a request against a key-value store, which it reads through the function get. It returns the reply. If
// the result set is true, the caller must write the returned key and value.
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

// some returns v, or null if v is absent.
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

// requester returns the node that sent a request, without the request's own id.
func requester(from nodes.ID) nodes.ID {
	who, _, _ := from.Request()
	return who
}

// The memory limit of a service, so that a program that never stops writing cannot exhaust lab's memory.
const (
	maxStoreBytes = 32 << 20
	entryCost     = 400 // bytes of overhead per value, besides its text and key
)

func cost(key, value JSON) int { return len(key) + len(value) + entryCost }

var full = wire.Error{Code: wire.Unavailable, Text: fmt.Sprintf("this service is full: it holds %d MiB", maxStoreBytes>>20)}

// linKV is the service lin-kv: a single store.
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
		if s.held+more > maxStoreBytes {
			reply = full
		} else {
			s.at[key] = value
			s.held += more
		}
	}
	env.Send(m.From, reply)
}

// seqKV is the service seq-kv: a store with its recent states. A request that would change an old state is applied to the
// current one. Any other request may be answered from any state that is not older than the last one that its client saw.
type seqKV struct {
	keys  map[JSON][]version // the versions of each key, oldest first, as far back as past
	past  []moment           // the visible states; the last is the current one
	first int                // number of past[0]
	seen  map[nodes.ID]int   // number of the state that each client saw last
	held  int

	maxStale time.Duration // how long a state may be seen after it was replaced
}

func newSeqKV(maxStale time.Duration) *seqKV {
	return &seqKV{keys: map[JSON][]version{}, past: []moment{{}}, seen: map[nodes.ID]int{}, maxStale: maxStale}
}

// A version is one value of a key, with the number of the first store state that has this value.
type version struct {
	since int
	value JSON
}

// A moment is one state of the store: the key whose change created it, and when the next state replaced it.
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
	who, now := requester(m.From), env.Now()
	for len(s.past) > pastMost || len(s.past) > 1 && now.Sub(s.past[0].ended) > s.maxStale {
		s.forget()
	}
	present := s.first + len(s.past) - 1
	oldest := max(s.seen[who], s.first)
	at := oldest + env.Rand().IntN(present+1-oldest)
	reply, key, value, changes := s.try(m.Body, at)
	if changes && at < present { // an old state cannot be changed
		at = present
		reply, key, value, changes = s.try(m.Body, at)
	}
	switch {
	case changes && s.held+cost(key, value) > maxStoreBytes:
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

// try evaluates a request against the store state with the given number, and reports whether the request would change
// that state.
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

// forget drops the oldest state of the store, and the value that no later state has.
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

// lwwKV is the service lww-kv: several replicas that gossip.
type lwwKV struct {
	replicas [lwwReplicas]replica
}

// A replica is one store of lwwKV, with the changes that it has yet to gossip.
type replica struct {
	at   map[JSON]stamped
	held int
	news []JSON           // the changed keys, in order
	told [lwwReplicas]int // by replica: how many entries of news it has received
}

// A stamped is a value with the time of its write, by the clock of the replica that accepted it.
type stamped struct {
	at    int64 // in nanoseconds
	value JSON
}

const (
	lwwReplicas = 5
	lwwSkew     = 20 * time.Millisecond // clock offset between consecutive replicas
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

// Wake makes one random replica send its changes to another.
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

// take stores v if it is later than the current value, and reports whether it did.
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

// later reports whether v wins over other: it has the later time or, on a tie, the greater value.
func (v stamped) later(other stamped) bool {
	return v.at > other.at || v.at == other.at && v.value > other.value
}

func (s *lwwKV) Receive(env nodes.Env, m nodes.Message) {
	i := env.Rand().IntN(lwwReplicas)
	r := &s.replicas[i]
	reply, key, value, set := do(m.Body, func(k JSON) (JSON, bool) { v, ok := r.at[k]; return v.value, ok })
	switch {
	case set && r.held+cost(key, value) > maxStoreBytes:
		reply = full
	case set && !r.take(key, stamped{env.Now().Add(time.Duration(i) * lwwSkew).UnixNano(), value}):
		env.Reached("lww-kv forgot a write at once")
	}
	env.Send(m.From, reply)
}

// An oracle is the service lin-tso.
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
