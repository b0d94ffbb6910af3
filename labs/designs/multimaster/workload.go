package multimaster

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/wire"
)

// A key's name is range/kind followed by a number. Lists, registers and doctors retire after keyLife uses: every client reads
// the key once more, and it is not used again. The cost of checking a run is thus linear in its length.
const (
	listKind     = "l" // a list, appended to and read
	registerKind = "r" // a register: read, written, compared and set
	doctorKind   = "d" // 1 if the doctor is off call; two make a pair, in one range
	farKind      = "e" // like doctorKind, but the pair spans two regions
	accountKind  = "a" // a balance; never retires
	tableKind    = "t" // the journal of a table, a list
	rowKind      = "u" // a row of a table
	mixedKind    = "s" // both a list and an integer; see free.go
	memoryKind   = "m" // the operator's key; see operator.go
	staleKind    = "v" // a list that clients send to its former range; see stale.go
	rushKind     = "y" // read to make a range hot; see hot_range.go

	surviving      = "W1" // the range that survives the loss of a region
	survivingGroup = "S1" // its initial group

	keyLife   = 64
	live      = 8   // lists of a range in use at once, the first of them hot
	contended = 1   // how many of those lists multi-range transactions use
	deposit   = 100 // the initial balance of every account
	readMost  = 8   // retired keys read by one transaction
	onceEvery = 5   // one in this many keys is used only once
)

func key(rng, kind string, n int) string { return rng + "/" + kind + strconv.Itoa(n) }

// kindOf returns the kind of a key.
func kindOf(key string) string {
	_, rest, _ := strings.Cut(key, "/")
	return rest[:min(1, len(rest))]
}

// A pool holds the keys in use of one kind and one location.
type pool struct {
	keys [][]string // each entry is used as a unit: one key, or the two keys of a pair of doctors
	uses []int
	made int
	make func(n int) []string
}

func newPool(size int, make func(n int) []string) *pool {
	p := &pool{make: make}
	for range size {
		p.grow()
	}
	return p
}

func (p *pool) grow() {
	p.made++
	p.keys = append(p.keys, p.make(p.made))
	p.uses = append(p.uses, 0)
	if p.made%onceEvery == 0 {
		p.uses[len(p.uses)-1] = keyLife - 1
	}
}

// A workload generates the clients' requests.
type workload struct {
	limits
	layout    *places
	topology  nodes.Topology
	regions   []string
	byRegion  map[string][]string   // the names of ranges
	members   map[string][]nodes.ID // by region
	lists     map[string]*pool      // by range
	registers map[string]*pool
	mixed     map[string]*pool
	doctors   []*pool // pairs: one in a range, the others across regions
	tables    []*pool // journals of tables: one in each region
	banks     [][]string
	electing  []string // the ranges that have not committed a transaction yet, and so may have no leader
	raced     []string // the lists of staleKind, once the operator has started
	funded    bool
	foreign   bool             // the nodes are third-party nodes
	reuses    bool             // in this run, clients reuse numbers; see reuse.go
	findless  bool             // a search was unsupported or met a split, so journals are read without their tables
	set       map[string]int64 // by range: the last value sent to its register
	integers  map[string]int64 // by mixed key or row: its integer, according to the replies
	visits    map[string]int   // by region: transactions so far in the round robin over all ranges
	value     int64            // the last one appended or written: every value is unique in the run

	busy    map[string]int // requests in flight, by key
	retired []string       // retired keys with a request in flight
	owed    map[nodes.ID]*debt
	clients []nodes.ID

	healed, now time.Duration // when the recovery phase started, and when the last operation returned
	operator    operator
	rush        rush
	lost        []nodes.ID // permanently
}

// A debt holds the keys that one client still has to read.
type debt struct {
	byPiece  map[string][]string
	pieces   []string // the keys of byPiece, in insertion order
	total    int
	turn     int
	final    bool     // the keys that are still in use have been added
	last     []string // the keys of its last read, to be read again if that failed
	router   nodes.ID // the last one that answered
	seen     uint64   // the highest watermark in a reply to its queries
	queried  bool     // a query was answered just now
	banks    [][]string
	reusable []mm.Txn // its latest committed appends to a single list
}

