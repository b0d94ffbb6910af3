package txn

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
)

// registers holds what reads show about the versions of each register. A version is a write, a key's initial state, or a
// value that no transaction in the history wrote. The version order is only partly known. It is stored as groups, each with
// the readers of one version and the transactions that definitely wrote a later one.
type registers struct {
	*facts
	found   *findings
	edges   edges
	graph   graph
	orphans map[version]int32 // unwritten versions, numbered after the initial ones
	orphan  []version
	readers edges // by version number: its readers
	later   edges // by version number: the definite writers of later versions
	late    graph // later as a graph, once it is complete

	initials map[int32]int64 // by key: the unwritten value that is taken as its initial value
	repeated map[int32]int32 // by index in readKey: the operation, if its transaction had used the key before
	because  map[[2]int32]string
}

type version struct {
	key   int32
	value int64
}

func checkRegisters(txns []Txn, opts Options) Report { return newRegisters(txns, opts).report() }

func newRegisters(txns []Txn, opts Options) *registers {
	return &registers{facts: &facts{compiled: compile(txns, opts.Word)}, found: newFindings(opts),
		orphans: map[version]int32{}, because: map[[2]int32]string{}, repeated: map[int32]int32{}, initials: map[int32]int64{}}
}

func (r *registers) report() Report {
	f, c := r.found, r.compiled
	if len(c.again) > 0 {
		for t := range int32(len(r.txns)) {
			for o := c.start[t]; c.in[t] && o < c.start[t+1]; o++ {
				if r.knownValue(t, r.op(o, t)) {
					r.lookBack(t, o)
				}
			}
		}
		return f.ambiguous(c, "written")
	}
	r.find()
	f.assumeOptions()
	rep := f.sum(c)
	if len(r.readKey) == 0 && rep.Verdict == history.Pass {
		rep.Verdict, rep.Reason = history.Undetermined,
			"no committed transaction read a value that another may have written: there is nothing to judge"
		rep.Holds = nil
	}
	return rep
}

// find finds all anomalies, unless one version was written twice.
func (r *registers) find() {
	f, c := r.found, r.compiled
	r.link()
	searches := f.cycles(c, &r.graph, r.why)
	if len(r.readKey) > 0 {
		r.judge(searches)
		r.forks()
		f.cursor(c, &r.graph, true)
		f.between(c, searches, nil)
	}
}

// link builds the graph of the known dependencies, and reports anomalies of single reads.
func (r *registers) link() {
	r.make()
	r.commit()
	r.readAll()
	r.gather()
	r.sessions(&r.edges)
	r.relate()
	r.late = r.later.graph(r.versions(), 0)
	early := r.readers.graph(r.versions(), 0)
	r.graph = r.edges.graph(r.edges.missed(len(r.txns), &early, &r.late), len(r.txns))
}

// make preallocates space for an entry from every operation, since most operations produce one.
func (r *registers) make() {
	reads, writes := len(r.key)-len(r.writer), len(r.writer)
	for list, n := range map[*edges]int{&r.edges: reads, &r.readers: reads, &r.later: writes + reads/2} {
		list.from, list.arcs = make([]int32, 0, n), make([]arc, 0, n)
	}
	r.readKey, r.readFrom, r.writes = make([]int32, 0, reads), make([]int32, 0, reads), make([]int32, 0, writes)
}

// versions returns the number of versions. Writes are numbered first, then each key's initial state, then unwritten values.
func (r *registers) versions() int { return len(r.writer) + len(r.keys.name) + len(r.orphan) }

// knownValue reports whether the result of a register read can be used to infer dependencies, provided that its
// transaction committed.
func (r *registers) knownValue(t int32, op *Op) bool {
	return op.Kind == Read && !op.Unread && (r.txns[t].Outcome == history.OK || !op.Nil)
}

