package txn

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// lying are the models that lie between others and are judged only if they are asked for.
var lying = []string{"update-serializable", "monotonic-snapshot-read", "monotonic-view", "prefix-cerone", "causal-cerone"}

// statements tries all orders in which single operations and commits can have come: a read sees what is committed by
// then, and nobody commits to a key between another's write to it and the other's commit.
func (o oracle) statements() bool {
	type running struct {
		at      int // the next operation
		own     map[string][]int64
		touched map[string]bool // keys that it has written and others have committed to since
		done    bool
	}
	return o.choices(func(in []*Txn) bool {
		tried := map[string]bool{}
		var place func(s state, all []running) bool
		place = func(s state, all []running) bool {
			here := fmt.Sprint(s, all)
			if tried[here] {
				return false
			}
			tried[here] = true
			left := false
			for i, r := range all {
				if r.done {
					continue
				}
				left = true
				t := in[i]
				next := slices.Clone(all)
				if r.at == len(t.Ops) {
					if len(r.touched) > 0 {
						continue
					}
					next[i].done = true
					after := apply(s, nil)
					for k, mine := range r.own {
						if mine[0] > 0 { // a list goes on after what was there, and a register does not
							after[k] = append(slices.Clone(s[k]), mine...)
						} else {
							after[k] = mine[1:]
						}
						for j := range next {
							if _, wrote := next[j].own[k]; wrote && !next[j].done {
								next[j].touched = map[string]bool{k: true}
							}
						}
					}
					if place(after, next) {
						return true
					}
					continue
				}
				op := t.Ops[r.at]
				next[i].at++
				mine, wrote := r.own[op.Key]
				if op.Kind != Read {
					next[i].own = apply(r.own, nil)
					if next[i].own[op.Key] = append(slices.Clone(mine), op.Value); op.Kind == Write {
						next[i].own[op.Key] = []int64{0, op.Value}
					}
				} else if !op.Unread && t.Outcome != history.Unknown {
					now := s[op.Key]
					if wrote && mine[0] > 0 {
						now = append(slices.Clone(now), mine...)
					} else if wrote {
						now = mine[1:]
					}
					want := op.List
					if op.List == nil && !op.Nil && op.Value != 0 {
						want = []int64{op.Value}
					}
					if !slices.Equal(now, want) {
						continue
					}
				}
				if place(s, next) {
					return true
				}
			}
			return !left
		}
		return place(state{}, make([]running, len(in)))
	})
}

// among tries all orders of versions, and returns the models for which one of them will do.
func (o oracle) among() map[string]bool {
	holds := map[string]bool{}
	o.choices(func(in []*Txn) bool {
		permutations(len(in), func(p []int) bool {
			all, ok := looks(in, p)
			if !ok {
				return false
			}
			n := len(in)
			place, wrote := make([]int, n), make([]map[string]bool, n)
			for i, t := range p {
				place[t], wrote[t] = i, map[string]bool{}
				for _, op := range in[t].Ops {
					if op.Kind != Read {
						wrote[t][op.Key] = true
					}
				}
			}
			reads, known, missed := matrix(n), matrix(n), matrix(n)
			for a := range n {
				for b := range n {
					for k := range wrote[a] {
						known[a][b] = known[a][b] || wrote[b][k] && place[a] < place[b]
					}
				}
			}
			newer := func(l look, u int) bool {
				return u != l.t && u != l.from && wrote[u][l.key] && (l.from < 0 || place[l.from] < place[u])
			}
			for _, l := range all {
				if l.from >= 0 {
					reads[l.from][l.t], known[l.from][l.t] = true, true
				}
				for u := range n {
					missed[l.t][u] = missed[l.t][u] || newer(l, u)
				}
			}
			led := closure(known)
			for a := range n {
				if led[a][a] {
					return false // G1c
				}
			}

			// Adya's PL-3U: the updates, with one reader at a time.
			serial := true
			for reader := range n {
				m := matrix(n)
				for a := range n {
					for b := range n {
						part := (a == reader || len(wrote[a]) > 0) && (b == reader || len(wrote[b]) > 0)
						m[a][b] = part && (known[a][b] || missed[a][b])
					}
				}
				m = closure(m)
				for a := range n {
					serial = serial && !m[a][a]
				}
			}
			holds["update-serializable"] = holds["update-serializable"] || serial

			// Adya's PL-2L: what led to an earlier operation of the same transaction is not missed.
			monotonic := true
			for t, x := range in {
				var before []int // who led to the operations so far
				for _, op := range x.Ops {
					if op.Kind != Read {
						for u := range n {
							if u != t && wrote[u][op.Key] && place[u] < place[t] {
								before = append(before, u)
							}
						}
						continue
					}
					i := slices.IndexFunc(all, func(l look) bool { return l.t == t && l.key == op.Key })
					if i < 0 || op.Unread {
						continue
					}
					l := all[i]
					for u := range n {
						monotonic = monotonic && !(newer(l, u) && slices.ContainsFunc(before, func(b int) bool { return b == u || led[u][b] }))
					}
					if l.from >= 0 {
						before = append(before, l.from)
					}
				}
			}
			holds["monotonic-view"] = holds["monotonic-view"] || monotonic

			// Cerone, Bernardi and Gotsman: p is also the order in which transactions come into sight.
			for a := range n {
				for b := range n {
					if reads[a][b] && place[a] > place[b] {
						return false
					}
				}
			}
			sees := func(visible [][]bool) bool {
				return !slices.ContainsFunc(all, func(l look) bool {
					for u := range n {
						if visible[u][l.t] && newer(l, u) {
							return true
						}
					}
					return false
				})
			}
			prefix := matrix(n)
			for a := range n {
				for b := range n {
					for c := range n {
						prefix[a][b] = prefix[a][b] || reads[c][b] && place[a] <= place[c]
					}
				}
			}
			holds["causal-cerone"] = holds["causal-cerone"] || sees(closure(reads))
			holds["prefix-cerone"] = holds["prefix-cerone"] || sees(prefix)
			return false
		})
		return false
	})
	return holds
}

