package lakehouse

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Timeouts after which an engine gives up on a request.
const (
	CommitTimeout = 2500 * time.Millisecond
	QueryTimeout  = 1800 * time.Millisecond // for the catalog's reply
)

// WhyLost is the reason in the NotNow reply to a query that needs an object which no store has.
const WhyLost = "no store has an object"

const (
	tick      = 50 * time.Millisecond
	patience  = int(CommitTimeout / tick)
	roundMost = 12 // maximum rounds of fetching for a query, which may discover the files that it needs step by step

	// A query costs readPrice per unit bytes that it reads, plus carryPrice per unit bytes that it fetches from another
	// region.
	unit       = 1024
	readPrice  = 1
	carryPrice = 20
)

// An engine executes queries and commits. It has no durable state, so it can restart empty at any time.
type engine struct {
	bug string
	n   *replicated.Node
	me  nodes.Member
	exchange
	seen    map[uint64]Tip // cache of the snapshots that are not known to have expired
	oldest  uint64         // the oldest retained snapshot, as far as the engine knows
	session *session
	deleted map[deletion]map[int64]bool // cache of the positions of the rows that each delete removed
	tidying map[string]bool             // tables that this engine is compacting
	asks    map[string]progress         // the state of each table's Compact request
	unsaid  []unsaid
	ticks   int
	commits uint64 // counter for the ids of compactions
}

// Start initializes the engine's empty caches, and starts its timer.
func (e *engine) Start(env nodes.Env) {
	e.me, _ = env.Topology().Member(env.ID())
	e.objects, e.avoid, e.seen, e.deleted = map[string]*known{}, map[nodes.ID]int{}, map[uint64]Tip{}, map[deletion]map[int64]bool{}
	e.tidying, e.asks = map[string]bool{}, map[string]progress{}
	e.commits = env.Rand().Uint64() >> 16 // random, so that no id from before a restart is reused
	env.After(tick, "stores")
}

// Receive handles a client's request or a store's reply.
func (e *engine) Receive(env nodes.Env, m nodes.Message) {
	from, member := env.Topology().Member(m.From)
	switch b := m.Body.(type) {
	case Append:
		e.append(env, m.From, b)
	case Delete:
		e.delete(env, m.From, b)
	case Compact:
		if _, known := TableOf(b.Table); !known {
			env.Send(m.From, replicated.Refused{Why: fmt.Sprintf("there is no table %.80s", b.Table)})
			return
		}
		e.asked(env, m.From, b)
	case SQL:
		e.ask(env, &query{client: m.From, at: b.At, run: func(v *view) (any, error) {
			rows, err := e.sql().query(v, b.Text)
			return Rows{At: v.tip.Number, Rows: rows}, err
		}})
	case Train:
		e.ask(env, &query{client: m.From, at: b.At, run: func(v *view) (any, error) {
			model, err := v.train(b)
			model.At = v.tip.Number
			return model, err
		}})
	case Stored:
		if member {
			e.stored(env, m.From, b)
		}
	case Given:
		if member {
			e.heard(env)
			e.given(env, from, b)
		}
	}
}

// Wake handles the engine's tick. It retries requests to stores that timed out, and drops the NotNow replies that have
// waited too long for a store.
func (e *engine) Wake(env nodes.Env, _ string) {
	e.ticks++
	e.unsaid = slices.DeleteFunc(e.unsaid, func(u unsaid) bool { return e.ticks-u.since > silent })
	e.tickObjects(env)
	env.After(tick, "stores")
}

// learn caches a snapshot's table versions, and removes expired snapshots from the cache.
func (e *engine) learn(tip Tip) {
	e.seen[tip.Number] = tip
	e.oldest = max(e.oldest, tip.Oldest)
	maps.DeleteFunc(e.seen, func(number uint64, _ Tip) bool { return number < e.oldest })
}

// A query is an SQL or Train request in progress.
type query struct {
	client  nodes.ID
	at      uint64
	run     func(v *view) (answer any, err error)
	asked   bool // the snapshot was looked up in the catalog for this query, not taken from the cache
	rounds  int
	carried int // bytes fetched from other regions
}