// commit marks an unknown transaction as committed if a committed transaction read one of its writes.
func (r *registers) commit() {
	queue := make([]int32, 0, len(r.txns))
	for t := range int32(len(r.txns)) {
		if r.in[t] {
			queue = append(queue, t)
		}
	}
	for head := 0; head < len(queue); head++ {
		t := queue[head]
		for f := r.start[t]; f < r.start[t+1]; f++ {
			op := r.op(f, t)
			if !r.knownValue(t, op) || op.Nil {
				continue
			}
			if w := r.vs.find(r.key[f], op.Value); w >= 0 && r.txns[r.writer[w]].Outcome == history.Unknown && !r.in[r.writer[w]] {
				r.in[r.writer[w]] = true
				queue = append(queue, r.writer[w])
			}
		}
	}
}

// readAll finds the version that each read saw, and reports anomalies of single reads.
func (r *registers) readAll() {
	nilRead := make([]bool, len(r.keys.name))
	r.readFirst = make([]int32, len(r.txns)+1)
	var orphaned []orphanRead
	for t := range int32(len(r.txns)) {
		r.readFirst[t] = int32(len(r.readKey))
		if !r.in[t] {
			continue
		}
		for f := r.start[t]; f < r.start[t+1]; f++ {
			op := r.op(f, t)
			if !r.knownValue(t, op) {
				continue
			}
			first, news := r.lookBack(t, f)
			if !news {
				continue
			}
			if !first {
				r.repeated[int32(len(r.readKey))] = f
				r.twoVersions(t, f)
			}
			k, from := r.key[f], initial
			if op.Nil {
				nilRead[k] = true
			} else if from = r.vs.find(k, op.Value); from < 0 {
				orphaned = append(orphaned, orphanRead{t, f, int32(len(r.readFrom)), r.orphanVersion(version{k, op.Value})})
				from = silent
			} else if r.writer[from] == t && r.wop[from] < f {
				continue // its own write, which it had overwritten
			} else if r.txns[r.writer[from]].Outcome == history.Failed {
				w := from
				r.found.add("G1a", func() Anomaly {
					return r.anomaly(fmt.Sprintf("%s read %s; %s, which wrote that value, had failed",
						r.name(t), r.valueAt(t, f), r.name(r.writer[w])), t, r.writer[w])
				})
				from = silent
			} else if r.writer[from] == t {
				r.found.add("future-read", func() Anomaly {
					return r.anomaly(fmt.Sprintf("%s read %s before it wrote that value itself", r.name(t), r.valueAt(t, f)), t)
				})
				from = silent
			} else if r.middle[from] {
				w := from
				r.found.add("G1b", func() Anomaly {
					return r.anomaly(fmt.Sprintf("%s read %s, which %s wrote and then overwrote itself", r.name(t), r.valueAt(t, f), r.name(r.writer[w])), t, r.writer[w])
				})
			}
			r.readKey, r.readFrom = append(r.readKey, k), append(r.readFrom, from)
		}
	}
	r.readFirst[len(r.txns)] = int32(len(r.readKey))
	r.explainOrphans(orphaned, nilRead)
}

// orphanVersion returns the version number of a value that no transaction wrote.
func (r *registers) orphanVersion(v version) int32 {
	n, ok := r.orphans[v]
	if !ok {
		n = int32(len(r.orphan))
		r.orphans[v] = n
		r.orphan = append(r.orphan, v)
	}
	return int32(len(r.writer)+len(r.keys.name)) + n
}

// lookBack checks a read against its transaction's earlier reads and writes of the key. first is true if there are none. news
// is true if the read shows something about other transactions' writes: it is the first access, or its result is
// inconsistent, which lookBack reports.
func (r *registers) lookBack(t, f int32) (first, news bool) {
	op := r.op(f, t)
	for p := r.prev[f]; p >= 0; p = r.prev[p] {
		before := r.op(p, t)
		if before.Kind == Read && !r.knownValue(t, before) {
			continue
		}
		if before.Nil == op.Nil && (op.Nil || before.Value == op.Value) {
			return false, false
		}
		r.found.add("internal", func() Anomaly {
			return r.anomaly(fmt.Sprintf("%s read %s, but its own earlier read or write requires %s",
				r.name(t), r.valueAt(t, f), r.valueAt(t, p)), t)
		})
		return false, true
	}
	return true, true
}

