//go:build linux

package settlement_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"faultlab/cmd"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/internal/sizetest"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

func TestMain(m *testing.M) { sizetest.Main(m, func() int { return cmd.Main(settlement.Lab()) }) }

const (
	home       = "EU1" // of all payments, which is the worst case for the size of a shard
	gateway    = "router-eu"
	follower   = "l5"
	clients    = 512
	perAccount = 6 // payments
)

// A sizeRun is a cluster of real processes, and the payments that it has acknowledged.
type sizeRun struct {
	*sizetest.Cluster
	b    *testing.B
	size int
	paid []s.Paid
}

// BenchmarkRealSize makes 300,000 payments among 50,000 accounts, audits them, and then kills nodes.
func BenchmarkRealSize(b *testing.B) {
	lab := settlement.Lab()
	topology, _ := lab.Topology(0)
	r := &sizeRun{Cluster: sizetest.New(b, lab.System, topology), b: b, size: sizetest.Size(300_000)}
	r.Start()
	r.timed("load", r.load)
	r.timed("audit", r.audit)
	r.timed("scrub", func() { r.awaitIntact(r.Leader(home)) })
	r.timed("reconcile", r.reconcile)
	r.report(float64(r.LeaderChanges()), "leader-changes")
	if r.LeaderChanges() > 0 {
		defer b.Errorf("%d leaders changed without a fault", r.LeaderChanges()) // a failure now would end the other steps
	}
	r.catchUp()
	r.timed("restart", func() {
		r.Restart()
		sizetest.Must[s.Balance](r.Cluster, gateway, s.GetBalance{Account: account(0)})
	})
	r.timed("read-back", r.readBack)
}

// report records a figure. It also logs the figure, because a benchmark that fails reports no metrics.
func (r *sizeRun) report(value float64, unit string) {
	r.b.ReportMetric(value, unit)
	r.b.Logf("%.1f %s", value, unit)
}

func (r *sizeRun) timed(name string, step func()) {
	start := time.Now()
	step()
	r.report(time.Since(start).Seconds(), name+"-s")
}

// account returns the name of the nth account. Every tenth account is in another shard.
func account(n int) string {
	if n%10 == 9 {
		return fmt.Sprintf("EU2/holder%d/EUR", n)
	}
	return fmt.Sprintf("%s/holder%d/EUR", home, n)
}

// payment returns the ith payment. Every sixth funds a new account, and the others are between earlier accounts.
// Payments beyond the run's size involve only their home shard.
func (r *sizeRun) payment(i int) s.Pay {
	pay := s.Pay{
		Client: fmt.Sprint(home, "/c", i%clients), Key: fmt.Sprint("payment-", i),
		From: home + "/@issue/EUR", To: account(i / perAccount), Amount: 1000,
	}
	switch funded := (i - 4*clients) / perAccount; {
	case i >= r.size:
		pay.To = account(0)
	case i%perAccount > 0 && funded > 1:
		from := i * 7919 % funded
		pay.From, pay.To, pay.Amount = account(from), account((from+1+i%(funded-1))%funded), 1
	}
	return pay
}

// payUpTo makes payments until n have ended. It returns the CPU time of all nodes per payment, in microseconds.
func (r *sizeRun) payUpTo(n int) float64 {
	first, cpu := len(r.paid), r.CPUSeconds()
	r.paid = append(r.paid, make([]s.Paid, n-first)...)
	sizetest.Parallel(r.b, clients, n-first, func(_, i int) (err error) {
		for paid := &r.paid[first+i]; err == nil && (paid.State == "" || paid.State == s.Accepted); {
			*paid, err = sizetest.Call[s.Paid](r.Cluster, gateway, r.payment(first+i))
		}
		return err
	})
	return (r.CPUSeconds() - cpu) * 1e6 / float64(n-first)
}

// load measures the cost of a payment at three sizes. Each measurement doubles the data, so it includes a snapshot.
func (r *sizeRun) load() {
	r.payUpTo(1)
	for _, n := range []int{r.size / 100, r.size / 10, r.size} {
		r.payUpTo(n / 2)
		r.report(r.payUpTo(n), fmt.Sprint("CPU-µs/payment@", n))
	}
	rss, peak := r.RSS()
	r.report(float64(rss/r.size), "RSS-B/payment")
	r.report(float64(peak/r.size), "peak-RSS-B/payment")
	r.report(float64(r.DiskBytes(follower)/r.size), "disk-B/payment")
}

