package settlement

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/knobtest"
	"faultlab/nodes/replicated"
)

// Clients reuse keys and an operator compacts the logs, while each restart of a node has other knobs. The world compares
// the blocks and checksums of all replicas, including those of replayed commands.
func TestRestartsWithOtherKnobsKeepEveryPayment(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := worldOf(t, System(), clouds(), "", seed)
			defer w.c.Close()
			call := func(request any, then func(any, bool)) {
				at := w.layout.Ledger[w.chance.IntN(len(w.layout.Ledger))]
				w.c.Call(nodes.Member{ID: "c", Region: "EU"}, at, request, time.Second, then)
			}
			var posted []string // each payment has its own account
			sent, stopped := 0, false
			var pay func()
			pay = func() {
				if stopped {
					return
				}
				sent++
				to := fmt.Sprintf("%s/p%d/EUR", []string{"EU1", "EU1", "EU2", "US1"}[w.chance.IntN(4)], sent)
				request := Pay{Client: "EU1/c", Key: fmt.Sprint(w.chance.IntN(1500)), From: "EU1/@issue/EUR", To: to, Amount: 7}
				call(request, func(reply any, _ bool) {
					paid, _ := reply.(Paid)
					switch paid.State {
					case Posted:
						posted = append(posted, to)
					case Accepted: // after early-reply-delay
						w.c.After(time.Second, func() {
							call(Status{request.Client, request.Key}, func(reply any, _ bool) {
								if now, _ := reply.(Paid); now.Payment == paid.Payment && now.State == Posted {
									posted = append(posted, to)
								}
							})
						})
					}
				})
				if sent%50 == 0 {
					call(Compact{Shard: "EU1"}, func(any, bool) {})
				}
				w.c.After(40*time.Millisecond, pay)
			}
			pay()
			random := rand.New(rand.NewPCG(seed, 0))
			for round := range 2 {
				knobtest.Restart(t, w.c, System().Knobs, random, w.top.IDs(), w.layout.Ledger[(int(seed)+round)%6])
				w.run(5 * time.Second)
			}
			stopped = true
			w.run(time.Duration(retentionPeriod.Max) * 3 / 2) // until the last compaction

			w.logs()
			for _, account := range posted {
				w.c.Call(nodes.Member{ID: "c", Region: "EU"}, "l1", GetBalance{account}, 5*time.Second, func(reply any, _ bool) {
					if b, ok := reply.(Balance); !ok || b.Posted != 7 {
						t.Errorf("%s was paid 7, but its balance is %+v", account, reply)
					}
				})
			}
			w.run(6 * time.Second)
			for _, d := range w.damaged {
				if d.How != "missing" { // a replica that installs a snapshot lacks entries
					t.Errorf("a replica found damage: %+v", d)
				}
			}
			for _, probe := range []string{"settlement: an idempotency key expired", "settlement: a log was compacted"} {
				if w.reached[probe] == 0 {
					t.Errorf("the run did not reach %q", probe)
				}
			}
			if len(posted) < sent/4 {
				t.Errorf("only %d of %d payments were acknowledged", len(posted), sent)
			}
		})
	}
}

// tunedLedger returns a replica of EU1 with the given idempotency-window and kept-segments.
func tunedLedger(window time.Duration, kept int64) *machine {
	top := clouds()
	top.Knobs = map[string]int64{keyWindow.Name: int64(window), keptSegments.Name: kept}
	return newMachine("", NewLayout(top).Shard("EU1"))
}

func TestLogReplaysToSameStateUnderOtherKnobs(t *testing.T) {
	for name, stamped := range map[string]bool{"new log": true, "log of an earlier version": false} {
		t.Run(name, func(t *testing.T) {
			writer, disk := tunedLedger(4*time.Second, 1), newDesk()
			log := randomLog(rand.New(rand.NewPCG(1, 1)), 4000, writer, disk, func(int) {})
			if writer.base == 0 {
				t.Fatal("the log has no compaction")
			}
			replay := func(m *machine) []byte {
				disk := newDesk()
				for _, c := range log {
					if stamped {
						writer.tuning.addSettings(c)
					}
					m.commit(disk, decodeCommand(c.encode()))
				}
				return m.Save(nil)
			}
			other := tunedLedger(Retention, 4)
			if !stamped {
				other.first = writer.first
			}
			same := tunedLedger(4*time.Second, 1)
			if !bytes.Equal(replay(other), replay(same)) || other.Bytes() != same.Bytes() {
				t.Error("the replicas differ")
			}
		})
	}
}

// earlierCommands writes commands without settings, as earlier versions did.
type earlierCommands struct{ commands }

func (e earlierCommands) Encode(requests []any) []byte {
	if c, ok := requests[0].(*command); ok {
		c.KeyPeriod, c.KeptSegments = 0, 0
	}
	return e.commands.Encode(requests)
}

func TestLongerWindowKeepsPaymentThatReusedExpiredKey(t *testing.T) {
	for name, codec := range map[string]replicated.Codec{"new log": commands{}, "log of an earlier version": earlierCommands{}} {
		t.Run(name, func(t *testing.T) {
			d, top := design(), clouds()
			d.Entries = codec
			top.Knobs = map[string]int64{keyWindow.Name: keyWindow.Min}
			w := worldOf(t, replicated.System(d), top, "", 1)
			defer w.c.Close()
			const account = "EU1/ann/EUR"
			w.ask("l1", issue("rent", account))
			w.run(5 * time.Second)
			w.ask("l1", issue("other", account))
			w.ask("l1", issue("rent", account))
			clear(top.Knobs) // nodes read this map when they boot
			w.restartLedger(0)
			want := 3 * issue("rent", account).Amount
			if b, _ := w.ask("l1", GetBalance{account}).(Balance); b.Posted != want {
				t.Errorf("the balance is %d after the restart, want %d", b.Posted, want)
			}
		})
	}
}
