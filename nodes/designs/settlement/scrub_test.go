package settlement

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
)

// A desk is an Env for a ledger by itself, on a disk whose bytes a test can change.
type desk struct {
	nodes.Env
	logs   map[string]*paper
	events []any
	sent   []nodes.Message
}

func newDesk() *desk { return &desk{logs: map[string]*paper{}} }

func (d *desk) ID() nodes.ID        { return "l1" }
func (d *desk) Disk() nodes.Disk    { return d }
func (d *desk) Sync()               {}
func (d *desk) Emit(e any)          { d.events = append(d.events, e) }
func (d *desk) Reached(string)      {}
func (d *desk) Logf(string, ...any) {}
func (d *desk) Send(to nodes.ID, body any) {
	d.sent = append(d.sent, nodes.Message{From: "l1", To: to, Body: body})
}
func (d *desk) Log(name string) nodes.Log {
	if d.logs[name] == nil {
		d.logs[name] = &paper{first: 1}
	}
	return d.logs[name]
}

// A paper is one log.
type paper struct {
	snapshot []byte
	first    uint64
	records  [][]byte
	err      error
}

func (p *paper) Append(rec []byte) uint64 {
	p.records = append(p.records, rec)
	return p.first + uint64(len(p.records)) - 1
}

func (p *paper) Snapshot(upTo uint64, data []byte) {
	p.records = slices.Clone(p.records[min(upTo+1-p.first, uint64(len(p.records))):])
	p.snapshot, p.first, p.err = data, upTo+1, nil
}

func (p *paper) Read() ([]byte, uint64, [][]byte, error) {
	return p.snapshot, p.first, slices.Clip(p.records), p.err
}

// missing counts the entries in lost segments.
func (l *ledger) missing() (count uint64) {
	for _, s := range l.segments {
		if s.lost {
			count += l.expected(s)
		}
	}
	return count
}

// wholeSegment is a part size with which a segment is transferred in one part.
const wholeSegment = 1 << 20

// filled is a ledger of n entries.
func filled(d *desk, n int) *ledger {
	l := &ledger{shard: "EU1", blockSize: BlockSize, partBytes: wholeSegment}
	for i := range n {
		e := &Entry{
			Shard: "EU1", Index: uint64(i), Time: int64(i) * 1000, Kind: KindPosted, Payment: fmt.Sprint("EU1-", i),
			Legs:    []Leg{{"EU1/anna/EUR", -int64(i)}, {"EU1/bert/EUR", int64(i)}},
			Windows: []Place{{"EU", 1}},
		}
		l.append(d, e)
	}
	return l
}

// If any byte of an entry changes on disk while the node runs, the entry is never served. The next scrub reports the
// damage, and an intact replica repairs it.
func TestCorruptEntryIsNeverServedAndIsReportedAndRepaired(t *testing.T) {
	const size = 3*SegmentSize + 77
	good := newDesk()
	whole := filled(good, size)
	chance := rand.New(rand.NewPCG(1, 1))
	n := []nodes.ID{"l1", "l2"}
	for range 300 {
		d := newDesk()
		l := filled(d, size)
		index := chance.Uint64N(size)
		number := index / SegmentSize
		log := d.logs[fmt.Sprint("EU1.", number)]
		rec := slices.Clone(log.records[index%SegmentSize])
		rec[chance.IntN(len(rec))] ^= byte(1 + chance.IntN(255))
		log.records[index%SegmentSize] = rec

		if chance.IntN(2) == 0 { // read first, or scrub first
			if data, err := l.entries(d, index, 1); err == nil {
				t.Fatalf("entry %d is served as %x", index, data)
			}
		}
		for range size/SegmentSize + 1 {
			l.scrub(d)
		}
		told := slices.ContainsFunc(d.events, func(e any) bool {
			x, is := e.(Damaged)
			return is && x.Segment == number && x.First == index && x.Count == 1 && x.How == "changed"
		})
		if !told {
			t.Fatalf("entry %d was changed, and nobody was told: %v", index, d.events)
		}
		l.mend(d, n)
		ask := d.sent[len(d.sent)-1].Body.(Fetch)
		good.sent = nil
		whole.fetch(good, ask, "l1")
		answer := good.sent[0].Body.(Fetched)
		lie := answer
		lie.Entries = slices.Clone(answer.Entries)
		lie.Entries[index%SegmentSize] = rec
		if l.fetched(d, lie, "l2"); !l.segments[number].lost {
			t.Fatal("a replica believed what another sent, though it does not fit")
		}
		l.fetched(d, answer, "l2")
		data, err := l.entries(d, index, 1)
		want, _ := whole.entries(good, index, 1)
		if err != nil || !bytes.Equal(data[0], want[0]) {
			t.Fatalf("entry %d is not repaired: %v", index, err)
		}
	}
}

