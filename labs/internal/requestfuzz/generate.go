package requestfuzz

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// A generator derives the requests of one seed. As in swarm testing, each seed omits some request types and some kinds
// of change, so that it gets further with the others.
type generator struct {
	*corpus
	*rand.Rand
	types    []reflect.Type
	recorded []Exchange // is replayed between the other requests, to build up state
	replayed int        // the number of requests taken from recorded
	accepted []Exchange // this seed's requests that succeeded
	live     dictionary // the values in accepted
	issued   dictionary // the values in the replies of accepted
	sessions int        // the number of sessions created
	size     int        // bytes of the request that is being mutated

	reusesIDs bool             // requests may have the session of an earlier request
	spares    func(field) bool // selects the fields that are not mutated

	fewNames bool                   // most requests use the same few names, so that they interact
	names    groups[string, string] // those names, by shape
}

func newGenerator(c *corpus, seed uint64) *generator {
	g := &generator{corpus: c, Rand: rand.New(nodes.Generator(seed, "requests"))}
	g.recorded = pick(g.Rand, c.histories)
	g.fewNames = g.oneIn(2)
	g.reusesIDs = !g.oneIn(3)
	switch g.IntN(5) {
	case 0:
		g.spares = func(f field) bool { return !f.CanInt() && !f.CanUint() && !f.CanFloat() && f.tag.Get("enum") == "" }
	case 1:
		g.spares = func(f field) bool { return f.Kind() != reflect.String }
	case 2:
		g.spares = func(f field) bool { return f.Kind() != reflect.String || shape(f.String()) == "" }
	default:
		g.spares = func(field) bool { return false }
	}
	for range 1 + g.IntN(2) { // the workload's usual types
		g.types = append(g.types, reflect.TypeOf(pick(g.Rand, g.recorded).Request))
	}
	for i := 0; i < 2 && len(c.writes) > 0; i++ {
		g.types = append(g.types, pick(g.Rand, c.writes))
	}
	for range pick(g.Rand, []int{0, 1, 3, len(c.samples.keys)}) {
		g.types = append(g.types, pick(g.Rand, c.samples.keys))
	}
	if g.oneIn(3) {
		g.recorded = slices.DeleteFunc(slices.Clone(g.recorded), func(x Exchange) bool {
			return !slices.Contains(g.types, reflect.TypeOf(x.Request))
		})
	}
	return g
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// round returns one to three requests to send concurrently. Later requests often reuse the id of the first.
func (g *generator) round() []Exchange {
	round := []Exchange{g.next()}
	for len(round) < 3 && g.oneIn(4) {
		if g.oneIn(2) {
			round = append(round, g.mutated(round[0], g.IntN(3)))
		} else {
			round = append(round, g.next())
		}
	}
	if !g.reusesIDs {
		for i, x := range round {
			round[i] = g.inNewSession(x)
		}
	}
	return round
}

func (g *generator) next() Exchange {
	switch choice := g.IntN(10); {
	case choice < 2 || len(g.accepted) == 0:
		g.replayed++
		return g.recorded[(g.replayed-1)%len(g.recorded)]
	case choice < 3: // a retry, or a reused id
		return g.mutated(pick(g.Rand, last(g.accepted, 8)), g.IntN(3))
	case choice < 4: // mutations accumulate
		return g.mutated(g.inNewSession(pick(g.Rand, g.accepted)), 1)
	}
	x := g.related(pick(g.Rand, g.samples.lists[pick(g.Rand, g.types)]))
	return g.mutated(g.inNewSession(x), pick(g.Rand, []int{0, 1, 1, 1, 2, 3}))
}

func last[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }

// observe makes a completed exchange available to later requests.
func (g *generator) observe(x Exchange) {
	if x.Outcome == history.OK {
		g.accepted = append(g.accepted, x)
		g.live.learn([]any{x.Request, x.Reply})
		g.issued.learn(x.Reply)
	}
}

// edit returns x with a copy of its request that change has edited. It discards an edit that cannot be sent.
func (g *generator) edit(x Exchange, change func(request reflect.Value, fields []field)) Exchange {
	clone := g.recode(x.Request)
	if clone == nil {
		return x
	}
	request := reflect.New(reflect.TypeOf(clone)).Elem()
	request.Set(reflect.ValueOf(clone))
	var fields []field
	walk(field{Value: request}, func(f field) {
		if f.CanSet() {
			fields = append(fields, f)
		}
	})
	change(request, fields)
	if edited := g.recode(request.Interface()); edited != nil && !g.damages(edited) {
		x.Request = edited
	}
	return x
}

// mutated returns x with the given number of fields changed, and sometimes with another node.
func (g *generator) mutated(x Exchange, changes int) Exchange {
	for range changes {
		text, _ := g.codec.Encode(x.Request)
		g.size = len(text)
		x = g.edit(x, func(_ reflect.Value, fields []field) {
			fields = slices.DeleteFunc(fields, g.spares)
			if len(fields) == 0 {
				return
			}
			f := pick(g.Rand, fields)
			for tries := 0; f.IsZero() && tries < 2; tries++ { // prefers the fields that the request uses
				f = pick(g.Rand, fields)
			}
			g.mutate(f)
		})
	}
	if x.Node == "" || g.oneIn(3) {
		x.Node = pick(g.Rand, g.topology.Members).ID
	}
	return x
}

// related adapts a sample to this seed's cluster: it uses values that the cluster has issued, and the seed's names.
func (g *generator) related(x Exchange) Exchange {
	const namesPerShape = 3
	useIssued := g.oneIn(3)
	return g.edit(x, func(_ reflect.Value, fields []field) {
		for _, f := range fields[1:] {
			if issued := g.issued.fields.lists[f.key()]; useIssued && !f.IsZero() && len(issued) > 0 {
				f.Set(pick(g.Rand, last(issued, 2)))
			}
			if useIssued || !g.fewNames || f.Kind() != reflect.String {
				continue
			}
			if s := shape(f.String()); len(g.names.lists[s]) == namesPerShape {
				f.SetString(pick(g.Rand, g.names.lists[s]))
			} else if s != "" {
				g.names.add(s, f.String())
			}
		}
	})
}

// inNewSession makes a numbered request the first one of a new session, so that it is not refused as outdated.
func (g *generator) inNewSession(x Exchange) Exchange {
	return g.edit(x, func(request reflect.Value, _ []field) {
		number := request.FieldByName("Number")
		for _, name := range []string{"Session", "Producer"} {
			if session := request.FieldByName(name); session.Kind() == reflect.String && number.CanUint() {
				g.sessions++
				session.SetString("fuzz" + strconv.Itoa(g.sessions))
				number.SetUint(1)
			}
		}
	})
}
