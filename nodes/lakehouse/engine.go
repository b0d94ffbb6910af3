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

// How long an engine works on a request before it gives up.
const (
	CommitTimeout = 2500 * time.Millisecond
	QueryTimeout  = 1800 * time.Millisecond // for the catalog's answer
)

// WhyLost is the text of a not_now for a query that needs an object which no store has.
const WhyLost = "no store has an object"

const (
	tick      = 50 * time.Millisecond
	patience  = int(CommitTimeout / tick)
	roundMost = 12 // a query may find out round by round which files it needs

	// What an answer costs, for each unit of bytes: those that were read, and those that came from another region for it.
	unit       = 1024
	readPrice  = 1
	carryPrice = 20
)

// An engine answers queries and makes commits. All that it knows it can do without.
type engine struct {
	bug string
	n   *replicated.Node
	me  nodes.Member
	exchange
	seen    map[uint64]Tip // snapshots that it has been told of, and that are kept as far as it knows
	oldest  uint64         // that is kept
	session *session
	deleted map[deletion]map[int64]bool // places that a delete took
	tidying map[string]bool             // tables that it compacts
	asks    map[string]bool             // those that somebody asked to be compacted, and whether they were
	unsaid  []unsaid
	ticks   int
	commits uint64 // of its own
}

// Start begins with nothing.
func (e *engine) Start(env nodes.Env) {
	e.me, _ = env.Topology().Member(env.ID())
	e.objects, e.avoid, e.seen, e.deleted = map[string]*known{}, map[nodes.ID]int{}, map[uint64]Tip{}, map[deletion]map[int64]bool{}
	e.tidying, e.asks = map[string]bool{}, map[string]bool{}
	e.commits = env.Rand().Uint64() >> 16 // so that none has the name of one of a former life
	env.After(tick, "stores")
}

// Receive handles a message.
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
		e.asked(env, m.From, b.Table)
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

// Wake asks again where somebody is silent.
func (e *engine) Wake(env nodes.Env, _ string) {
	e.ticks++
	e.unsaid = slices.DeleteFunc(e.unsaid, func(u unsaid) bool { return e.ticks-u.since > silent })
	e.tickObjects(env)
	env.After(tick, "stores")
}

// learn notes what a snapshot is made of, and forgets those that have ended.
func (e *engine) learn(tip Tip) {
	e.seen[tip.Number] = tip
	e.oldest = max(e.oldest, tip.Oldest)
	maps.DeleteFunc(e.seen, func(number uint64, _ Tip) bool { return number < e.oldest })
}

// A query is one under way.
type query struct {
	client  nodes.ID
	at      uint64
	run     func(v *view) (answer any, err error)
	asked   bool // the catalog has just said what the snapshot is made of
	rounds  int
	carried int // bytes from other regions
}

// ask answers a query on the snapshot that it names, or on the newest.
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

// answer runs a query, as often as it finds that something is missing.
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

// lacks ends a query that cannot have an object. If no store has it, the snapshot is gone, unless the catalog says that it is not.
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

// An unsaid word is for a client, and waits for one from a store.
type unsaid struct {
	client nodes.ID
	word   replicated.NotNow
	since  int
}

// cannot tells a client that others are out of reach, once a store of this region has said anything. An engine that hears nobody is
// itself what is wrong: it stays silent, so that its client asks another one.
func (e *engine) cannot(env nodes.Env, client nodes.ID, word replicated.NotNow) {
	e.unsaid = append(e.unsaid, unsaid{client, word, e.ticks})
	for _, id := range Stores(env.Topology()) {
		if m, _ := env.Topology().Member(id); m.Region == e.me.Region {
			env.Send(id, Fetch{})
		}
	}
}

// heard says what waited for a word from a store.
func (e *engine) heard(env nodes.Env) {
	for _, u := range e.unsaid {
		env.Send(u.client, u.word)
	}
	e.unsaid = nil
}

// gather fetches objects, and then says how many bytes came from other regions; or why not all could be had, and which one is nowhere.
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
