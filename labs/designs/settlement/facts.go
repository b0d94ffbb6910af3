package settlement

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	"faultlab/internal/anomaly"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/raftlog"
)

// A judge holds what the checkers need to know of a run's configuration.
type judge struct {
	topology nodes.Topology
	layout   *layout
	tuning   s.Tuning
	engine   ed25519.PublicKey // the FX engine's key
	facts    labs.Facts[*facts]
}

func newJudge(t nodes.Topology) *judge {
	j := &judge{topology: t, layout: newLayout(t), tuning: s.TuningOf(t), engine: ledger.Key("fx")}
	j.facts.Of = j.gather
	return j
}

// ledgerConfig returns the parameters that package ledger needs to check the logs of a run.
func ledgerConfig(t s.Tuning) ledger.Config {
	return ledger.Config{KeyWindow: t.KeyWindow, BlockSize: t.BlockEntries, SegmentSize: s.SegmentSize}
}

// facts are the logs as clients read them, and indexes of the history.
type facts struct {
	h      *history.History
	tuning s.Tuning
	book   *ledger.Book
	causes *causes
	loaded bool // see highLoad

	entries     map[string]map[uint64]shown // by shard and index: the first version that a client read
	later       map[position][]shown        // other versions, which a correct system never serves
	bases       map[string][]*s.Entries     // by shard: the starts of the log that compactions left, each once
	clash       *history.Result             // the first index with two versions
	garbled     *history.Result             // the first malformed entry
	heads       []seenHead                  // the distinct heads that clients got
	honestHeads func() (history.Result, int)
	roots       map[string]map[uint64]merkle.Hash
	chains      map[string][]ledger.Hash // by block
	asked       map[name]*keyUse
	order       []name
	named       map[name][]*ledger.Payment
	rules       *regulation
	timelines   map[string]timeline    // by shard
	quoted      map[string]*history.Op // by quote: the request that got it

	// Only implementation checks read these, which come from events.
	sealed    []seenHead
	elections []time.Duration

	clocks *history.History // see clockFaults
}

// A position is an index or a size in a shard's log.
type position struct {
	shard string
	n     uint64
}

// A shown is an entry's bytes, and the first operation that read them.
type shown struct {
	data []byte
	op   int
}

// A seenHead is a signed head that a client got, or the unsigned head of a block that a node reported. Then op is nil.
type seenHead struct {
	ledger.Head
	op *history.Op
	at time.Duration
}

// violation returns a failure about the head, which is the subject of format.
func (t *seenHead) violation(format string, args ...any) history.Result {
	what := fmt.Sprintf(format, args...)
	if t.op == nil {
		return history.Refuted(nil, "at %s, node %s sealed a block of shard %s at size %d that %s",
			judging.Seconds(t.at), t.Node, t.Shard, t.Size, what)
	}
	return byClient(t.op, "got a tree head of shard %s at size %d from node %s that %s", t.Shard, t.Size, t.Node, what)
}

// A name is an idempotency key, with the client that it belongs to.
type name struct{ client, key string }

func (n name) String() string { return fmt.Sprintf("key %q of client %s", n.key, n.client) }

func nameOf(p *ledger.Payment) name { return name{p.Accepted.Client, p.Accepted.Key} }

// A keyUse holds all Pay and Reverse operations with one key, and the hashes of their bodies.
type keyUse struct {
	ops    []int
	bodies []ledger.Hash
}