// A boot detects unreadable, changed and missing entries. Later entries are kept until the segment is repaired.
func TestBootDetectsCorruptionAndKeepsAppending(t *testing.T) {
	const size = SegmentSize + 100
	for _, c := range []struct {
		how  string
		harm func(*paper)
	}{
		{"unreadable", func(p *paper) { p.records, p.err = p.records[:40], errors.New("damaged") }},
		{"missing", func(p *paper) { p.records = p.records[:60] }},
		{"changed", func(p *paper) { p.records[50] = append(slices.Clone(p.records[50]), 0) }},
	} {
		for number := range 2 {
			good, d := newDesk(), newDesk()
			whole, before := filled(good, size+5), filled(d, size)
			c.harm(d.logs[fmt.Sprint("EU1.", number)])
			l := &ledger{shard: "EU1", blockSize: BlockSize, partBytes: wholeSegment, blocks: slices.Clone(before.blocks)}
			l.tree.load(before.tree.save())
			l.recover(d)
			if x, is := d.events[len(d.events)-1].(Damaged); !is || x.How != c.how || x.Segment != uint64(number) {
				t.Fatalf("%s in segment %d: %+v", c.how, number, d.events[len(d.events)-1])
			}
			for i := range 5 {
				e, _ := whole.entry(good, uint64(size+i))
				l.append(d, e)
			}
			good.sent = nil
			whole.fetch(good, Fetch{Shard: "EU1", Segment: uint64(number), Bytes: wholeSegment}, "l1")
			l.fetched(d, good.sent[0].Body.(Fetched), "l2")
			for i := range uint64(size + 5) {
				got, err := l.entries(d, i, 1)
				want, _ := whole.entries(good, i, 1)
				if err != nil || !bytes.Equal(got[0], want[0]) {
					t.Fatalf("%s in segment %d: entry %d: %v", c.how, number, i, err)
				}
			}
			root, _ := l.tree.root(size + 5)
			if want, _ := whole.tree.root(size + 5); root != want || l.chain(size+5) != whole.chain(size+5) {
				t.Fatalf("%s in segment %d: another root or chain", c.how, number)
			}
		}
	}
}

// A compacted log gives the same proofs as a complete one, even after a restart.
func TestCompactedLogGivesSameProofsAsFullLog(t *testing.T) {
	const size = 3*SegmentSize + 10
	good, d := newDesk(), newDesk()
	whole, l := filled(good, size), filled(d, size)
	l.compact(d, 2*SegmentSize, nil)
	again := &ledger{shard: "EU1", blockSize: BlockSize, partBytes: wholeSegment, blocks: slices.Clone(l.blocks), base: l.base}
	again.tree.load(l.tree.save())
	again.recover(d)
	for _, x := range []*ledger{l, again} {
		for _, index := range []int64{0, 5, 255, 256, 511, 512, 700, size - 1} {
			got, err := tlog.ProveRecord(size, index, &x.tree)
			want, _ := tlog.ProveRecord(size, index, &whole.tree)
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("another proof of entry %d: %v", index, err)
			}
		}
		for _, old := range []int64{1, 100, 257, 512, 600} {
			got, err := tlog.ProveTree(size, old, &x.tree)
			want, _ := tlog.ProveTree(size, old, &whole.tree)
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("another proof of consistency with size %d: %v", old, err)
			}
		}
		if _, err := x.entries(d, 511, 1); err == nil {
			t.Error("a compacted entry is served")
		}
		if _, err := x.entries(d, 512, 1); err != nil {
			t.Error(err)
		}
	}
	if len(d.events) > len(good.events) {
		t.Errorf("told of %+v", d.events[len(good.events):])
	}
}

