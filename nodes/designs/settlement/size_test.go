package settlement

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
	"faultlab/nodes/replicated"
)

// worldWith returns a cluster with the given knobs, whose first node the test can examine.
func worldWith(t *testing.T, knobs map[string]int64) *world {
	top, d := clouds(), design()
	top.Knobs = knobs
	var all []*node
	d.Beside = func(bug string, n *replicated.Node) nodes.Node {
		all = append(all, &node{bug: bug, groups: n})
		return all[len(all)-1]
	}
	w := worldOf(t, replicated.System(d), top, "", 1)
	w.replica = all[0].replica
	t.Cleanup(func() { w.c.Close() })
	return w
}

// payBurst sends n payments at intervals of 1 ms, and waits for them.
func (w *world) payBurst(key string, n int, to func(i int) string) {
	for i := range n {
		pay := issue(fmt.Sprint(key, "-", i), to(i))
		w.c.Call(nodes.Member{ID: "c", Region: "EU"}, "l1", pay, time.Second, func(any, bool) {})
		w.run(time.Millisecond)
	}
	w.run(2 * time.Second)
}

// commit applies a command as a replica does, with its checks.
func (m *machine) commit(env nodes.Env, c *command) {
	m.At(m.at + 1)
	m.Do(env, c)
	m.Holds()
	if m.at%sumsEvery == 0 {
		m.Sum()
	}
}

// payMany posts n payments, of which every sixth goes to a new account.
func (m *machine) payMany(env nodes.Env, n int) {
	for range n {
		id, to := fmt.Sprint("EU1-", m.tree.size), fmt.Sprintf("EU1/%d/EUR", len(m.keys)/6)
		m.commit(env, &command{Do: accept, Client: "EU1/c", Key: id, From: "EU1/@issue/EUR", To: to, Amount: 1})
		m.commit(env, &command{Do: screen, Payment: id, Region: "EU", Verdict: Allow})
	}
}

func TestFrozenSnapshotIgnoresLaterCommands(t *testing.T) {
	for seed := range uint64(10) {
		m, disk := ledgerOf(), newDesk()
		frozen := map[string]func(io.Writer){} // by the expected result
		freeze := func(i int) {
			if i%50 == 0 {
				frozen[string(m.Save(nil))] = m.Freeze(nil)
			}
		}
		m.payMany(disk, 100)
		freeze(0)
		m.commit(disk, &command{Do: accept, Client: "EU1/c", Key: "back", Payment: "EU1-0"})
		randomLog(rand.New(rand.NewPCG(seed, 6)), 1500, m, disk, freeze)
		for want, write := range frozen {
			var got bytes.Buffer
			write(&got)
			if got.String() != want {
				t.Fatalf("seed %d: a frozen snapshot has changed", seed)
			}
		}
		restored := ledgerOf()
		restored.Load(disk, m.Save(nil))
		if restored.Bytes() != m.Bytes() || restored.accountsSum != m.accountsSum {
			t.Errorf("seed %d: the restored state has %d bytes and the checksum %x, want %d and %x",
				seed, restored.Bytes(), restored.accountsSum, m.Bytes(), m.accountsSum)
		}
	}
}

func TestLargeStateIsCheckedOnlyInBackgroundAndCompactedInSteps(t *testing.T) {
	m, disk := ledgerOf(), newDesk()
	m.payMany(disk, 33_000)
	if full := m.Bytes() * 10; full > int(limits.Quota.Default)/2 {
		t.Errorf("330,000 payments would take %d bytes", full)
	}

	m.commit(disk, &command{Do: compact})
	before := m.statement(disk, GetStatement{Account: "EU1/@issue/EUR"}).(Statement)
	if m.stripped != segmentsPerCall || before.Closing != -33_000 {
		t.Errorf("%d segments were stripped at once, and the statement closes with %d", m.stripped, before.Closing)
	}
	for range len(m.segments) / segmentsPerCall {
		m.stripCompacted(disk)
	}
	if len(m.activities) > SegmentSize {
		t.Errorf("the index still has %d accounts", len(m.activities))
	}

	sum := m.Sum()
	m.adjust("EU1/0/EUR", 1, 0)
	if m.Sum() == sum {
		t.Error("the checksum ignores a balance")
	}
	m.payMany(disk, wholeEvery) // it would panic if it read all accounts
	defer func() {
		if text := fmt.Sprint(recover()); !strings.Contains(text, "sum to 1 EUR") {
			t.Errorf("the snapshot's check reported %s", text)
		}
	}()
	m.Freeze(nil)(io.Discard)
}

