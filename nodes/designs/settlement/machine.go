package settlement

import (
	"fmt"
	"maps"
	"math"
	"time"

	"github.com/google/btree"

	"faultlab/nodes"
)

// A machine is the replicated state of one shard. It changes only in Do, which is deterministic: the same log gives the same
// state and the same entries.
type machine struct {
	*Shard
	bug    string
	tuning *Tuning // this node's own; only a leader may act on it
	ledger

	now       int64             // ledger time
	offsets   offsets           // of the last command
	downtimes map[uint64]int64  // by full segment that is not compacted: the downtime at its last entry, unless that is 0
	forgotten map[string]uint64 // by home shard: an index above that of every payment that was removed from ended

	accounts map[string]*account
	payments map[string]*payment // the payments whose home is this shard, by id
	open     map[string]*payment // those that have not ended in all shards; the others are immutable
	keys     map[string]*payment // all payments, including refused ones, by client and key
	parts    map[string]*part    // prepared here, by payment
	ended    map[string]bool     // payments that were resolved here, so that a late Prepare finds them over
	used     map[string]bool     // ids of used quotes

	retiring *btree.BTreeG[queued] // the expiry queue, in time order
	enqueued uint64                `inspect:"-"` // items that this replica has put into that queue

	accountsSum uint64 `inspect:"-"` // the sum of the accounts' checksums
	dataBytes   int    `inspect:"-"` // the approximate size of accounts, keys and items

	window  uint64 // the number of the open window
	opened  int64
	nets    []Net              // the totals of the open window
	closed  map[uint64][]Net   // the totals of closed windows
	settled map[uint64]settled // the region's settled windows; only in its first shard
	orders  map[string]bool    // bug batchRerun: settlements, by the name that a scheduler gave them

	closedNet map[string]int64 // by currency: the sum of In minus Out over closed
	netLimit  int64            // this shard's share of an int64, because the scheduler adds up the totals of a region

	items       *btree.BTreeG[Break] // the items on accounts with other shards, sorted by name
	unconfirmed map[string]bool      // matched items that the other shard may not have marked yet
	planted     map[string]bool
	plantedLegs map[string]Leg // by item: its leg on the account @due, unless an earlier version planted it

	marks    []mark // balances at the ends of the last segments
	exported uint64 // an auditor has stored the entries below this index

	rules []*adopted // each region's newest rules, and older ones that may bind an undecided payment; in log order

	at     uint64 // index of the command that is being applied
	strict bool   // that command is Strict
	lead   *leader

	settings `inspect:"-"` // of the command that is being applied
	first    settings      `inspect:"-"` // for commands that carry none: those that this node's disk recorded first

	writing Entry // the argument of write, which would otherwise be allocated for each entry
}

// A payment is a payment whose home is this shard. A refused one has no ID.
type payment struct {
	ID       string
	Client   string
	Key      string
	Body     Hash
	Order    Order
	Memo     string
	Reverses string
	Allowed  []string // the regions that allowed it
	Ready    bool     // it has all verdicts and its quote, and is being prepared
	Accepted uint64   // index of the entry
	Decided  uint64
	State    State
	Why      string
	Live     bool   // other shards may have parts of it
	Reversal string // the payment that reverses it

	at         uint64 // index of the last command about it
	everywhere bool   `pack:"-"` // this leader knows that it is resolved in all shards
}

const refused State = "refused" // never left the home shard

// A part is this shard's prepared share of a payment.
type part struct {
	Order Order
	ticks int `pack:"-"` // for which this leader has held it
}

// A retiring is an item in the expiry queue.
type retiring struct {
	Time int64 // the uptime after which it is forgotten
	What byte  // 'k' a payment by client and key, 'e' an entry of ended, 'q' a quote, 'i' an item
	Name string
}

// A queued is a retiring with a serial number, which orders the items that have the same time.
type queued struct {
	retiring
	serial uint64 `inspect:"-"`
}

func (a queued) before(b queued) bool {
	return a.Time < b.Time || a.Time == b.Time && a.serial < b.serial
}

// degree is the degree of the machine's B-trees.
const degree = 16

type settled struct {
	Nets  []Net
	Order uint64
}

func newMachine(bug string, s *Shard) *machine {
	tuning := &s.layout.tuning
	return &machine{
		Shard: s, bug: bug, tuning: tuning, first: tuning.unlogged(),
		ledger:   ledger{shard: s.Name, bug: bug, blockSize: tuning.BlockEntries, partBytes: tuning.transferBytes},
		accounts: map[string]*account{}, payments: map[string]*payment{}, keys: map[string]*payment{},
		open: map[string]*payment{}, parts: map[string]*part{}, ended: map[string]bool{}, used: map[string]bool{},
		window: 1, closed: map[uint64][]Net{}, settled: map[uint64]settled{}, orders: map[string]bool{},
		planted: map[string]bool{}, downtimes: map[uint64]int64{}, forgotten: map[string]uint64{},
		unconfirmed: map[string]bool{}, plantedLegs: map[string]Leg{},
		retiring:  btree.NewG(degree, queued.before),
		items:     btree.NewG(degree, func(a, b Break) bool { return a.Item < b.Item }),
		closedNet: map[string]int64{}, netLimit: math.MaxInt64 / int64(len(s.layout.Of(s.Region))),
	}
}

// At records the log index of the next command.
func (m *machine) At(index uint64) { m.at = index }

// Do applies one command.
func (m *machine) Do(env nodes.Env, request any) (answer any) {
	c := request.(*command)
	if why := m.refusal(c); why != "" {
		return Refused{Why: why}
	}
	m.strict = c.Strict
	m.useSettings(c)
	m.now = max(m.now, c.Now)
	if c.Offsets != nil {
		m.offsets = *c.Offsets
	}
	if m.opened == 0 {
		m.opened = m.now
	}
	m.retire(env, c)
	m.apply(env, c)
	m.checkRepeats(env, c)
	m.lead.windowDue(env)
	m.lead.closeFullWindow(env)
	if c.Do == adopt {
		return *m.rulesAt(c.Rules.Region, m.tree.size)
	}
	return Done{}
}