func newWorkload(t nodes.Topology, r *rand.Rand) labs.Workload {
	w := &workload{
		limits: newLimits(t), layout: newPlaces(t), topology: t,
		regions: t.Regions(), byRegion: map[string][]string{}, members: map[string][]nodes.ID{},
		lists: map[string]*pool{}, registers: map[string]*pool{}, mixed: map[string]*pool{},
		integers: map[string]int64{},
		set:      map[string]int64{}, visits: map[string]int{}, busy: map[string]int{}, owed: map[nodes.ID]*debt{},
	}
	ranges := w.layout.Ranges
	for _, rng := range ranges {
		w.byRegion[rng.Region] = append(w.byRegion[rng.Region], rng.Name)
		w.electing = append(w.electing, rng.Name)
		w.lists[rng.Name] = newPool(live, func(n int) []string { return []string{key(rng.Name, listKind, n)} })
		w.registers[rng.Name] = newPool(1, func(n int) []string { return []string{key(rng.Name, registerKind, n)} })
		w.mixed[rng.Name] = newPool(mixedKeys, func(n int) []string { return []string{key(rng.Name, mixedKind, n)} })
	}
	regions := w.regions
	if r != nil && r.IntN(rushEvery) == 0 { // r is nil if the caller needs only the banks
		w.rush.region = regions[r.IntN(len(regions))]
	}
	w.reuses = r != nil && r.IntN(reuseEvery) == 0
	for i := range regions {
		w.members[regions[i]] = t.In(regions[i])
		here, next := w.homes(regions[i]), w.homes(regions[(i+1)%len(regions)])
		w.doctors = append(w.doctors,
			newPool(1, func(n int) []string { return []string{key(here[0], doctorKind, 2*n), key(here[0], doctorKind, 2*n+1)} }),
			newPool(1, func(n int) []string { return []string{key(here[1], farKind, 2*n), key(next[0], farKind, 2*n+1)} }))
		w.tables = append(w.tables, newPool(1, func(n int) []string { return []string{key(here[0], tableKind, n)} }))
		w.banks = append(w.banks, []string{key(here[0], accountKind, 1), key(here[1], accountKind, 1)})
	}
	for n := range 4 { // banks with a branch in every region
		var world []string
		for _, region := range regions {
			world = append(world, key(w.homes(region)[n%2], accountKind, 2+n/2))
		}
		w.banks = append(w.banks, world)
	}
	return w
}

// Roles returns the least number of clients. Any client can take any role, but every region needs a client.
func (w *workload) Roles() int { return len(w.regions) }

// homes returns the names of a region's ranges.
func (w *workload) homes(region string) []string {
	return w.byRegion[region]
}

// Next generates the next request of a client.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	d := w.debt(c.ID)
	if phase == history.Final {
		if r, ok := w.restore(); ok {
			return r, true
		}
		return w.final(c, d)
	}
	if phase == history.Recovery {
		if r, ok := w.operate(c); ok {
			return r, true
		}
		if r, ok := w.race(c); ok {
			return r, true
		}
	}
	if phase == history.WarmUp && len(w.electing) > 0 { // two-phase commit would time out on a range without a leader
		return w.request(c, w.list(c.Rand, w.electing[c.Rand.IntN(len(w.electing))])), true
	}
	if r, ok := w.reuse(c, d); ok {
		return r, true
	}
	c = c.Contender()
	if !w.funded {
		if c.ID == "c1" {
			return w.fund(c), true
		}
	} else if d.queried && c.Rand.IntN(2) == 0 {
		return w.analyse(c), true
	} else if n := c.Rand.IntN(1000); n < 50 {
		return w.bank(c), true
	}
	if d.total >= 2*readMost && c.Rand.IntN(4) == 0 {
		if ops := w.settle(d); ops != nil {
			return w.request(c, ops), true
		}
	}
	home := w.homes(c.Region)
	here := home[c.Rand.IntN(len(home))]
	switch n := c.Rand.IntN(1000); {
	case n < 3:
		return w.fence(c), true
	case n < 30:
		return w.request(c, w.doctor(c)), true
	case n < 130:
		return w.request(c, w.register(c.Rand, here)), true
	case n < 170: // across the ranges of a region
		return w.request(c, w.list(c.Rand, home[0], home[1])), true
	case n < 195: // across regions
		other := w.layout.Ranges[c.Rand.IntN(len(w.layout.Ranges))].Name
		return w.request(c, w.list(c.Rand, here, other)), true
	case n < 275:
		return w.request(c, w.list(c.Rand, surviving)), true
	case n < 345: // all ranges in turn, so that the recovery of each is observed soon after the last fault
		w.visits[c.Region]++
		other := w.layout.Ranges[w.visits[c.Region]%len(w.layout.Ranges)].Name
		return w.request(c, w.list(c.Rand, other)), true
	case n < 365:
		return w.analyse(c), true
	case n < 405:
		return w.request(c, w.table(c)), true
	case n < 405+10*freePercent && !w.foreign:
		return w.request(c, w.free(c)), true
	}
	return w.request(c, w.list(c.Rand, here)), true
}