func TestIntermediateModelsAgreeWithBruteForce(t *testing.T) {
	for kind, name := range map[Kind]string{Append: "lists", Write: "registers"} {
		counts := map[string][3]int{}        // that hold, that do not, that are open
		for seed := range (*seeds + 3) / 4 { // each tries more than the others do
			seed += rotation.FirstSeed(int(*seeds)) - 1
			txns := dice(rand.New(rand.NewPCG(seed, 21)), kind)
			if slices.ContainsFunc(torn, func(a string) bool { return Check(txns, Options{Registers: kind == Write}).Counts[a] > 0 }) {
				continue
			}
			holds := oracle{txns, never}.among()
			holds["monotonic-snapshot-read"] = oracle{txns, never}.snapshot() || oracle{txns, never}.statements()
			for _, model := range lying {
				r := Check(txns, Options{Models: []string{model}, Registers: kind == Write})
				n := counts[model]
				switch {
				case r.Verdict == history.Undetermined:
					n[2]++
				case (r.Verdict == history.Pass) != holds[model]:
					t.Fatalf("%s, seed %d: %s: %s, but %v: %s%s", name, seed, model, r.Verdict, holds[model], r.Reason, show(txns))
				case holds[model]:
					n[0]++
				default:
					n[1]++
				}
				counts[model] = n
			}
		}
		t.Log(name, counts)
	}
}

func TestTextbookAnomaliesRefuteTheModelsThatForbidThem(t *testing.T) {
	add := func(key string, v int64) Op { return Op{Kind: Append, Key: key, Value: v} }
	see := func(key string, list ...int64) Op { return Op{Kind: Read, Key: key, List: list} }
	at := func(txns ...[]Op) (all []Txn) { // all at once, each in a session of its own
		for i, ops := range txns {
			all = append(all, Txn{Index: i, Ops: ops, Call: 0, Return: 9, Outcome: history.OK})
		}
		return all
	}
	for _, c := range []struct {
		name    string
		txns    []Txn
		refuted string // of lying, a letter for each: those that are refuted
	}{
		{"write skew", at([]Op{see("x"), add("y", 1)}, []Op{see("y"), add("x", 1)}, []Op{see("x", 1), see("y", 1)}), "U...."},
		{"lost update", at([]Op{see("x"), add("x", 1)}, []Op{see("x"), add("x", 2)}, []Op{see("x", 1, 2)}), "U...."},
		{"long fork", at([]Op{add("x", 1)}, []Op{add("y", 1)}, []Op{see("x", 1), see("y")}, []Op{see("y", 1), see("x")}), ".S.P."},
		{"read skew", at([]Op{add("x", 1), add("y", 1)}, []Op{see("x"), see("y", 1)}, []Op{see("x", 1)}), "U..PC"},
		{"read skew that goes back", at([]Op{add("x", 1), add("y", 1)}, []Op{see("y", 1), see("x")}, []Op{see("x", 1)}), "USVPC"},
		{"a cause without its own cause", at([]Op{add("x", 1)}, []Op{see("x", 1), add("y", 1)}, []Op{see("y", 1), see("x")}), "USVPC"},
	} {
		for i, model := range lying {
			want := history.Pass
			if c.refuted[i] != '.' {
				want = history.Fail
			}
			if r := Check(c.txns, Options{Models: []string{model}}); r.Verdict != want {
				t.Errorf("%s: %s: %s, not %s: %s", c.name, model, r.Verdict, want, r.Reason)
			}
		}
	}
}

func TestModelNamesAcceptAlternativeSpellings(t *testing.T) {
	for typed, name := range map[string]string{"Snapshot Isolation": "snapshot-isolation", "strict_serializable": "strict-serializable", ":PL-3U": "update-serializable", "pl-2l": "monotonic-view", "PL_MSR": "monotonic-snapshot-read", "pram": "pram", "PL-2+": "consistent-view"} {
		if got := canonical(typed); got != name || !KnownModel(typed) {
			t.Errorf("%s is %s, not %s", typed, got, name)
		}
	}
	if KnownModel("serialisable") || KnownModel("") {
		t.Error("a name that is none is known")
	}
}