// refusal returns the reason why the state does not allow an admin command, or "".
func (m *machine) refusal(c *command) string {
	switch {
	case c.Do == export && c.Base > m.tree.size:
		return fmt.Sprintf("the log has only %d entries", m.tree.size)
	case c.Do == plant && c.Strict:
		return m.plantRefusal(c)
	case c.Do == adopt && c.Strict:
		return m.rulesRefusal(c.Rules)
	}
	return ""
}

func (m *machine) apply(env nodes.Env, c *command) {
	switch c.Do {
	case accept:
		m.accept(env, c)
	case screen:
		m.screen(env, c)
	case quote:
		m.quote(env, c)
	case decide:
		m.decide(env, c)
	case forget:
		for _, id := range c.IDs {
			if p := m.open[id]; p != nil {
				p.Live = false
				m.closeIfFinished(p)
			}
		}
	case prepare:
		m.prepare(env, c)
	case resolve:
		m.resolve(env, c)
	case closing:
		m.close(env, c)
	case settle:
		m.settle(env, c)
	case plant:
		m.plant(env, c)
	case match:
		m.match(c)
	case correct:
		m.correct(env, c)
	case compact:
		m.compactTo(env)
	case adopt:
		m.adopt(env, c.Rules)
	case expire, expireNext:
		m.expire(env, c)
	case export:
		m.exported = max(m.exported, c.Base)
	}
}

// write appends an entry, applies its legs to the balances, and returns its index.
func (m *machine) write(env nodes.Env, entry Entry) uint64 {
	m.writing = entry
	e := &m.writing
	e.Shard, e.Index, e.Time = m.Name, m.tree.size, m.now
	m.checkLegs(e)
	m.checkEntry(e)
	if posts(e.Kind) {
		for _, leg := range e.Legs {
			a := m.adjust(leg.Account, leg.Amount, 0)
			if leg.Amount < 0 && !own(leg.Account) && a.posted < a.pending && m.bug == "" {
				panic(fmt.Sprintf("entry %d overdraws %s: it holds %d, and %d are reserved", e.Index, leg.Account, a.posted, a.pending))
			}
			if e.Kind != KindCorrected && m.hasItems(leg.Account) {
				m.putItem(&Break{Shard: m.Name, Account: leg.Account, Item: e.Payment + e.Item, Amount: leg.Amount})
			}
		}
	}
	m.append(env, e)
	if m.tree.size%SegmentSize == 0 {
		m.addMark()
		if m.offsets.Downtime != 0 {
			m.downtimes[e.Index/SegmentSize] = m.offsets.Downtime
		}
	}
	return e.Index
}

// later schedules an item to be forgotten after a period of uptime.
func (m *machine) later(period time.Duration, what byte, name string) {
	m.enqueue(retiring{m.uptime() + int64(period), what, name})
}

func (m *machine) enqueue(r retiring) {
	m.enqueued++
	m.retiring.ReplaceOrInsert(queued{r, m.enqueued})
}

// overdue reports whether an item of the expiry queue must be forgotten by an uptime.
func (m *machine) overdue(uptime int64) bool {
	first, ok := m.retiring.Min()
	return ok && first.Time < uptime
}

// retireKey schedules a key, and its payment, to be forgotten when the idempotency window has passed.
func (m *machine) retireKey(name string) {
	window := m.keyPeriod
	if m.bug == idemExpiresEarly {
		window -= window / 10
	}
	m.later(window, 'k', name)
}

// retire forgets everything whose time has come by the command c.
func (m *machine) retire(env nodes.Env, c *command) {
	for m.overdue(m.uptime()) {
		r, _ := m.retiring.DeleteMin()
		switch r.What {
		case 'e':
			delete(m.ended, r.Name)
			if home := HomeOf(r.Name); c.Offsets != nil {
				m.forgotten[home] = max(m.forgotten[home], indexOf(r.Name)+1)
			}
		case 'q':
			delete(m.used, r.Name)
		case 'i':
			m.dropItem(r.Name)
		case 'k':
			switch p := m.keys[r.Name]; {
			case p == nil:
			case p.Live: // a participant may still query it
				m.retireKey(r.Name)
			default:
				env.Reached("settlement: an idempotency key expired")
				m.dataBytes -= p.bytes()
				delete(m.keys, r.Name)
				delete(m.payments, p.ID)
				delete(m.open, p.ID)
			}
		}
	}
}

// compactTo drops entries before the oldest mark.
func (m *machine) compactTo(env nodes.Env) {
	if len(m.marks) < m.keptMarks() || m.marks[0].size <= m.base {
		return
	}
	if m.awaitsExport(m.marks[0].size) {
		return
	}
	m.dropBelow(env, saveMark(m.marks, m.sortedAccounts()), "")
	if m.checksSaved() { // after an automatic compaction, the snapshot that follows does this
		m.checkSaved(m.saved())
	}
}

// dropBelow logs a compaction with its reason, and replaces the entries below a mark with their hashes and balances.
func (m *machine) dropBelow(env nodes.Env, base savedMark, why string) {
	m.write(env, Entry{Kind: KindCompacted, Size: base.Size, Why: why})
	m.compact(env, base.Size, base.Balances)
	maps.DeleteFunc(m.downtimes, func(segment uint64, _ int64) bool { return segment < base.Size/SegmentSize })
	m.checkCompacted(env)
	env.Reached("settlement: a log was compacted")
}