// twoVersions reports a read if its transaction had already read a different version of the key, and other transactions wrote
// both. Whichever version is later, the transaction missed it when it read the earlier one.
func (r *registers) twoVersions(t, f int32) {
	others := func(f int32) (writer int32, ok bool) {
		op := r.op(f, t)
		if !r.knownValue(t, op) || op.Nil {
			return -1, false
		}
		w := r.vs.find(r.key[f], op.Value)
		if w < 0 {
			return -1, true
		}
		return r.writer[w], r.writer[w] != t && r.txns[r.writer[w]].Outcome != history.Failed
	}
	v, ok := others(f)
	for p := r.prev[f]; ok && p >= 0; p = r.prev[p] {
		u, also := others(p)
		if !also || u == v && u >= 0 || r.op(p, t).Value == r.op(f, t).Value {
			continue
		}
		r.found.add(gSingle, func() Anomaly {
			txns := slices.DeleteFunc([]int32{t, u, v}, func(x int32) bool { return x < 0 })
			return r.anomaly(fmt.Sprintf(
				"%s read %s and then %s: in either version order, one of these reads missed a write that the other saw",
				r.name(t), r.valueAt(t, p), r.valueAt(t, f)), txns...)
		})
		return
	}
}

// valueAt formats an operation's value: x=3.
func (r *registers) valueAt(t, f int32) string {
	op := r.op(f, t)
	if op.Kind == Read && op.Nil {
		return r.keyOf(f) + "=nothing"
	}
	return r.keyOf(f) + "=" + r.say(op.Value)
}

// relate adds the dependencies that hold under every model:
//   - a reader follows the writer that it read from;
//   - the initial state precedes all writes;
//   - a transaction that read a version and wrote the key wrote a later version;
//   - the orders that the options assume.
func (r *registers) relate() {
	W := int32(len(r.writer))
	written := make([]bool, len(r.writer))
	wrote := make([]int32, len(r.keys.name)) // by key: the number of transactions that wrote it
	for _, w := range r.writes {
		wrote[r.vs.key[w]]++
		written[w] = true
		r.later.add(W+r.vs.key[w], r.writer[w], rw)
	}
	updated := make([]int32, int(W)+len(r.keys.name)) // by version: 1 + the first transaction to read it and write the key
	for t := range int32(len(r.txns)) {
		if !r.in[t] {
			continue
		}
		r.reads(t, func(i, k, from int32) {
			n := from
			if from == initial {
				n = W + k
			}
			r.readers.add(n, t, rw)
			if from >= 0 {
				r.edges.add(r.writer[from], t, wr)
				if !written[from] {
					r.later.add(from, r.writer[from], rw)
				}
			}
			w := r.wrote(t, k)
			if w < 0 {
				return
			}
			if from >= 0 { // the wr edge already orders them, unless the model allows reads of later writes
				r.later.add(from, r.writer[w], rw)
			}
			if others := wrote[k] - 1; from < 0 && others > 0 || others > 1 {
				r.found.cursors = true
			}
			if f, again := r.repeated[i]; again {
				if f > r.wop[w] {
					return
				}
				r.moved(t, i, w)
			}
			if first := updated[n]; first > 0 && first != t+1 {
				r.found.add("lost-update", func() Anomaly {
					return r.anomaly(fmt.Sprintf("%s and %s both read %s and then both wrote to it: one of them missed the other", r.name(first-1), r.name(t),
						r.versionName(n)), first-1, t)
				})
			} else {
				updated[n] = t + 1
			}
		})
	}
	r.assumeOrders()
}

// moved reports the anomaly of a transaction that read two versions of a key and then wrote the key. One version must
// lie between the transaction's read of the other version and its write.
func (r *registers) moved(t, i, w int32) {
	for j := r.readFirst[t]; j < i; j++ {
		if from := r.readFrom[j]; r.readKey[j] == r.readKey[i] && from != r.readFrom[i] && from != silent {
			r.found.add("G-cursor", func() Anomaly {
				return r.anomaly(fmt.Sprintf(
					"%s read two versions of %s and then wrote %s to it: its read of the earlier version missed the later version",
					r.name(t), r.keys.name[r.readKey[i]], r.value(w)), t)
			})
			return
		}
	}
}