func TestACompactedSegmentThatWasRolledBackIsReportedAtBoot(t *testing.T) {
	d := newDesk()
	l := filled(d, 2*SegmentSize+10)
	uncompacted := *d.logs["EU1.0"]
	l.compact(d, SegmentSize, nil)
	uncompacted.err = errors.New("damaged")
	*d.logs["EU1.0"] = uncompacted

	booted := &ledger{shard: "EU1", blockSize: BlockSize, partBytes: wholeSegment, blocks: slices.Clone(l.blocks), base: l.base}
	booted.tree.load(l.tree.save())
	booted.recover(d)
	if want := (Damaged{"EU1", "EU1.0", 0, 0, SegmentSize, "unreadable"}); !slices.Contains(d.events, any(want)) {
		t.Errorf("the boot did not report %+v", want)
	}
}

// Both a boot and a scrub report an unreadable base file and rewrite it.
func TestCorruptBaseIsReportedAndRewritten(t *testing.T) {
	d := newDesk()
	l := filled(d, 2*SegmentSize+10)
	l.compact(d, SegmentSize, []SavedBalance{{Account: "EU1/a", Posted: 7}})
	base := d.logs["EU1.base"]
	want := base.snapshot
	for how, look := range map[string]func(){"boot": func() { l.recover(d) }, "scrub": func() { l.scrubRest(d) }} {
		*base = paper{err: errors.New("damaged")}
		d.events = nil
		look()
		if !slices.Contains(d.events, any(Damaged{Shard: "EU1", Log: "EU1.base", How: "unreadable"})) {
			t.Errorf("a %s tells %+v", how, d.events)
		}
		if len(want) == 0 || !bytes.Equal(base.snapshot, want) || base.err != nil {
			t.Errorf("after a %s the base is %x, not %x: %v", how, base.snapshot, want, base.err)
		}
	}
}

func TestUnreadableBlocksAreReportedAndRewritten(t *testing.T) {
	d := newDesk()
	l := filled(d, 3*BlockSize)
	blocks := d.logs["EU1.blocks"]
	want := blocks.records
	for how, look := range map[string]func(){"boot": func() { l.recover(d) }, "scrub": func() { l.scrubRest(d) }} {
		*blocks = paper{err: errors.New("damaged")}
		d.events = nil
		look()
		if !slices.Contains(d.events, any(Damaged{Shard: "EU1", Log: "EU1.blocks", How: "unreadable"})) {
			t.Errorf("a %s reports %+v", how, d.events)
		}
		if len(want) != 3 || !slices.EqualFunc(blocks.records, want, bytes.Equal) || blocks.err != nil {
			t.Errorf("after a %s the blocks are %x, not %x: %v", how, blocks.records, want, blocks.err)
		}
	}
}