// audit has "lab audit" verify the first receipt, and export and verify the log, at the leader.
func (r *sizeRun) audit() {
	leader, first, dir := r.Leader(home), r.payment(0), r.b.TempDir()
	request := s.GetReceipt{Client: first.Client, Key: first.Key}
	receipt, _ := json.Marshal(sizetest.Must[s.Receipt](r.Cluster, leader, request))
	file := filepath.Join(dir, "receipt.json")
	if err := os.WriteFile(file, receipt, 0o644); err != nil {
		r.b.Fatal(err)
	}
	audit := exec.Command(os.Args[0], "audit", r.Address(leader), home, "--receipt", file, "--export", dir)
	output, err := audit.CombinedOutput()
	r.b.Logf("%s", output)
	if err != nil {
		r.b.Fatal(err)
	}
}

func (r *sizeRun) reconcile() {
	reply, err := sizetest.Once[s.Reconciled](r.b.Context(), r.Cluster, gateway, s.Reconcile{})
	if err != nil || len(reply.Breaks) > 0 {
		r.b.Errorf("the reconciliation found %d breaks: %v", len(reply.Breaks), err)
	}
}

// awaitIntact waits until a node has the whole log of the home shard on its disk.
func (r *sizeRun) awaitIntact(id nodes.ID) {
	want := sizetest.Must[s.Head](r.Cluster, r.Leader(home), s.GetHead{Shard: home})
	sizetest.Retry(r.b, func() error {
		head, err := sizetest.Call[s.Head](r.Cluster, id, s.GetHead{Shard: home, Size: want.Size})
		if err != nil || head.Root != want.Root {
			return fmt.Errorf("%s has the root %s, want %s: %v", id, head.Root, want.Root, err)
		}
		scrub, err := sizetest.Once[s.Scrubbed](r.b.Context(), r.Cluster, id, s.Scrub{})
		if err != nil || scrub.Missing > 0 || scrub.Entries < want.Size {
			return fmt.Errorf("the scrub found %+v, want %d entries: %v", scrub, want.Size, err)
		}
		return nil
	})
}

// catchUp makes a follower need a snapshot and the entries of 5% more payments, and interrupts the snapshot twice.
func (r *sizeRun) catchUp() {
	r.Kill(follower)
	r.payUpTo(r.size + r.size/20)
	for _, id := range []nodes.ID{"l1", "l2", "l3", "l4", "l6"} {
		sizetest.Must[s.Done](r.Cluster, id, s.TakeSnapshot{Shard: home})
	}
	r.report(r.CatchUp(home, follower).Seconds(), "snapshot-s")
	r.timed("repair-and-scrub", func() { r.awaitIntact(follower) })
}

// readBack checks the state of every payment, and the balance of every account.
func (r *sizeRun) readBack() {
	leader := r.Leader(home)
	sizetest.Parallel(r.b, clients, len(r.paid), func(_, i int) error {
		pay := r.payment(i)
		got, err := sizetest.Call[s.Paid](r.Cluster, leader, s.Status{Client: pay.Client, Key: pay.Key})
		if err == nil && got != r.paid[i] {
			err = fmt.Errorf("%s is %+v, but was acknowledged as %+v", pay.Key, got, r.paid[i])
		}
		return err
	})
	balances, posted := map[string]int64{}, 0
	for i, paid := range r.paid {
		if pay := r.payment(i); paid.State == s.Posted {
			balances[pay.From] -= pay.Amount
			balances[pay.To] += pay.Amount
			posted++
		}
	}
	r.report(float64(posted), "posted")
	if posted < len(r.paid)*999/1000 { // a payment can overtake the one that funds its account
		r.b.Errorf("only %d of %d payments were posted", posted, len(r.paid))
	}
	sizetest.Parallel(r.b, clients, r.size/perAccount, func(_, n int) error {
		got, err := sizetest.Call[s.Balance](r.Cluster, leader, s.GetBalance{Account: account(n)})
		if err == nil && (got.Posted != balances[got.Account] || got.Pending != 0) {
			err = fmt.Errorf("read %+v, want %d", got, balances[got.Account])
		}
		return err
	})
}
