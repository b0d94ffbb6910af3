package txn

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// A sight is a version that a transaction saw of a key, which others wrote: by a write of theirs, or the initial one.
type sight struct {
	t     int
	key   string
	value int64 // 0: the initial version
	then  bool  // it wrote to the key afterwards
}

// phenomena decides Adya's levels by their definitions, for one choice of which unknown transactions committed: it tries
// every order of each key's versions and draws all dependencies of all reads, also of those that do not agree with what
// their own transaction had read or written. It shares no code with the checker.
func (o oracle) phenomena(kind Kind) map[string]bool {
	holds := map[string]bool{}
	o.choices(func(in []*Txn) bool {
		type version struct {
			key   string
			value int64
		}
		type write struct{ by, at, last int } // last: the place of that transaction's last write of the key
		wrote := map[version]write{}
		values := map[string][]int64{}
		longest := map[string][]int64{}
		for t, x := range in {
			last := map[string]int{}
			for i, op := range x.Ops {
				if op.Kind != Read {
					last[op.Key] = i
				} else if len(op.List) > len(longest[op.Key]) {
					longest[op.Key] = op.List
				}
			}
			for i, op := range x.Ops {
				if op.Kind != Read {
					wrote[version{op.Key, op.Value}] = write{t, i, last[op.Key]}
					values[op.Key] = append(values[op.Key], op.Value)
				}
			}
		}
		var sights []sight
		for t, x := range in {
			for i, op := range x.Ops {
				if op.Kind != Read || op.Unread {
					continue
				}
				list := op.List
				if kind == Write && !op.Nil {
					list = []int64{op.Value}
				}
				if kind == Append && !slices.Equal(list, longest[op.Key][:len(list)]) {
					return false // there is no one order
				}
				own := 0
				for _, p := range x.Ops[:i] {
					if p.Key == op.Key && p.Kind != Read {
						own++
					}
				}
				for _, v := range list {
					w, known := wrote[version{op.Key, v}]
					if !known || w.by == t && w.at > i {
						return false // aborted, or yet to be written
					}
				}
				if n := len(list); n > 0 && wrote[version{op.Key, list[n-1]}].by == t && kind == Write {
					continue // its own
				}
				whole := own > 0 && kind == Append && len(list) >= own && !slices.ContainsFunc(list[len(list)-own:], func(v int64) bool { return wrote[version{op.Key, v}].by != t })
				for len(list) > 0 && wrote[version{op.Key, list[len(list)-1]}].by == t {
					list = list[:len(list)-1]
				}
				s := sight{t: t, key: op.Key}
				s.then = slices.ContainsFunc(x.Ops[i:], func(later Op) bool { return later.Key == op.Key && later.Kind != Read })
				if len(list) > 0 {
					s.value = list[len(list)-1]
				}
				if w := wrote[version{op.Key, s.value}]; s.value != 0 && w.at != w.last {
					return false // in the middle of its transaction
				}
				if !whole || len(list) > 0 {
					sights = append(sights, s)
				}
			}
		}
		orders := func(key string, try func(order []int64)) {
			vs := values[key]
			permutations(len(vs), func(p []int) bool {
				order := make([]int64, len(p))
				for i, n := range p {
					order[i] = vs[n]
				}
				ended := map[int]int{}
				for i, v := range order {
					w := wrote[version{key, v}]
					if n, again := ended[w.by]; again && n > w.at || kind == Append && i < len(longest[key]) && longest[key][i] != v {
						return false
					}
					ended[w.by] = w.at
				}
				try(order)
				return false
			})
		}
		orders("x", func(x []int64) {
			orders("y", func(y []int64) {
				depends, missed, lost := matrix(len(in)), matrix(len(in)), false
				for key, order := range map[string][]int64{"x": x, "y": y} {
					for i, v := range order {
						a := wrote[version{key, v}]
						for _, later := range order[i+1:] {
							if b := wrote[version{key, later}]; a.by != b.by && a.at == a.last && b.at == b.last || kind == Append && a.by != b.by {
								depends[a.by][b.by] = true
							}
						}
					}
					for _, s := range sights {
						if s.key != key {
							continue
						}
						at := slices.Index(order, s.value)
						if at >= 0 {
							depends[wrote[version{key, s.value}].by][s.t] = true
						}
						over := false // its own write is among those still to come
						for _, later := range slices.Backward(order[at+1:]) {
							b := wrote[version{key, later}]
							if b.by == s.t {
								over = true
								continue
							}
							missed[s.t][b.by] = true
							lost = lost || over && s.then
						}
					}
				}
				reach := closure(depends)
				all := matrix(len(in))
				one, any := false, false
				for i := range in {
					if reach[i][i] {
						return // G1c
					}
					for j := range in {
						one = one || missed[i][j] && reach[j][i]
						all[i][j] = depends[i][j] || missed[i][j]
					}
				}
				all = closure(all)
				for i := range in {
					any = any || all[i][i]
				}
				for model, is := range map[string]bool{"read-committed": true, "cursor-stability": !lost, "consistent-view": !one, "repeatable-read": !any} {
					holds[model] = holds[model] || is
				}
			})
		})
		return false
	})
	return holds
}