// A replica that boots from a snapshot older than the compaction reapplies the later commands. It can then serve other
// replicas' fetches, wherever its snapshot ends.
func TestReplicaServesFetchesAfterReapplyingCompaction(t *testing.T) {
	const size = 3*SegmentSize + 10
	good := newDesk()
	whole := filled(good, size)
	for _, from := range []int{0, 131, SegmentSize, SegmentSize + 131} {
		d := newDesk()
		filled(d, size).compact(d, 2*SegmentSize, nil)
		then := filled(newDesk(), from)
		again := &ledger{shard: "EU1", blockSize: BlockSize, partBytes: wholeSegment, blocks: then.blocks}
		again.tree.load(then.tree.save())
		again.recover(d)
		for i := uint64(from); i < size; i++ {
			e, err := whole.entry(good, i)
			if err != nil {
				t.Fatal(err)
			}
			again.append(d, e)
		}
		again.compact(d, 2*SegmentSize, nil)
		for range 2 {
			again.mend(d, nil)
		}
		for segment := range uint64(2) {
			d.sent = nil
			again.fetch(d, Fetch{Shard: "EU1", Segment: segment, Bytes: wholeSegment}, "l2")
			if f := d.sent[0].Body.(Fetched); len(f.Leaves) != SegmentSize {
				t.Errorf("from entry %d on: of segment %d it has %d leaf hashes and %d entries for others", from, segment, len(f.Leaves), len(f.Entries))
			}
		}
		if n := again.missing(); n > 0 {
			t.Errorf("from entry %d on: %d entries are missing", from, n)
		}
	}
}

// A replica that no peer can repair reports that it has halted, and keeps requesting the entries.
func TestUnrepairableReplicaHalts(t *testing.T) {
	d := newDesk()
	l := filled(d, 10)
	d.logs["EU1.0"].records = d.logs["EU1.0"].records[:5]
	l.scrub(d)
	n := []nodes.ID{"l1", "l2", "l3"}
	for range 20 {
		l.mend(d, n)
		l.fetched(d, Fetched{Shard: "EU1"}, "l2")
	}
	halts := 0
	for _, e := range d.events {
		if _, is := e.(Halted); is {
			halts++
		}
	}
	if _, err := l.entries(d, 2, 1); halts != 1 || err == nil || len(d.sent) < 20 {
		t.Errorf("told %d times that it halts, asked %d times, served: %v", halts, len(d.sent), err == nil)
	}
}

// A bit flips on a disk while its node is down. After the restart, the node serves only correct data and reports the
// damage immediately. In the end it has all entries again.
func TestNodeWithFlippedBitServesNoCorruptData(t *testing.T) {
	ctx := context.Background()
	told := 0
	for seed := uint64(1); seed <= 12; seed++ {
		w := newWorld(t, "", seed)
		w.client("EU1/c1", w.c.Now()+6*time.Second)
		w.client("US1/c2", w.c.Now()+6*time.Second)
		w.run(8 * time.Second)
		want := w.logs()
		must(t, w.c.Kill(ctx, "l3"))
		_, err := w.c.Damage(ctx, "l3", nodes.Damage{Form: nodes.BitFlip, Seed: seed})
		must(t, err)
		must(t, w.c.Boot(ctx, "l3"))
		for range 30 {
			for _, s := range w.layout.Shards {
				got, ok := w.ask("l3", GetEntries{Shard: s.Name, Count: SegmentSize}).(Entries)
				for i := range got.Entries {
					if ok && !bytes.Equal(got.Entries[i], want[s.Name][i].Canonical()) {
						t.Errorf("seed %d: l3 serves another entry %d of %s", seed, i, s.Name)
					}
				}
			}
		}
		w.logs()
		if w.reached["settlement: a replica found unreadable entries"] > 0 {
			told++
		}
		if !slices.ContainsFunc(w.damaged, func(d Damaged) bool { return d.How == "unreadable" }) {
			t.Errorf("seed %d: nobody told: %v", seed, w.damaged)
		}
		must(t, w.c.Close())
	}
	if told == 0 {
		t.Error("no entry was ever hit: nothing was tested")
	}
}

func TestScrubWaitsUntilReplicaHasMerkleTree(t *testing.T) {
	d := newDesk()
	filled(d, 5*BlockSize)
	d.events = nil
	rejoining := &ledger{shard: "EU1", blockSize: BlockSize, partBytes: wholeSegment}
	if read := rejoining.scrubRest(d); read != 0 || len(d.events) > 0 || len(d.logs["EU1.blocks"].records) != 5 {
		t.Errorf("it read %d blocks, left %d and reported %v", read, len(d.logs["EU1.blocks"].records), d.events)
	}
}
