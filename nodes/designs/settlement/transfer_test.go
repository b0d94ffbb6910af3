package settlement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
)

const tinyPart = 512

func TestRepairInPartsSurvivesLossReorderingAndDeadPeer(t *testing.T) {
	const size = 6*SegmentSize + 9
	peerDisk, disk := newDesk(), newDesk()
	peer := filled(peerDisk, size)
	peer.compact(peerDisk, SegmentSize, nil)
	l := &ledger{shard: "EU1", blockSize: BlockSize, blocks: peer.blocks, base: peer.base, partBytes: tinyPart / 2}
	l.tree.load(peer.tree.save())
	l.recover(disk)
	random := rand.New(rand.NewPCG(1, 1))
	for tick := 0; l.missing() > 0; tick++ {
		if tick == 60 {
			t.Fatalf("%d entries are still missing", l.missing())
		}
		for l.mend(disk, []nodes.ID{"l1", "dead", "l3", "l4"}); len(disk.sent) > 0; disk.sent = disk.sent[1:] {
			request := disk.sent[0]
			peerDisk.sent = nil
			peer.fetch(peerDisk, request.Body.(Fetch), "l1")
			if len(peerDisk.sent) > 64 {
				t.Fatalf("one request got %d parts", len(peerDisk.sent))
			}
			for _, i := range random.Perm(len(peerDisk.sent)) {
				part := peerDisk.sent[i].Body.(Fetched)
				if n := len(slices.Concat(part.Entries...)) + hashBytes*len(part.Leaves); n > l.partBytes {
					t.Fatalf("a part has %d bytes", n)
				}
				if request.To != "dead" && random.IntN(5) > 0 {
					l.fetched(disk, part, request.To)
				}
			}
		}
	}
	got, want := Statement{Account: "EU1/bert/EUR"}, Statement{Account: "EU1/bert/EUR"}
	l.fold(&got, size, maxReplyBytes)
	peer.fold(&want, size, maxReplyBytes)
	if !slices.Equal(got.Lines, want.Lines) || l.entryBytes != peer.entryBytes {
		t.Errorf("the index has %d lines of %d bytes, want %d of %d",
			len(got.Lines), l.entryBytes, len(want.Lines), peer.entryBytes)
	}
}

// tinyWorld returns a cluster with tiny transfers, after n payments to different accounts of a shard.
func tinyWorld(t *testing.T, n int, shard string) *world {
	w := worldWith(t, map[string]int64{limits.Transfer.Name: tinyPart})
	w.payBurst("k", n, func(i int) string { return fmt.Sprintf("%s/%03d/EUR", shard, i) })
	return w
}

func TestPagesOfStatementAddUpToWholeStatement(t *testing.T) {
	w := tinyWorld(t, 100, "EU1")
	request := GetStatement{Account: "EU1/@issue/EUR"}
	whole := expect[Statement](w, "l1", request)
	request.Paged = true
	var lines []Line
	for last := (Statement{More: true}); last.More; request.From = last.Head.Size {
		page := expect[Statement](w, "l1", request)
		if page.Opening != last.Closing || len(page.Lines) > tinyPart/lineBytes {
			t.Fatalf("%+v follows %+v", page, last)
		}
		lines = append(lines, page.Lines...)
		last = page
	}
	if len(lines) != 100 || !slices.Equal(lines, whole.Lines) {
		t.Errorf("the pages have the lines %v, want %v", lines, whole.Lines)
	}
}

func TestCompactionInStepsLeavesBalancesThatAreServedInPages(t *testing.T) {
	w := tinyWorld(t, 6*SegmentSize/4, "EU1")
	w.run(2 * w.layout.tuning.RetentionPeriod)
	if w.reached["settlement: a compaction took several steps"] == 0 {
		t.Error("each compaction had one step")
	}
	request := GetEntries{Shard: "EU1", First: 4 * SegmentSize, Count: SegmentSize}
	whole := expect[Entries](w, "l2", request)
	request.Paged = true
	var balances []SavedBalance
	for more := true; more; request.After = balances[len(balances)-1].Account {
		page := expect[Entries](w, "l2", request)
		if len(slices.Concat(page.Entries...)) > tinyPart || len(page.Balances) > tinyPart/nameBytes("EU1/000/EUR") {
			t.Fatalf("a page has %d entries and %d balances", len(page.Entries), len(page.Balances))
		}
		balances = append(balances, page.Balances...)
		more = page.More
	}
	if len(whole.Entries) != SegmentSize || !slices.Equal(balances, whole.Balances) {
		t.Errorf("the whole reply has %d entries and the balances %v, the pages %v",
			len(whole.Entries), whole.Balances, balances)
	}
	if paid := len(balances) - 1; paid < 100 || balances[paid].Posted != -7*int64(paid) {
		t.Errorf("the balances are %v", balances)
	}
}

func TestOversizedReplyIsRefusedUnlessPaged(t *testing.T) {
	m, disk := ledgerOf(), newDesk()
	m.ledger = *filled(disk, maxReplyBytes/lineBytes+1)
	m.opening = slices.Repeat([]SavedBalance{{Account: string(make([]byte, maxName))}}, maxReplyBytes/maxName)
	for _, paged := range []bool{false, true} {
		for _, reply := range []any{
			m.statement(disk, GetStatement{Account: "EU1/bert/EUR", Paged: paged}), m.list(disk, GetEntries{Paged: paged}),
		} {
			if _, refused := reply.(Refused); refused == paged {
				t.Errorf("paged=%v: got a %T", paged, reply)
			}
		}
	}
}

func TestReconciliationFindsBreaksOnFirstAndLastPage(t *testing.T) {
	w := tinyWorld(t, 600, "EU2")
	m := w.replica("EU1")
	if !m.openItems("", windowBytes(tinyPart)/2).More {
		t.Fatal("the items fit on one page")
	}
	expect[Done](w, "l1", Plant{"EU1", "EU2", "EUR", "A", 1})
	expect[Done](w, "l1", Plant{"EU2", "EU1", "EUR", "z", 1})
	for _, want := range []int{2, 0, 0} {
		if got := expect[Reconciled](w, "l1", Reconcile{}).Breaks; len(got) != want {
			t.Fatalf("the breaks are %+v, want %d", got, want)
		}
	}
	if open := m.openItems("", maxReplyBytes).All; len(open) > 0 {
		t.Errorf("%d items are not confirmed", len(open))
	}
}

func TestSlowRepairIgnoresLaggingPeerAndDoesNotHalt(t *testing.T) {
	disk := newDesk()
	l := filled(disk, SegmentSize)
	entries, _ := l.entries(disk, 0, SegmentSize)
	l.lose(disk, l.segments[0], "missing", 0, SegmentSize)
	for i := range uint64(SegmentSize) {
		l.mend(disk, []nodes.ID{"l2", "l3"})
		l.fetched(disk, Fetched{Entries: entries[:1], Count: 1}, "l2")
		l.fetched(disk, Fetched{Entries: entries[i : i+1], Offset: i, Count: SegmentSize}, "l3")
	}
	if halted := slices.Contains(disk.events, any(Halted{"EU1", 0})); halted || l.missing() > 0 {
		t.Errorf("%d entries are missing; halted: %v", l.missing(), halted)
	}
}
