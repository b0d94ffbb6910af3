package linear

import (
	"encoding/binary"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
)

// Objects can be checked for linearizability one at a time only if time intervals determine the order between
// operations. A tie, in which a client returns and calls again at the same instant, breaks that condition. Two clients
// that each return from one object and call the other at the same instant can form a cycle that neither object shows
// alone. The objects on such a cycle are checked as one object.

// entangled returns the groups of keys that ties connect in a cycle at some instant. A tie is a client returning and
// calling again at the same instant. The groups are in the order of their first operations. Each client's operations
// must be in order in ops.
func entangled(key func(in any) string, ops []Op) [][]string {
	type edge struct{ from, to string }
	edges := map[time.Duration][]edge{}
	last := map[string]*Op{}
	for i := range ops {
		o := &ops[i]
		if p := last[o.Client]; p != nil && o.tied() && end(p) == o.Call && key(p.In) != key(o.In) {
			edges[o.Call] = append(edges[o.Call], edge{key(p.In), key(o.In)})
		}
		if o.Outcome != history.Unknown {
			last[o.Client] = o
		}
	}
	parent := map[string]string{}
	root := func(k string) string {
		for parent[k] != k {
			parent[k] = parent[parent[k]]
			k = parent[k]
		}
		return k
	}
	for _, list := range edges {
		for n := 0; n != len(list); { // drop the edges that cannot be on a cycle
			n = len(list)
			entered, left := map[string]bool{}, map[string]bool{}
			for _, e := range list {
				left[e.from], entered[e.to] = true, true
			}
			list = slices.DeleteFunc(list, func(e edge) bool { return !entered[e.from] || !left[e.to] })
		}
		for _, e := range list {
			for _, k := range [...]string{e.from, e.to} {
				if _, known := parent[k]; !known {
					parent[k] = k
				}
			}
			parent[root(e.from)] = root(e.to)
		}
	}
	var groups [][]string
	group, listed := map[string]int{}, map[string]bool{}
	for i := range ops {
		k := key(ops[i].In)
		if _, tied := parent[k]; !tied || listed[k] {
			continue
		}
		g, known := group[root(k)]
		if !known {
			g, group[root(k)], groups = len(groups), len(groups), append(groups, nil)
		}
		groups[g], listed[k] = append(groups[g], k), true
	}
	return groups
}

// checkEntangled judges each group of keys from [entangled] as one object. The parameter passed is the report from
// checking each object separately.
func checkEntangled[S comparable](model func(key string) Model[S], ops []Op, b Budget, passed Report) Report {
	key := model("").Key
	if key == nil {
		return passed
	}
	groups := entangled(key, ops)
	group := map[string]int{}
	for g, keys := range groups {
		for _, k := range keys {
			group[k] = g
		}
	}
	parts := make([][]Op, len(groups))
	for _, o := range ops {
		if g, tied := group[key(o.In)]; tied {
			parts[g] = append(parts[g], o)
		}
	}
	worst, steps := passed, passed.Steps
	for g, keys := range groups {
		m := joint(model, keys)
		r := check(func(string) Model[string] { return m }, parts[g], b)
		if steps += r.Steps; r.Verdict > worst.Verdict {
			worst, worst.Key, worst.together = r, keys[0], keys
			worst.Reason = "each key alone is linearizable, but not the keys together, which clients used in sequence " +
				"at the same timestamp: " + r.Reason
		}
		if worst.Verdict == history.Fail {
			break
		}
	}
	worst.Steps = steps
	return worst
}

// A product encodes the states of several objects in one string. Each object takes four bytes, which hold the number of
// its state.
type product[S comparable] struct {
	mu     sync.Mutex
	states []S
	number map[S]uint32
}

func (p *product[S]) get(all string, i int) S {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.states[binary.LittleEndian.Uint32([]byte(all[4*i:4*i+4]))]
}

func (p *product[S]) encode(s S) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	n, known := p.number[s]
	if !known {
		n = uint32(len(p.states))
		p.number[s], p.states = n, append(p.states, s)
	}
	return string(binary.LittleEndian.AppendUint32(nil, n))
}

// joint returns the model of one object that consists of the objects at keys.
func joint[S comparable](model func(key string) Model[S], keys []string) Model[string] {
	p := &product[S]{number: map[S]uint32{}}
	models, position := make([]Model[S], len(keys)), map[string]int{}
	var start strings.Builder
	for i, k := range keys {
		models[i], position[k] = model(k), i
		start.WriteString(p.encode(models[i].Init))
	}
	of := func(in any) int { return position[models[0].Key(in)] }
	j := Model[string]{Name: models[0].Name, Init: start.String(), part: of, Opaque: models[0].Opaque}
	if models[0].Branch == nil {
		j.Step = func(all string, in, out any) (string, error) {
			i := of(in)
			next, err := models[i].Step(p.get(all, i), in, out)
			if err != nil {
				return all, err
			}
			return all[:4*i] + p.encode(next) + all[4*i+4:], nil
		}
	} else {
		j.Branch = func(all string, in, out any) (list []string, err error) {
			i := of(in)
			next, err := models[i].Branch(p.get(all, i), in, out)
			for _, s := range next {
				list = append(list, all[:4*i]+p.encode(s)+all[4*i+4:])
			}
			return list, err
		}
	}
	j.Say = func(in, out any) string {
		i := of(in)
		if models[i].named {
			return models[i].say(in, out)
		}
		return keys[i] + ": " + models[i].say(in, out)
	}
	j.Show = func(all string) string {
		parts := make([]string, len(keys))
		for i, k := range keys {
			parts[i] = k + ": " + models[i].show(p.get(all, i))
		}
		return strings.Join(parts, ", ")
	}
	if models[0].Binds != nil {
		j.Binds = func(in, out any) (gives, needs []string) {
			i := of(in)
			own, wanted := models[i].Binds(in, out)
			if len(own) > 0 {
				own = append(slices.Clip(own), Everything)
			}
			return qualified(keys[i], own), qualified(keys[i], wanted)
		}
	}
	return j
}

// qualified prefixes the names that Model.Binds returns with the key of their object.
func qualified(key string, names []string) []string {
	list := make([]string, len(names))
	for i, name := range names {
		list[i] = key + "\x00" + name
	}
	return list
}
