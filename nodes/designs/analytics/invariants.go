package analytics

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes/pack"
)

// This file checks a node's invariants. A violation indicates a bug in this package, never an injected fault, so the
// node panics with the expected and the actual state. The checks of the replicated states and of the leader are skipped
// when a known bug is enabled, because the lab must find that bug through the clients' history.

const checkEvery = 8 // interval between checks of a state: log entries for a region, queries for the budget

func breach(format string, args ...any) { panic("analytics: " + fmt.Sprintf(format, args...)) }

// must panics if err is not nil. It is for errors that only a bug in this package can cause.
func must(err error) {
	if err != nil {
		breach("%v", err)
	}
}

// first returns the smallest key for which wrong returns true. Choosing the smallest key makes panic messages
// deterministic.
func first[K cmp.Ordered, V any](of map[K]V, wrong func(K, V) bool) (name K, found bool) {
	for k, v := range of {
		if (!found || k < name) && wrong(k, v) {
			name, found = k, true
		}
	}
	return name, found
}

// Holds panics if a consumer's spending exceeds the budget or does not match the recorded queries, or if a query was
// refused although the budget sufficed. It checks only when the number of queries is a multiple of checkEvery.
func (s *budget) Holds() {
	if len(s.Known)%checkEvery != 0 {
		return
	}
	spent, least := map[string]int{}, map[string]int{}
	for _, x := range s.Known {
		if x.Why == "" {
			spent[x.Consumer] += x.Epsilon
			least[x.Consumer] = min(cmp.Or(least[x.Consumer], Budget), x.Left+1)
		}
	}
	if name, wrong := first(s.Spent, func(name string, n int) bool {
		return n != spent[name] || n > Budget || least[name] != Budget-n+1
	}); wrong || len(spent) != len(s.Spent) {
		breach("a privacy budget of ε = %d does not add up: %s has spent %d, its queries cost %d, "+
			"and the reported remainder is %d", Budget, name, s.Spent[name], spent[name], least[name]-1)
	}
	if id, wrong := first(s.Known, func(_ string, x bill) bool { return x.Why != "" && Budget-s.Spent[x.Consumer] >= x.Epsilon }); wrong {
		breach("query %s was rejected for lack of budget, although its consumer has spent only %d",
			id, s.Spent[s.Known[id].Consumer])
	}
}

// Holds panics if the region's windows, batches and audit trail are inconsistent. It checks only when the log index is
// a multiple of checkEvery.
func (s *region) Holds() {
	if s.index%checkEvery != 0 {
		return
	}
	open, batches, all := s.open(), map[int]int{}, 0
	for _, at := range s.Batches {
		batches[at]++
		if open.Number-idWindows <= at && at < s.Windows[0].Number { // the window is deleted, but the batch's ID remains
			all++
		}
	}
	if len(s.Windows) != min(open.Number, Keeps) {
		breach("a region must retain the last %d windows, but with window %d open it has %d",
			Keeps, open.Number, len(s.Windows))
	}
	for i, w := range s.Windows {
		all += w.Batches
		if w.Number != open.Number-len(s.Windows)+1+i || batches[w.Number] != w.Batches {
			breach("window %d is out of sequence or miscounted: it counts %d batches, and %d are recorded for it",
				w.Number, w.Batches, batches[w.Number])
		}
		if name, wrong := first(w.Metrics, func(_ string, m *metric) bool { return !m.whole(w == open) }); wrong {
			breach("metric %s in window %d does not count each person once, "+
				"or still identifies people after the window closed", name, w.Number)
		}
	}
	if all != len(s.Batches) || all > s.Number || open.Number <= idWindows && all < s.Number {
		breach("each batch must be in one window, but %d were accepted, %d are recorded, and %d are in windows",
			s.Number, len(s.Batches), all)
	}
	s.checkTrail()
}

// whole reports whether m is consistent. In an open window, its counts or reports must add up to the number of people
// seen. In a closed window, it must no longer list those people. m must not have both counts and secret-shared reports,
// and only a closed window may have a pair of aggregators.
func (m *metric) whole(open bool) bool {
	people, reports := 0, 0
	for _, n := range m.Counts {
		people += n
	}
	for _, r := range m.Reports {
		reports += len(r.Public)/len(pairs) - len(r.Skip)
	}
	return (m.Seen != nil) == open && (!open || people+reports == len(m.Seen)) && (people == 0 || reports == 0) &&
		(m.Pair == nil || !open && m.Pair.Number == m.Pairs-1 && m.Pair.Nodes[0] != m.Pair.Nodes[1])
}

// checkTrail panics if the audit trail has the wrong size, or if the entry of a retained window or a recent query
// differs from the region's state.
func (s *region) checkTrail() {
	closed := s.open().Number - 1
	if s.Trail.Size != closed+len(s.Parts) || int64(len(s.Trail.Hashes)) != tlog.StoredHashCount(int64(s.Trail.Size)) {
		breach("the audit trail does not match %d closed windows and %d partial answers: it has %d entries",
			closed, len(s.Parts), s.Trail.Size)
	}
	is := func(at int, entry string) bool {
		return s.Trail.Hashes[tlog.StoredHashIndex(0, int64(at))] == tlog.RecordHash([]byte(entry))
	}
	if id, wrong := first(s.Parts, func(id string, p *part) bool {
		return (p.Why == "") != (len(p.Counts) == Buckets) || p.Entry >= s.Trail.Size-checkEvery && !is(p.Entry, p.entry(id))
	}); wrong {
		breach("the audit entry of query %s does not match its answer", id)
	}
	for _, w := range s.Windows[:len(s.Windows)-1] {
		if !is(w.Entry, w.entry()) {
			breach("the audit entry of window %d does not match the window", w.Number)
		}
	}
}