func TestScrubContinuesBeyondOneCall(t *testing.T) {
	w := worldWith(t, nil)
	const payments = (segmentsPerCall + 2) * SegmentSize / 4
	w.payBurst("k", payments, func(int) string { return "EU1/a/EUR" })
	if got := expect[Scrubbed](w, "l2", Scrub{}); got.Entries != 4*payments {
		t.Errorf("the scrub found %+v, want %d entries", got, 4*payments)
	}
}

func TestOnlyHashesAndWindowsOutliveRetention(t *testing.T) {
	w := worldWith(t, map[string]int64{keyWindow.Name: keyWindow.Min})
	m := w.replica("EU1")
	var levels []int
	for round := range 3 {
		w.payBurst(fmt.Sprint(round), 2*SegmentSize, func(i int) string { return fmt.Sprintf("EU1/%d/EUR", i%10) })
		w.run(2 * w.layout.tuning.RetentionPeriod)
		if n := len(m.keys) + len(m.payments) + len(m.open) + m.retiring.Len(); n > 0 {
			t.Errorf("%d records of payments remain", n)
		}
		levels = append(levels, m.Bytes())
	}
	if levels[2] > levels[0]*11/10 {
		t.Errorf("the quota counts %v bytes after each round", levels)
	}
}

func TestQuotaRefusesOnlyNewData(t *testing.T) {
	w := worldWith(t, map[string]int64{limits.Quota.Name: 25_000, keyWindow.Name: keyWindow.Min})
	expect[Done](w, "compliance-us", Service{"slow"})
	large, next := issue("large", "US1/a/EUR"), issue("next", "EU1/a/EUR")
	large.Memo = strings.Repeat("x", maxMemo)
	paid := expect[Paid](w, "l1", large)
	for _, request := range []any{next, Reverse{"EU1/c", "back", paid.Payment}, Plant{"EU1", "US1", "EUR", "b", 1}} {
		if why := expect[replicated.NotNow](w, "router-eu", request).Why; !strings.HasPrefix(why, replicated.QuotaExceeded) {
			t.Errorf("a %T was refused with %q", request, why)
		}
	}
	w.run(2 * time.Second)
	if retry := expect[Paid](w, "l1", large); paid.State != Accepted || retry.State != Posted {
		t.Errorf("the payment in progress went from %s to %s", paid.State, retry.State)
	}
	expect[Receipt](w, "l2", GetReceipt{Client: large.Client, Key: large.Key})
	expect[Entries](w, "l2", GetEntries{Shard: "EU1", Count: 1})
	expect[Done](w, "l2", ConfirmExport{"EU1", 1})
	expect[replicated.NotNow](w, "l1", next)
	w.run(w.layout.tuning.KeyWindow + time.Second)
	expect[Paid](w, "l1", next)
}

func TestFewPaymentsWithLongMemosAreALargeState(t *testing.T) {
	m, disk, memo := ledgerOf(), newDesk(), strings.Repeat("x", maxMemo)
	for i := range 1100 {
		m.Do(disk, &command{Do: accept, Client: "EU1/c", Key: fmt.Sprint(i), Memo: memo})
	}
	if m.checkDue(0) {
		t.Errorf("a state of %d bytes is read on the event loop", m.dataBytes)
	}
}
