package settlement

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

func TestIdleShardCompactsAfterRetentionPeriodAndReceiptStillVerifies(t *testing.T) {
	w := newWorld(t, "", 1)
	defer w.c.Close()
	const payments = 3*SegmentSize/4 + 1 // each has four entries
	start := w.c.Now()
	for i := range payments {
		w.ask("l1", Pay{Client: "EU1/c1", Key: fmt.Sprint(i), From: "EU1/@issue/EUR", To: "EU1/anna/EUR", Amount: 1})
	}
	receipt := w.ask("l2", GetReceipt{Client: "EU1/c1", Key: "0"}).(Receipt)
	period := w.layout.tuning.RetentionPeriod
	w.run(start + period - w.c.Now())
	if e := w.ask("l1", GetEntries{Shard: "EU1"}).(Entries); e.Base != 0 {
		t.Fatalf("the entries below %d were compacted within the retention period", e.Base)
	}
	snapshots := w.reached["raft: snapshot taken"]
	w.run(period / 2)
	if n := w.reached["raft: snapshot taken"] - snapshots; n != len(w.layout.Ledger) {
		t.Errorf("%d replicas took a snapshot, want all", n)
	}
	want := []SavedBalance{{"EU1/@issue/EUR", -SegmentSize / 4}, {"EU1/anna/EUR", SegmentSize / 4}}
	for _, id := range w.layout.Ledger {
		e := w.ask(id, GetEntries{Shard: "EU1", First: SegmentSize, Count: 1}).(Entries)
		if e.Base != SegmentSize || !slices.Equal(e.Balances, want) {
			t.Errorf("%s has the base %d with the balances %v", id, e.Base, e.Balances)
		}
		proof := w.ask(id, GetProof{"EU1", receipt.Entry.Index}).(Proof)
		var path tlog.RecordProof
		for _, h := range proof.Path {
			path = append(path, tlog.Hash(h))
		}
		leaf := tlog.RecordHash(receipt.Entry.Canonical())
		must(t, tlog.CheckRecord(path, int64(proof.Head.Size), tlog.Hash(proof.Head.Root), int64(receipt.Entry.Index), leaf))
	}
}

func TestRetentionStopsAtYoungKeptOrLostSegment(t *testing.T) {
	m := ledgerOf()
	m.ledger = *filled(newDesk(), 5*SegmentSize) // entry i has the time 1000i
	check := func(time time.Duration, want uint64) {
		t.Helper()
		if got := m.baseAt(int64(time)); got != want {
			t.Errorf("the base for the time %d is %d, want %d", time, got, want)
		}
	}
	check((SegmentSize-1)*1000-1, 0)
	check((SegmentSize-1)*1000, SegmentSize)
	check(time.Hour, 3*SegmentSize)
	m.segment(1).lost = true
	check(time.Hour, SegmentSize)
}

func TestRestartedReplicaRejectsReadsOfCompactedSegmentUntilCompactionIsReplayed(t *testing.T) {
	disk := newDesk()
	before := ledgerOf()
	before.ledger = *filled(disk, 2*SegmentSize)
	request := GetStatement{Account: "EU1/bert/EUR", From: SegmentSize}
	want := before.statement(disk, request).(Statement)
	snapshot := before.saved().encode()
	_, balances := before.changesUpTo(SegmentSize, maxReplyBytes)
	before.ledger.compact(disk, SegmentSize, balances)

	restarted := ledgerOf()
	restarted.Load(disk, snapshot)
	if got, served := restarted.statement(disk, request).(Statement); served {
		t.Errorf("the statement opens with %d, but the balance is %d", got.Opening, want.Opening)
	}
	disk.events = nil
	if _, err := restarted.entry(disk, 0); err == nil || len(disk.events) > 0 {
		t.Errorf("reading a compacted entry gave the error %v and the events %v, want only an error", err, disk.events)
	}

	restarted.ledger.compact(disk, SegmentSize, balances)
	if got, _ := restarted.statement(disk, request).(Statement); got.Opening != want.Opening {
		t.Errorf("after the replay, the statement opens with %d, want %d", got.Opening, want.Opening)
	}
}

func TestAuditedShardCompactsOnlyExportedEntries(t *testing.T) {
	w := newWorld(t, "", 1)
	defer w.c.Close()
	w.ask("l1", SetRules{Rules{Region: "EU", Version: 1, Audited: true}})
	for i := range SegmentSize { // four segments
		w.ask("l1", Pay{Client: "EU1/c1", Key: fmt.Sprint(i), From: "EU1/@issue/EUR", To: "EU1/anna/EUR", Amount: 1})
	}
	w.run(2 * w.layout.tuning.RetentionPeriod)
	const beyondEnd = 9 * SegmentSize
	for _, c := range []struct{ exported, base uint64 }{
		{beyondEnd, 0}, {SegmentSize - 1, 0}, {SegmentSize, SegmentSize}, {4 * SegmentSize, 2 * SegmentSize},
	} {
		_, refused := w.ask("l1", ConfirmExport{"EU1", c.exported}).(Refused)
		w.ask("l1", Compact{"EU1"})
		w.run(2 * time.Second)
		e := w.ask("l2", GetEntries{Shard: "EU1", First: c.base, Count: 1}).(Entries)
		if e.Base != c.base || len(e.Entries) != 1 || refused != (c.exported == beyondEnd) {
			t.Errorf("after an export of %d entries (refused: %v), the base is %d, want %d", c.exported, refused, e.Base, c.base)
		}
	}
}

type stoppedClock struct{ *desk }

func (stoppedClock) Now() time.Time { return time.Unix(0, 0) }

func TestOperatedLedgerKeepsKeysForADay(t *testing.T) {
	shard := NewLayout(System().Operated(clouds())).Shard("EU1")
	for name, c := range map[string]struct {
		stamped bool
		period  time.Duration
	}{"new log": {true, 24 * time.Hour}, "log of an earlier version": {false, Retention}} {
		m, env := newMachine("", shard), newDesk()
		var stamp command
		if c.stamped {
			(&leader{machine: m}).stamp(stoppedClock{env}, &stamp)
		}
		do := func(at time.Duration, next command) {
			next.Now, next.KeyPeriod = 1+int64(at), stamp.KeyPeriod
			m.Do(env, decodeCommand(next.encode()))
		}
		do(0, command{Do: accept, Client: "EU1/c", Key: "k", From: "EU1/@issue/EUR", To: "EU1/a/EUR", Amount: 1, Within: 9})
		do(0, command{Do: screen, Payment: "EU1-0", Region: "EU", Verdict: Allow})
		for _, at := range []time.Duration{c.period, c.period + 1} {
			do(at, command{Do: forget})
			if _, kept := m.receipt(env, GetReceipt{Client: "EU1/c", Key: "k"}).(Receipt); kept != (at == c.period) {
				t.Errorf("%s: after %v, a receipt is served: %v", name, at, kept)
			}
		}
	}
}
