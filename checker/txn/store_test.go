package txn

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
)

// A store simulates a multi-version database of registers under concurrent clients.
type store struct {
	seed    uint64
	txns    int // including those that abort
	clients int
	keys    int  // in use at one time
	perKey  int  // writes before a key is replaced; 0: never
	hot     bool // keys are chosen with an exponential distribution
	blind   int  // percentage of writes that do not read the key first
	unknown int  // percentage of transactions whose outcome the client does not learn
	stale   int  // how many transaction durations a snapshot may lie before the invocation
	lag     int  // how many transaction durations a write takes to reach the other of two sites
	ops     int  // the most keys that a transaction uses; 0: 4
	skew    int  // how many transaction durations a client's clock may be off

	edges     bool // snapshots are taken at the invocation and commits happen at the completion
	serial    bool // the snapshot and the commit are one instant
	overwrite bool // the first committer does not win, which gives prefix consistency
	untimed   bool // times give only the order within each session
}

// meanDuration is the mean time from the invocation of a transaction to its completion.
const meanDuration = 1000

func (s store) history() []Txn {
	r := rand.New(rand.NewPCG(s.seed, 41))
	type attempt struct {
		Txn
		client           int
		snapshot, commit time.Duration
	}
	attempts := make([]attempt, s.txns)
	free, crashes := make([]time.Duration, s.clients), make([]int, s.clients)
	for i := range attempts {
		c := slices.Index(free, slices.Min(free))
		length := 4 + time.Duration(r.ExpFloat64()*meanDuration)
		a := attempt{client: c, Client: fmt.Sprint(c, ".", crashes[c]), Outcome: history.OK}
		a.Call = free[c] + 1 + time.Duration(r.IntN(meanDuration/10))
		a.Return = a.Call + length
		x, y := time.Duration(r.Int64N(int64(length))), time.Duration(r.Int64N(int64(length)))
		a.snapshot, a.commit = a.Call+min(x, y), a.Call+max(x, y)
		if s.edges {
			a.snapshot, a.commit = a.Call, a.Return
		}
		a.snapshot -= time.Duration(r.IntN(1 + s.stale*meanDuration))
		if r.IntN(100) < s.unknown {
			a.Outcome = history.Unknown
			a.commit += time.Duration(r.IntN(3 * meanDuration))
			crashes[c]++
		}
		if s.serial {
			a.snapshot = a.commit
		}
		attempts[i], free[c] = a, a.Return
	}
	s.request(r, func(i int) *Txn { return &attempts[i].Txn })

	type version struct {
		at    time.Duration
		value int64
		site  int
	}
	versions := map[string][]version{}
	slices.SortStableFunc(attempts, func(a, b attempt) int { return cmp.Compare(a.commit, b.commit) })
	for i := range attempts {
		a := &attempts[i]
		own, aborts := map[string]int64{}, a.Outcome == history.Unknown && r.IntN(2) == 0
		for j := range a.Ops {
			op := &a.Ops[j]
			vs := versions[op.Key]
			visible := len(vs)
			for ; visible > 0; visible-- {
				v := vs[visible-1]
				if v.at+time.Duration((v.site^a.client%2)*s.lag*meanDuration) <= a.snapshot {
					break
				}
			}
			switch {
			case op.Kind == Write:
				own[op.Key] = op.Value
				aborts = aborts || visible < len(vs) && !s.overwrite
			case own[op.Key] != 0:
				op.Value = own[op.Key]
			case visible > 0:
				op.Value = vs[visible-1].value
			default:
				op.Nil = true
			}
		}
		if aborts && a.Outcome == history.OK {
			a.Outcome = history.Failed
		}
		for j, op := range a.Ops {
			if op.Kind == Read && a.Outcome != history.OK {
				a.Ops[j] = Op{Kind: Read, Key: op.Key, Unread: true}
			} else if op.Kind == Write && !aborts && own[op.Key] == op.Value {
				versions[op.Key] = append(versions[op.Key], version{a.commit, op.Value, a.client % 2})
			}
		}
	}

	slices.SortStableFunc(attempts, func(a, b attempt) int { return cmp.Compare(a.Call, b.Call) })
	offset := make([]time.Duration, s.clients)
	for c := range offset {
		offset[c] = time.Duration(r.IntN(1 + s.skew*meanDuration))
	}
	txns := make([]Txn, len(attempts))
	for i, a := range attempts {
		if s.untimed { // one client's log after another's
			a.Call = time.Duration(2 * (a.client*s.txns + i))
			a.Return = a.Call + 1
		}
		a.Call, a.Return = a.Call+offset[a.client], a.Return+offset[a.client]
		txns[i] = a.Txn
	}
	slices.SortStableFunc(txns, func(a, b Txn) int { return cmp.Compare(a.Call, b.Call) })
	for i := range txns {
		txns[i].Index = i
	}
	return txns
}

// request fills in the operations of all transactions.
func (s store) request(r *rand.Rand, txn func(i int) *Txn) {
	written := make([]int, s.keys)
	for i := range s.txns {
		t := txn(i)
		for range 1 + r.IntN(cmp.Or(s.ops, 4)) {
			k := r.IntN(s.keys)
			if s.hot {
				k = int(r.ExpFloat64()*1.5) % s.keys
			}
			key := fmt.Sprint(k)
			if s.perKey > 0 {
				key = fmt.Sprint(k, "/", written[k]/s.perKey)
			}
			write := r.IntN(2) == 0
			if !write || r.IntN(100) >= s.blind {
				t.Ops = append(t.Ops, Op{Kind: Read, Key: key})
			}
			if write {
				written[k]++
				t.Ops = append(t.Ops, Op{Kind: Write, Key: key, Value: int64(written[k])})
			}
		}
	}
}

// plant adds three transactions that violate snapshot isolation, at the time and on the keys of transaction i or a
// later one. Both readers overwrite the version that the other read, and both write a third key. No known dependency
// shows the violation, because every write is blind.
func plant(txns []Txn, i int) []Txn {
	var keys []string
	for _, t := range txns[i:] {
		for _, op := range t.Ops {
			if len(keys) < 3 && !slices.Contains(keys, op.Key) {
				keys = append(keys, op.Key)
			}
		}
	}
	keys = append(keys, "spare", "extra")
	x, y, z := keys[0], keys[1], keys[2]
	txns = slices.Clone(txns)
	for _, ops := range [][]Op{
		{{Kind: Write, Key: x, Value: -1}, {Kind: Write, Key: y, Value: -1}},
		{{Kind: Read, Key: x, Value: -1}, {Kind: Write, Key: y, Value: -2}, {Kind: Write, Key: z, Value: -2}},
		{{Kind: Read, Key: y, Value: -1}, {Kind: Write, Key: x, Value: -3}, {Kind: Write, Key: z, Value: -3}},
	} {
		txns = append(txns, Txn{Index: len(txns), Ops: ops, Call: txns[i].Call, Return: txns[i].Return, Outcome: history.OK})
	}
	return txns
}