func (j *judge) gather(h *history.History) *facts {
	f := &facts{
		h: h, tuning: j.tuning, entries: map[string]map[uint64]shown{}, later: map[position][]shown{},
		bases: map[string][]*s.Entries{}, asked: map[name]*keyUse{}, quoted: map[string]*history.Op{},
		roots: map[string]map[uint64]merkle.Hash{}, chains: map[string][]ledger.Hash{},
	}
	f.honestHeads = sync.OnceValues(f.checkHeads)
	f.loaded = hasHighLoad(h)
	f.collect()
	f.collectEvents()
	f.add(j.layout)
	f.placeEntries()
	f.causes = j.causes(f)
	return f
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// bodyOf returns the key and the body hash of a Pay or Reverse. ok is false for other requests.
func bodyOf(in any) (n name, body ledger.Hash, ok bool) {
	switch b := in.(type) {
	case s.Pay:
		quote := ""
		if b.Quote != nil {
			quote = b.Quote.ID
		}
		return name{b.Client, b.Key}, ledger.PayBody(b.Client, b.Key, b.From, b.To, b.Amount, b.Memo, b.Within, quote), true
	case s.Reverse:
		return name{b.Client, b.Key}, ledger.ReverseBody(b.Client, b.Key, b.Payment), true
	}
	return name{}, ledger.Hash{}, false
}

// entryOf converts an entry to the checkers' type.
func entryOf(e *s.Entry) *ledger.Entry {
	out := &ledger.Entry{
		Shard: e.Shard, Index: e.Index, Time: e.Time, Kind: string(e.Kind), Payment: e.Payment, Body: ledger.Hash(e.Body), Client: e.Client, Key: e.Key,
		From: e.From, To: e.To, Amount: e.Amount, Memo: e.Memo, Expires: e.Expires, Reverses: e.Reverses,
		Quote:  *quoteOf(&e.Quote),
		Region: e.Region, Verdict: string(e.Verdict), State: string(e.State), Why: e.Why, Item: e.Item, Size: e.Size,
	}
	for _, w := range e.Windows {
		out.Windows = append(out.Windows, ledger.Place(w))
	}
	for _, l := range e.Legs {
		out.Legs = append(out.Legs, ledger.Leg(l))
	}
	out.Nets = netsOf(e.Nets)
	return out
}

func quoteOf(q *s.Quote) *ledger.Quote {
	return &ledger.Quote{ID: q.ID, Client: q.Client, From: q.From, To: q.To, Rate: q.Rate, Issued: q.Issued, Until: q.Until, Sig: string(q.Sig)}
}

func netsOf(nets []s.Net) (out []ledger.Net) {
	for _, n := range nets {
		out = append(out, ledger.Net{Currency: n.Currency, Count: n.Count, Out: n.Out, In: n.In})
	}
	return out
}

func headOf(h s.Head) ledger.Head {
	return ledger.Head{Shard: h.Shard, Size: h.Size, Root: ledger.Hash(h.Root), Chain: ledger.Hash(h.Chain), Time: h.Time, Node: string(h.Node), Sig: h.Sig}
}

// headsIn returns the signed heads in a reply.
func headsIn(reply any) []s.Head {
	switch out := reply.(type) {
	case s.Head:
		return []s.Head{out}
	case s.Statement:
		return []s.Head{out.Head}
	case s.Proof:
		return []s.Head{out.Head}
	case s.Receipt:
		return []s.Head{out.Head}
	case s.Entries:
		return []s.Head{out.Head}
	case s.Consistency:
		return []s.Head{out.Old, out.New}
	}
	return nil
}

// collect gathers the clients' requests, and the heads and entries in their replies.
func (f *facts) collect() {
	type signed struct {
		s.Sealed
		time int64
		node string
		sig  string
	}
	seen := map[signed]bool{}
	head := func(h s.Head, op int) {
		key := signed{s.Sealed{Shard: h.Shard, Size: h.Size, Root: h.Root, Chain: h.Chain}, h.Time, string(h.Node), string(h.Sig)}
		if !seen[key] && h.Node != "" {
			seen[key] = true
			f.heads = append(f.heads, seenHead{headOf(h), &f.h.Ops[op], f.h.Ops[op].Return})
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if n, body, ok := bodyOf(op.In); ok {
			w := f.asked[n]
			if w == nil {
				w = &keyUse{}
				f.asked[n] = w
				f.order = append(f.order, n)
			}
			w.ops = append(w.ops, i)
			w.bodies = append(w.bodies, body)
		}
		for _, h := range headsIn(op.Out) {
			head(h, i)
		}
		switch out := op.Out.(type) {
		case s.Quote:
			f.quoted[out.ID] = op
		case s.Receipt:
			data := entryOf(&out.Entry).Canonical()
			f.show(out.Entry.Shard, out.Entry.Index, data, i)
		case s.Entries:
			for k, data := range out.Entries {
				f.show(out.Shard, out.First+uint64(k), data, i)
			}
			known := func(b *s.Entries) bool { return b.First == out.First }
			if out.Base > 0 && out.First == out.Base && len(out.Balances) > 0 && !slices.ContainsFunc(f.bases[out.Shard], known) {
				f.bases[out.Shard] = append(f.bases[out.Shard], &out)
			}
		}
	}
}

func (f *facts) collectEvents() {
	for e, b := range events[s.Sealed](f.h) {
		head := ledger.Head{Shard: b.Shard, Size: b.Size, Root: ledger.Hash(b.Root), Chain: ledger.Hash(b.Chain), Node: e.Node}
		f.sealed = append(f.sealed, seenHead{Head: head, at: e.At})
	}
	for e := range events[raftlog.Leads](f.h) {
		f.elections = append(f.elections, e.At)
	}
}

// show records an entry that an operation read.
func (f *facts) show(shard string, index uint64, data []byte, op int) {
	if f.entries[shard] == nil {
		f.entries[shard] = map[uint64]shown{}
	}
	first, known := f.entries[shard][index]
	if !known {
		f.entries[shard][index] = shown{data, op}
		return
	}
	same := func(v shown) bool { return bytes.Equal(v.data, data) }
	if same(first) || slices.ContainsFunc(f.later[position{shard, index}], same) {
		return
	}
	f.later[position{shard, index}] = append(f.later[position{shard, index}], shown{data, op})
	if earlier := &f.h.Ops[first.op]; f.clash == nil {
		r := citing(byClient(&f.h.Ops[op], "read entry %d of shard %s from node %s, and it differs from the entry that node %s served at %s",
			index, shard, f.h.Ops[op].Node, earlier.Node, judging.Seconds(earlier.Return)), earlier).
			As(anomaly.RewrittenLog)
		now, errNow := ledger.Decode(data)
		before, errBefore := ledger.Decode(first.data)
		if errNow == nil && errBefore == nil {
			r.Keys = append(r.Keys, entryKey(now))
			if entryText(now) != entryText(before) {
				r.Reason += fmt.Sprintf(": it is (%s), and was (%s)", entryText(now), entryText(before))
			}
		}
		f.clash = &r
	}
}

// versions returns the different entries that clients read at an index.
func (f *facts) versions(shard string, index uint64) []shown {
	first, known := f.entries[shard][index]
	if !known {
		return nil
	}
	return append([]shown{first}, f.later[position{shard, index}]...)
}

// entry returns the first entry that a client read at an index, or nil if there is none or it is malformed.
func (f *facts) entry(shard string, index uint64) *ledger.Entry {
	if log := f.book.Logs[shard]; log != nil && f.garbled == nil && log.At(index) != nil {
		return log.At(index)
	}
	at, known := f.entries[shard][index]
	if !known {
		return nil
	}
	e, err := ledger.Decode(at.data)
	if err != nil {
		return nil
	}
	return e
}

// add builds each shard's log from the entries that were read, and the book from the logs. A log starts at its first entry or
// at a compaction base, and extends as far as entries were read without a gap.
func (f *facts) add(l *layout) {
	var logs []*ledger.Log
	for _, shard := range l.shards {
		at := f.entries[shard.name]
		log := &ledger.Log{Shard: shard.name, Opening: map[string]int64{}}
		end := gapless(at, 0)
		for _, base := range f.bases[shard.name] {
			if e := gapless(at, base.First); e > max(end, base.First) {
				log.First, end = base.First, e
				clear(log.Opening)
				for _, b := range base.Balances {
					log.Opening[b.Account] = b.Posted
				}
			}
		}
		for index := log.First; index < end; index++ {
			e, err := ledger.Decode(at[index].data)
			if err != nil {
				f.garble(shard.name, index, err)
			}
			log.Entries = append(log.Entries, e)
		}
		var outside []uint64 // entries beyond a gap are in no log, but must be well-formed
		for index := range at {
			if index < log.First || index >= end {
				outside = append(outside, index)
			}
		}
		slices.Sort(outside)
		for _, index := range outside {
			if _, err := ledger.Decode(at[index].data); err != nil {
				f.garble(shard.name, index, err)
			}
		}
		logs = append(logs, log)
		f.grow(log)
	}
	f.ended(logs)
	f.book = ledgerConfig(f.tuning).NewBook(logs)
}

// garble records the first malformed entry.
func (f *facts) garble(shard string, index uint64, err error) {
	if f.garbled == nil {
		op := &f.h.Ops[f.entries[shard][index].op]
		r := byClient(op, "read entry %d of shard %s from node %s, and it is malformed: %s", index, shard, op.Node, err).
			As(anomaly.InvalidEntry)
		f.garbled = &r
	}
}

// gapless returns the first index from first on whose entry was not read.
func gapless(at map[uint64]shown, first uint64) (end uint64) {
	for end = first; ; end++ {
		if _, known := at[end]; !known {
			return end
		}
	}
}

const endings = 3 // empty final reads that show the end of a log

// ended marks the logs that may continue beyond the entries that were read. A log counts as read to its end if several final
// reads found no further entry, and no client ever saw a larger size. If an acknowledgement or a settled window shows that
// there is an entry beyond that end, only later reads count.
func (f *facts) ended(logs []*ledger.Log) {
	ends, longest, end := map[string]int{}, map[string]uint64{}, map[string]uint64{}
	for _, log := range logs {
		end[log.Shard] = log.End()
	}
	for i := range f.heads {
		longest[f.heads[i].Shard] = max(longest[f.heads[i].Shard], f.heads[i].Size)
	}
	grown := f.unreadCloses(logs) // when a reply first showed that there is an entry beyond the end
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if at, ok := acknowledged(op); ok && at.n >= end[at.shard] {
			grown[at.shard] = min(cmp.Or(grown[at.shard], op.Return), op.Return)
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case s.Entries:
			empty := len(out.Entries) == 0 && out.First == end[out.Shard]
			if op.Phase == history.Final && empty && op.Call >= grown[out.Shard] {
				ends[out.Shard]++
			}
		case s.Balance:
			shard := ledger.Shard(out.Account)
			longest[shard] = max(longest[shard], out.Size)
		}
	}
	for _, log := range logs {
		log.Open = ends[log.Shard] < endings || longest[log.Shard] > log.End()
	}
}

// acknowledged returns the position of the entry that the reply to a payment or to the close of a window names.
func acknowledged(op *history.Op) (at position, ok bool) {
	switch out := op.Out.(type) {
	case s.Paid:
		return position{ledger.Home(out.Payment), out.Index}, true
	case s.WindowClosed:
		return position{out.Region + "1", out.Order}, true
	}
	return at, false
}

// readAfter reports whether an operation returned before a final read of the end of a shard's log.
func (f *facts) readAfter(op *history.Op, shard string) bool {
	return op.Phase != history.Final || slices.ContainsFunc(f.h.Ops[op.Index:], func(read history.Op) bool {
		out, ok := read.Out.(s.Entries)
		return ok && out.Shard == shard && out.First == f.book.Logs[shard].End() && read.Call >= op.Return
	})
}

// unreadCloses returns, by shard, when a client first read the settlement of a window whose close the shard's log lacks.
func (f *facts) unreadCloses(logs []*ledger.Log) map[string]time.Duration {
	closed, settled := map[string]uint64{}, map[ledger.Place]*ledger.Entry{}
	for _, log := range logs {
		for _, e := range log.Entries {
			switch e.Kind {
			case "closed":
				closed[log.Shard] = e.Size
			case "settled":
				settled[ledger.Place{Region: e.Region, Window: e.Size}] = e
			}
		}
	}
	since := map[string]time.Duration{}
	for _, log := range logs {
		next := ledger.Place{Region: ledger.Region(log.Shard), Window: closed[log.Shard] + 1}
		if e := settled[next]; e != nil && f.readOf(e) != nil {
			since[log.Shard] = f.readOf(e).Return
		}
	}
	return since
}

// grow computes the roots and the block chain of a log that was read from its first entry.
func (f *facts) grow(log *ledger.Log) {
	if log.First > 0 {
		return
	}
	wanted := map[uint64]bool{}
	for _, heads := range [][]seenHead{f.heads, f.sealed} {
		for i := range heads {
			if heads[i].Shard == log.Shard {
				wanted[heads[i].Size] = true
			}
		}
	}
	roots := map[uint64]merkle.Hash{0: merkle.Empty()}
	var b merkle.Builder
	var prev ledger.Hash
	var chain []ledger.Hash
	for i, e := range log.Entries {
		b.Add(e.Leaf)
		size := uint64(i) + 1
		if wanted[size] {
			roots[size] = b.Root()
		}
		if size%f.tuning.BlockEntries == 0 {
			block := ledger.Block{Shard: log.Shard, Number: size/f.tuning.BlockEntries - 1, Size: size, Root: b.Root(), Prev: prev, Time: e.Time}
			prev = ledger.BlockHash(block.Canonical())
			chain = append(chain, prev)
		}
	}
	f.roots[log.Shard], f.chains[log.Shard] = roots, chain
}

// readToEnd reports whether all logs were read to their ends.
func (f *facts) readToEnd() bool {
	return !slices.ContainsFunc(f.book.Shards, func(shard string) bool { return f.book.Logs[shard].Open })
}

// payments returns the payments that were accepted with a key. There are several if the key was reused after it expired.
func (f *facts) payments(n name) []*ledger.Payment {
	if f.named == nil {
		f.named = map[name][]*ledger.Payment{}
		for _, p := range f.book.Order {
			f.named[nameOf(p)] = append(f.named[nameOf(p)], p)
		}
	}
	return f.named[n]
}

// payment returns the first payment that was accepted with a key, or nil.
func (f *facts) payment(n name) *ledger.Payment {
	if all := f.payments(n); len(all) > 0 {
		return all[0]
	}
	return nil
}

// request returns the first operation with a payment's key, or nil if there is none or p is nil.
func (f *facts) request(p *ledger.Payment) *history.Op {
	if p == nil || f.asked[nameOf(p)] == nil {
		return nil
	}
	return &f.h.Ops[f.asked[nameOf(p)].ops[0]]
}

// reportedAs returns when a client first got the reply that a payment is in one of the states, or the end of the run.
func (f *facts) reportedAs(p *ledger.Payment, states ...s.State) time.Duration {
	first := f.h.End
	if w := f.asked[nameOf(p)]; w != nil {
		for _, i := range w.ops {
			if paid, ok := f.h.Ops[i].Out.(s.Paid); ok && paid.Payment == p.ID && slices.Contains(states, paid.State) {
				first = min(first, f.h.Ops[i].Return)
			}
		}
	}
	return first
}