// list generates one to three reads and appends on lists of the given ranges, at least one per range. Half of the single-range
// steps use the range's hot list. Multi-range transactions, which hold locks, avoid the hot list and contend on the next one.
// They also read each list that they append to.
func (w *workload) list(r *rand.Rand, ranges ...string) []mm.Op {
	n := max(1+r.IntN(3), len(ranges))
	ops := make([]mm.Op, 0, 8) // on the stack; the history keeps an exact copy
	for i := range n {
		p := w.lists[ranges[i%len(ranges)]]
		k := 1 + r.IntN(contended)
		if len(ranges) == 1 {
			k = r.IntN(2) * r.IntN(len(p.keys))
		}
		if r.IntN(2) == 0 {
			ops = append(ops, mm.Op{F: mm.Read, Key: p.keys[k][0]})
		} else {
			ops = append(ops, w.append(p, k))
		}
	}
	if len(ranges) > 1 { // the reads show how its appends are ordered among the others
		for _, op := range ops {
			if op.F == mm.Append {
				ops = append(ops, mm.Op{F: mm.Read, Key: op.Key})
			}
		}
	}
	return append([]mm.Op(nil), ops...)
}

func (w *workload) append(p *pool, k int) mm.Op {
	w.value++
	op := mm.Op{F: mm.Append, Key: p.keys[k][0], Value: w.value}
	w.use(p, k)
	return op
}

// register generates one operation on a register, or a transaction that appends to a list only if a compare-and-set on the
// register succeeds.
func (w *workload) register(r *rand.Rand, rng string) []mm.Op {
	p := w.registers[rng]
	name := p.keys[0][0]
	w.use(p, 0)
	guess := w.set[rng]
	switch r.IntN(5) {
	case 0:
		w.value++
		w.set[rng] = w.value
		return []mm.Op{{F: mm.Write, Key: name, Value: w.value}}
	case 1, 2:
		w.value++
		if r.IntN(8) == 0 {
			guess = w.value // a value that it cannot hold, so that every run has aborts
		} else {
			w.set[rng] = w.value
		}
		ops := []mm.Op{{F: mm.CAS, Key: name, Old: guess, Value: w.value}}
		if r.IntN(2) == 0 {
			ops = append(ops, w.append(w.lists[rng], r.IntN(live)))
			if w.value%2 == 0 { // an abort must undo the earlier steps and skip the later ones
				slices.Reverse(ops)
			}
		}
		return ops
	}
	return []mm.Op{{F: mm.Read, Key: name}}
}

// doctor generates one operation on a pair of doctors: one goes off call if the other is on call, one comes back, or both are
// read.
func (w *workload) doctor(c *labs.Client) []mm.Op {
	p := w.doctors[c.Rand.IntN(len(w.doctors))]
	pair := p.keys[0]
	w.use(p, 0)
	me, other := pair[0], pair[1]
	if c.Rand.IntN(2) == 0 {
		me, other = other, me
	}
	switch c.Rand.IntN(3) {
	case 0:
		return []mm.Op{{F: mm.CAS, Key: other, Old: 0, Value: 0}, {F: mm.Write, Key: me, Value: 1}}
	case 1:
		return []mm.Op{{F: mm.Write, Key: me, Value: 0}}
	}
	return []mm.Op{{F: mm.Read, Key: pair[0]}, {F: mm.Read, Key: pair[1]}}
}

// use counts a use of a key, and retires it after the last.
func (w *workload) use(p *pool, k int) {
	p.uses[k]++
	if p.uses[k] < keyLife {
		return
	}
	w.retired = append(w.retired, p.keys[k]...)
	p.keys, p.uses = slices.Delete(p.keys, k, k+1), slices.Delete(p.uses, k, k+1)
	p.grow()
}