// Sum returns a checksum of the budgets. It adds up the hashes of map entries, so the iteration order does not matter.
func (s *budget) Sum() (sum uint64) {
	for name, n := range s.Spent {
		sum += pack.Hash(name) * uint64(n)
	}
	for id, x := range s.Known {
		sum += pack.Hash(id) * uint64(1+x.Left*Budget+x.Window)
	}
	return sum
}

// Sum returns a checksum of the region's state.
func (s *region) Sum() uint64 {
	open := s.open()
	sum := pack.Hash(fmt.Sprint(s.Number, len(s.Batches), len(s.Parts), s.Trail.Size, s.Secret, open.Number, open.Batches))
	if s.Trail.Size > 0 {
		sum ^= pack.Hash(string(s.Trail.Hashes[len(s.Trail.Hashes)-1][:]))
	}
	for id, keys := range s.Keys {
		sum += pack.Hash(string(id) + string(bytes.Join(keys, nil)))
	}
	for _, w := range s.Windows {
		for name, m := range w.Metrics {
			h := pack.Hash(name)
			for _, n := range m.Counts {
				h = h*31 + uint64(n)
			}
			sum += ((h*31+uint64(len(m.Reports)))*31+uint64(m.Pairs))*31 + uint64(w.Number)
		}
	}
	return sum
}

// checkSecret panics if a secret has the wrong size, or has so many leading and trailing zero bytes that it is unlikely
// to be random.
func checkSecret(what string, size int, secret []byte) {
	if len(secret) != size || len(bytes.Trim(secret, "\x00")) < size*3/4 {
		breach("%s has the wrong length or is not random: %x", what, secret)
	}
}

// check panics if the node's keys, or the number of its answers, differ between memory and disk. It must run before the
// current handler writes anything. In the simulator, a node that is killed during a write runs to the end of the
// handler, but its disk accepts no more writes.
func (x *node) check() {
	x.keyring.check()
	if len(x.shelf) != len(x.has) {
		breach("a node stores %d answers, but its index has %d", len(x.shelf), len(x.has))
	}
	if _, _, records, _ := x.disk.Read(); len(records) != len(x.shelf) {
		breach("a node has %d answers in memory, but %d on disk", len(x.shelf), len(records))
	}
}

func (k *keyring) check() {
	snapshot, _, records, _ := k.log.Read()
	kept := bytes.Join(append([][]byte{snapshot}, records...), nil)
	var own []byte
	for i, a := range k.keys {
		checkSecret("a key", 32, a.seed)
		own = append(append(own, secretKey...), a.seed...)
		if slices.ContainsFunc(k.keys[:i], func(b key) bool { return bytes.Equal(a.seed, b.seed) }) {
			breach("key %d of this node duplicates an earlier key", i)
		}
	}
	if len(k.keys) == 0 || !bytes.Equal(own, kept) {
		breach("the %d keys in memory do not match the %d bytes of keys on disk", len(k.keys), len(kept))
	}
}

// checkJob panics unless j has exactly one verification for each person who reported. It also panics if the node still
// has a job for a deleted window.
func (x *node) checkJob(s *region, m *metric, j *job) {
	people := 0
	for _, r := range m.Reports {
		people += len(r.Public)/len(pairs) - len(r.Skip)
	}
	if len(j.mine) != people || len(j.shown) != people {
		breach("each report must be verified once, but there are %d reports and %d verifications", people, len(j.mine))
	}
	for _, old := range x.jobs {
		if s.metric(old.Window, old.Metric) == nil {
			breach("an aggregation job remains after its window was deleted")
		}
	}
}

// check panics if the leader is aggregating a query twice, or is aggregating a query for which no request waits.
func (c *counter) check() {
	if c.s.bug != "" {
		return
	}
	for i, q := range c.open {
		waited := len(c.l.Waiters(q.ID)) > 0
		if !waited || slices.ContainsFunc(c.open[:i], func(o *question) bool { return o.ID == q.ID }) {
			breach("query %s is being aggregated twice, or no request is waiting for it", q.ID)
		}
	}
}

// checkTimers checks the two timeout counters of each pending query, q.silent and q.ticks. It panics if the counters
// have not advanced since the last call, or if a counter exceeds its limit. This ensures that no query waits forever.
func (c *counter) checkTimers() {
	for _, q := range c.open {
		stage := []int{q.silent, q.ticks}
		valid := q.silent < pairsMost && q.ticks <= otherPair<<q.silent
		if c.s.bug == "" && (!valid || slices.Compare(stage, q.stage) <= 0) {
			breach("the timer of query %s went from stage %v to %v, and so may never expire", q.ID, q.stage, stage)
		}
		q.stage = stage
	}
}

// checkSum panics unless a and b come from different nodes and agree on the numbers of reports and of valid reports.
func checkSum(a, b Added) {
	if a.People != b.People || a.Reports != b.Reports || a.People > a.Reports || a.Node == b.Node {
		breach("two aggregators disagree on the valid reports: %s counts %d of %d, and %s counts %d of %d",
			a.Node, a.People, a.Reports, b.Node, b.People, b.Reports)
	}
}