// rereads adds reads of keys that a transaction had used, most of which see something else, and makes outcomes unknown.
func rereads(r *rand.Rand, txns []Txn, kind Kind) {
	written := map[string]int64{}
	longest := map[string][]int64{}
	for _, t := range txns {
		for _, op := range t.Ops {
			if op.Kind != Read {
				written[op.Key] = max(written[op.Key], op.Value)
			} else if len(op.List) > len(longest[op.Key]) {
				longest[op.Key] = op.List
			}
		}
	}
	for i := range txns {
		t := &txns[i]
		if t.Outcome == history.OK && r.IntN(6) == 0 {
			t.Outcome, t.Client = history.Unknown, fmt.Sprint(t.Client, "?", i)
			for j := range t.Ops {
				t.Ops[j].Unread, t.Ops[j].List = t.Ops[j].Kind == Read, nil
			}
		}
		if t.Outcome != history.OK || r.IntN(2) == 0 {
			continue
		}
		op := Op{Kind: Read, Key: t.Ops[r.IntN(len(t.Ops))].Key}
		if kind == Append {
			op.List = longest[op.Key][:r.IntN(len(longest[op.Key])+1)]
		} else {
			op.Value = int64(r.IntN(int(written[op.Key]) + 1))
			op.Nil = op.Value == 0
		}
		t.Ops = slices.Insert(t.Ops, r.IntN(len(t.Ops)+1), op)
	}
}

func TestEveryReadOfATransactionCountsForAdyasLevels(t *testing.T) {
	for _, kind := range []Kind{Append, Write} {
		counts := map[string][2]int{}
		for seed := range *seeds {
			seed += rotation.FirstSeed(int(*seeds)) - 1
			r := rand.New(rand.NewPCG(seed, 9))
			txns := dice(r, kind)
			rereads(r, txns, kind)
			rep := Check(txns, Options{Registers: kind == Write})
			if rep.Counts["garbage-read"]+rep.Counts["atomicity"]+rep.Counts["duplicate-elements"] > 0 {
				continue // no order of versions explains it, and no level allows it
			}
			holds := oracle{txns, never}.phenomena(kind)
			oracles := map[string]func() bool{}
			for _, model := range []string{"read-committed", "cursor-stability", "consistent-view", "repeatable-read"} {
				oracles[model] = func() bool { return holds[model] }
			}
			cursor := map[string]func() bool{"cursor-stability": oracles["cursor-stability"]}
			delete(oracles, "cursor-stability")
			compare(t, counts, seed, txns, rep, oracles)
			compare(t, counts, seed, txns, Check(txns, Options{Models: []string{"cursor-stability"}, Registers: kind == Write}), cursor)
		}
		t.Log(counts)
	}
}