// fund returns the request that puts the deposit in every account. It is repeated until it succeeds. An earlier attempt cannot
// land late, because a session never runs a lower number after a higher one.
func (w *workload) fund(c *labs.Client) labs.Request {
	var ops []mm.Op
	for _, accounts := range w.banks {
		for _, a := range accounts {
			ops = append(ops, mm.Op{F: mm.Write, Key: a, Value: deposit})
		}
	}
	return w.request(c, ops)
}

// bank generates a transfer within a bank, or a read of all its accounts.
func (w *workload) bank(c *labs.Client) labs.Request {
	accounts := w.banks[c.Rand.IntN(len(w.banks))]
	if c.Rand.IntN(2) == 0 { // banks of one region are used more
		accounts = w.banks[c.Rand.IntN(len(w.regions))]
	}
	if c.Rand.IntN(4) == 0 {
		return w.request(c, look(accounts))
	}
	i := c.Rand.IntN(len(accounts))
	j := (i + 1 + c.Rand.IntN(len(accounts)-1)) % len(accounts)
	return w.request(c, []mm.Op{{F: mm.Transfer, Key: accounts[i], To: accounts[j], Value: 1 + c.Rand.Int64N(40)}})
}

// fence generates a fence of a random range. It goes to one router, which replies with NotYet if the range does not answer.
func (w *workload) fence(c *labs.Client) labs.Request {
	r := w.request(c, nil)
	r.Body = mm.Fence{Range: w.layout.Ranges[c.Rand.IntN(len(w.layout.Ranges))].Name}
	r.Wait = 0
	return r
}

// look returns steps that read the keys. For the journal of a table, it adds a search for all rows.
func look(keys []string) []mm.Op {
	ops := make([]mm.Op, len(keys))
	for i, k := range keys {
		ops[i] = mm.Op{F: mm.Read, Key: k}
		if kindOf(k) == tableKind {
			ops = append(ops, search(k, -largest, largest))
		}
	}
	return ops
}

// request addresses a program to the routers of the client's region. It usually starts with the router that answered last;
// initially and occasionally it starts with the nearest one.
func (w *workload) request(c *labs.Client, ops []mm.Op) labs.Request {
	members := w.members[c.Region]
	d := w.debt(c.ID)
	last := d.router != "" && c.Rand.IntN(16) > 0
	first := slices.IndexFunc(members, func(id nodes.ID) bool {
		if last {
			return id == d.router
		}
		m, _ := w.topology.Member(id)
		return m.Zone == c.Zone
	})
	for i := range ops {
		w.busy[ops[i].Key]++
	}
	return labs.Request{
		Body: mm.Txn{Session: string(c.ID), Number: c.Number, Ops: ops},
		To:   slices.Concat(members[max(first, 0):], members[:max(first, 0)]),
		Wait: 450 * time.Millisecond, Deadline: time.Second,
	}
}

// Done records the outcome of a request.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	ops := steps(op)
	for i := range ops {
		if w.busy[ops[i].Key]--; w.busy[ops[i].Key] == 0 {
			delete(w.busy, ops[i].Key)
		}
	}
	if op.Outcome == history.OK && len(ops) > 0 {
		w.electing = slices.DeleteFunc(w.electing, func(name string) bool { return name == w.layout.Find(ops[0].Key).Name })
	}
	if !w.funded && op.Outcome == history.OK && len(ops) > 0 && ops[0].F == mm.Write && kindOf(ops[0].Key) == accountKind {
		w.funded = true
	}
	if e, refused := op.Out.(wire.Error); refused && e.Code == wire.NotSupported {
		w.findless = w.findless || slices.ContainsFunc(ops, func(op mm.Op) bool { return op.F == mm.Find })
	}
	w.findless = w.findless || abortedBy(op, mm.CauseFind) && !byOperator(op) && inOnePiece(w.layout, keysOf(op))
	w.learnIntegers(op)
	w.now = max(w.now, op.Return)
	if op.Phase == history.Recovery && w.healed == 0 {
		w.healed = op.Call
	}
	w.rush.learn(op, w.spreadWithin)
	if byOperator(op) {
		w.operator.learn(op)
		return
	}
	d := w.debt(c.ID)
	if isQuery(op) {
		d.seen = max(d.seen, watermark(op.Out))
		d.queried = op.Outcome == history.OK
		return
	}
	if w.reuses {
		d.noteReusable(op)
	}
	if op.Outcome != history.OK {
		d.owe(w.layout, d.last)
	}
	if op.Out != nil {
		d.router = nodes.ID(op.Node)
	}
	d.last = nil
	w.hand()
}