// ask resolves the snapshot that a query names, or the newest one, and runs the query on it. A named snapshot may come
// from the cache, but the newest one always comes from the catalog.
func (e *engine) ask(env nodes.Env, q *query) {
	at := q.at
	if e.bug == newestKnown && at == 0 && len(e.seen) > 0 {
		at = slices.Max(sorted(e.seen))
	}
	if tip, known := e.seen[at]; known && at > 0 && !q.asked {
		e.answer(env, q, tip)
		return
	}
	e.n.Ask(env, Catalog, Look{q.at}, func(env nodes.Env, answer any) {
		switch b := answer.(type) {
		case Tip:
			q.asked = true
			e.learn(b)
			e.answer(env, q, b)
		case replicated.Refused:
			env.Send(q.client, b)
		default:
			e.cannot(env, q.client, replicated.NotNow{Why: "the catalog does not answer"})
		}
	})
}

// answer runs a query and replies to its client. If objects are missing from memory, it fetches them and runs the query
// again.
func (e *engine) answer(env nodes.Env, q *query, tip Tip) {
	v := e.view(tip)
	var said any
	var err error
	if v.ready() {
		said, err = q.run(v)
	}
	switch q.rounds++; {
	case len(v.missing) > 0 && q.rounds > roundMost:
		env.Send(q.client, replicated.NotNow{Why: "it needs too many files, one after another"})
	case len(v.missing) > 0:
		e.gather(env, v.missing, func(env nodes.Env, carried int, lacking string, err error) {
			q.carried += carried
			if err == nil {
				e.answer(env, q, tip)
			} else {
				e.lacks(env, q, tip, lacking, err)
			}
		})
	case err != nil:
		env.Send(q.client, refusal(err))
	default:
		if !q.asked {
			env.Reached("lakehouse: a snapshot was read without the catalog")
		}
		if rows, ok := said.(Rows); ok {
			for name, size := range v.read {
				rows.Read += size
				delete(v.skipped, name)
			}
			rows.Skipped = len(v.skipped)
			rows.Price = (rows.Read*readPrice + q.carried*carryPrice + unit - 1) / unit
			said = rows
		}
		v.checkCost(said)
		env.Send(q.client, said)
	}
}

// lacks handles a query that failed to fetch an object. If all stores lack the object, the parameter name identifies it.
// If the stores were only unreachable, name is "". When an object is missing and the snapshot came from the engine's
// cache, the snapshot has probably expired. The engine then looks the snapshot up in the catalog, and runs the query
// again. In all other cases the client gets NotNow.
func (e *engine) lacks(env nodes.Env, q *query, tip Tip, name string, err error) {
	if name != "" && !q.asked {
		q.at, q.asked = tip.Number, true
		e.ask(env, q)
		return
	}
	if name != "" {
		env.Emit(Lacking{tip.Number, name})
	}
	e.cannot(env, q.client, replicated.NotNow{Why: err.Error()})
}

// An unsaid is a delayed NotNow reply. The engine sends it only after a store has responded: see engine.cannot.
type unsaid struct {
	client nodes.ID
	word   replicated.NotNow
	since  int
}

// cannot replies NotNow to a client, but only after a store has answered the engine. It pings the stores of its region
// for that purpose. An engine that reaches no store is itself isolated, and sends no reply, so that the client fails
// over.
func (e *engine) cannot(env nodes.Env, client nodes.ID, word replicated.NotNow) {
	e.unsaid = append(e.unsaid, unsaid{client, word, e.ticks})
	for _, id := range Stores(env.Topology()) {
		if m, _ := env.Topology().Member(id); m.Region == e.me.Region {
			env.Send(id, Fetch{})
		}
	}
}

// heard sends the replies that were held back until a store answered.
func (e *engine) heard(env nodes.Env) {
	for _, u := range e.unsaid {
		env.Send(u.client, u.word)
	}
	e.unsaid = nil
}

// gather fetches the named objects, and then runs the callback. The callback's argument "carried" is the number of bytes
// that came from other regions. If a fetch failed, err is set. If an object is missing from all its stores, the argument
// "nowhere" is the name of that object.
func (e *engine) gather(env nodes.Env, names []string, then func(env nodes.Env, carried int, nowhere string, err error)) {
	left, carried, lacking := len(names), 0, ""
	var err error
	for _, name := range names {
		e.fetch(env, name, func(env nodes.Env, k *known, nowhere bool) {
			left--
			switch {
			case nowhere:
				lacking, err = name, errors.New(WhyLost)
			case k == nil:
				err = cmp.Or(err, errors.New("an object is out of reach"))
			case k.far:
				carried += len(k.data)
			}
			if left == 0 {
				then(env, carried, lacking, err)
			}
		})
	}
}