// order records that write b is a later version than write a. why, if not "", is the justification.
func (r *registers) order(a, b int32, why string) {
	if r.writer[a] != r.writer[b] {
		r.edges.add(r.writer[a], r.writer[b], ww)
	}
	r.later.add(a, r.writer[b], rw)
	if why != "" {
		r.because[[2]int32{a, b}] = why
	}
}

// versionName formats the version with number n: x=3.
func (r *registers) versionName(n int32) string {
	W, K := int32(len(r.writer)), int32(len(r.keys.name))
	switch {
	case n < W:
		return r.keys.name[r.vs.key[n]] + "=" + r.value(n)
	case n < W+K:
		if value, known := r.initials[n-W]; known {
			return r.keys.name[n-W] + "=" + r.say(value)
		}
		return r.keys.name[n-W] + "=nothing"
	}
	v := r.orphan[n-W-K]
	return r.keys.name[v.key] + "=" + r.say(v.value)
}

// why returns the explanation of the dependency edge e from u to v in a register history.
func (r *registers) why(u, v int32, e edge) reason {
	switch e {
	case wr:
		for i := r.readFirst[v]; i < r.readFirst[v+1]; i++ {
			if w := r.readFrom[i]; w >= 0 && r.writer[w] == u {
				doubt := ""
				if r.txns[u].Outcome == history.Unknown {
					doubt = " (the writer's outcome was unknown, but this read shows that it committed)"
				}
				return reason{r.keys.name[r.readKey[i]], fmt.Sprintf("%s read %s, which %s wrote%s", r.name(v), r.versionName(w), r.name(u), doubt), -1}
			}
		}
	case ww:
		for _, a := range r.writes[r.writeFirst[u]:r.writeFirst[u+1]] {
			if b := r.wrote(v, r.vs.key[a]); b >= 0 {
				if how := r.howLater(a, b, v); how != "" {
					return reason{r.keys.name[r.vs.key[a]], fmt.Sprintf("%s wrote %s after %s wrote %s%s", r.name(v), r.versionName(b), r.name(u), r.versionName(a), how), -1}
				}
			}
		}
	case rw:
		for i, n := range r.seenBy(u) {
			k := r.readKey[r.readFirst[u]+int32(i)]
			b := r.wrote(v, k)
			if b < 0 {
				continue
			}
			if how := r.howLater(n, b, v); how != "" {
				return reason{r.keys.name[k], fmt.Sprintf("%s read %s, and %s wrote %s%s", r.name(u), r.versionName(n), r.name(v), r.versionName(b), how), -1}
			}
		}
	default:
		return r.timeWhy(u, v, e)
	}
	return reason{why: fmt.Sprintf("%s came before %s in the order of versions", r.name(u), r.name(v)), witness: -1}
}

// seenBy returns the version numbers of a transaction's reads.
func (r *registers) seenBy(t int32) []int32 {
	W := int32(len(r.writer))
	var seen []int32
	for i := r.readFirst[t]; i < r.readFirst[t+1]; i++ {
		switch k, from := r.readKey[i], r.readFrom[i]; {
		case from >= 0:
			seen = append(seen, from)
		case from == initial:
			seen = append(seen, W+k)
		default:
			n := silent
			for f := r.start[t]; f < r.start[t+1]; f++ {
				if op := r.op(f, t); r.key[f] == k && op.Kind == Read && !op.Nil {
					if o, ok := r.orphans[version{k, op.Value}]; ok {
						n = W + int32(len(r.keys.name)) + o
					}
				}
			}
			seen = append(seen, n)
		}
	}
	return seen
}

// howLater explains why v's write b is known to be a later version than a. It returns "" if that is not known.
func (r *registers) howLater(a, b, v int32) string {
	if a == silent || a == b {
		return ""
	}
	if W := int32(len(r.writer)); a >= W && a < W+int32(len(r.keys.name)) {
		return " over it"
	}
	if a < int32(len(r.writer)) && r.writer[a] == v {
		return " over it in the same transaction"
	}
	if why, ok := r.because[[2]int32{a, b}]; ok {
		return ", which is the order of these versions " + why
	}
	if slices.Contains(r.seenBy(v), a) {
		return ", having read " + r.versionName(a)
	}
	return ""
}