// hand adds the retired keys that have no request in flight to every client's debt.
func (w *workload) hand() {
	w.retired = slices.DeleteFunc(w.retired, func(k string) bool {
		if w.busy[k] > 0 {
			return false
		}
		for _, id := range w.clients {
			w.owed[id].owe(w.layout, []string{k})
		}
		return true
	})
}

func (w *workload) debt(id nodes.ID) *debt {
	d := w.owed[id]
	if d == nil {
		d = &debt{byPiece: map[string][]string{}}
		w.owed[id] = d
		w.clients = append(w.clients, id)
	}
	return d
}

// owe adds keys to the debt: either the accounts of one bank, which are read together, or any number of other keys.
func (d *debt) owe(l *places, keys []string) {
	if len(keys) > 0 && kindOf(keys[0]) == accountKind {
		d.banks = append(d.banks, keys)
		return
	}
	for _, k := range keys {
		r := piece(l, k)
		if d.byPiece[r] == nil {
			d.pieces = append(d.pieces, r)
		}
		d.byPiece[r] = append(d.byPiece[r], k)
		d.total++
	}
}

// piece returns the name of the part of a range that contains key, assuming every split in splitAt. A read within one piece is
// a single-range transaction, which takes no locks.
func piece(l *places, key string) string {
	if kindOf(key) == staleKind { // each is split off on its own
		return key
	}
	name := l.Find(key).Name
	for _, at := range splitAt {
		if key >= l.Find(key).Name+at {
			name = l.Find(key).Name + at
		}
	}
	return name
}

func inOnePiece(l *places, keys []string) bool {
	return !slices.ContainsFunc(keys, func(k string) bool { return piece(l, k) != piece(l, keys[0]) })
}

// settle returns steps that read some of a client's owed keys, all from one piece. It returns nil if no keys are owed.
func (w *workload) settle(d *debt) []mm.Op {
	for range d.pieces {
		r := d.pieces[d.turn%len(d.pieces)]
		d.turn++
		if keys := d.byPiece[r]; len(keys) > 0 && !w.gone(r) {
			n := min(readMost, len(keys))
			d.byPiece[r] = keys[n:]
			d.total -= n
			d.last = keys[:n]
			return slices.DeleteFunc(look(keys[:n]), func(op mm.Op) bool { return w.findless && op.F == mm.Find })
		}
	}
	return nil
}

// final generates the final reads. Every client reads every key that is in use or owed. The banks span ranges and so take
// locks; only the first few clients, as many as there are regions, read them.
func (w *workload) final(c *labs.Client, d *debt) (labs.Request, bool) {
	if !d.final {
		d.final = true
		for _, r := range w.layout.Ranges {
			for _, p := range []*pool{w.lists[r.Name], w.registers[r.Name]} {
				d.owe(w.layout, slices.Concat(p.keys...))
			}
			if !w.foreign {
				d.owe(w.layout, slices.Concat(w.mixed[r.Name].keys...))
			}
		}
		for _, p := range slices.Concat(w.doctors, w.tables) {
			d.owe(w.layout, slices.Concat(p.keys...))
		}
		d.owe(w.layout, slices.Concat(w.retired, w.raced))
		if w.operator.key != "" {
			d.owe(w.layout, []string{w.operator.key})
		}
		if w.funded && slices.Index(w.clients, c.ID) < len(w.regions) {
			d.banks = append(d.banks, w.banks...)
		}
	}
	if ops := w.settle(d); ops != nil {
		return w.request(c, ops), true
	}
	d.banks = slices.DeleteFunc(d.banks, func(accounts []string) bool { return slices.ContainsFunc(accounts, w.gone) })
	if len(d.banks) > 0 {
		keys := d.banks[0]
		d.banks = d.banks[1:]
		d.last = keys
		return w.request(c, look(keys)), true
	}
	return w.rushing(c)
}
