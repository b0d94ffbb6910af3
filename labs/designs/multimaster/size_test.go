//go:build linux

package multimaster_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"slices"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"faultlab/labs/designs/multimaster"
	"faultlab/labs/internal/sizetest"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

const (
	sizeClients = 64
	turns       = 4
	turnSeconds = 4
	batchKeys   = 100 // etcd accepts at most 128 steps in a transaction
)

// BenchmarkRealSize runs nine nodes, three of which are analytics replicas, with 1,000,000 keys in range A1. It compares
// overwrites of random keys with those at a hundredth of the size, and with three etcd processes that hold the same
// keys. It then interrupts a follower's snapshot, moves and splits the range under writes, kills all nodes, and reads
// every key. Run it with -benchtime 1x; -short uses a tenth of the keys.
func BenchmarkRealSize(b *testing.B) {
	if _, err := exec.LookPath("etcd"); err != nil {
		b.Skip("NOT run; install the package etcd-server: ", err)
	}
	keys := sizetest.Size(1_000_000)
	etcd := startEtcd(b)
	fillEtcd(b, etcd, keys)

	s := startLargeStore(b)
	s.grow(keys / 100)
	var small, large, theirs cost
	s.withoutElections("writes", func() {
		takeTurn(b, s.writes, &small)
		takeTurn(b, s.writes, &small)
		s.grow(keys)
		for range turns {
			takeTurn(b, s.writes, &large)
			takeTurn(b, etcd, &theirs)
		}
		s.awaitAnalytics()
	})
	s.report(small.micros(), "small-CPU-µs/write")
	s.report(large.micros(), "CPU-µs/write")
	s.report(theirs.micros(), "etcd-CPU-µs/write")
	s.report(large.rate(), "writes/s")
	s.report(theirs.rate(), "etcd-writes/s")
	for role, id := range map[string]nodes.ID{"replica": "a1", "analytics": "b3", "both": "a3"} {
		_, peak := s.RSS(id)
		s.report(float64(peak)/float64(keys), role+"-peak-B/key")
	}

	s.reorganize("move", mm.MoveRange{Range: "A1", To: "B1"})
	s.catchUp("B1", []nodes.ID{"b1", "b2", "b3"})
	s.reorganize("split", mm.Split{At: "A1/k8"})

	began := time.Now()
	s.Restart()
	if err := s.write(0); err != nil {
		b.Fatal(err)
	}
	s.report(time.Since(began).Seconds(), "restart-s")
	s.awaitAnalytics()
	s.report(time.Since(began).Seconds(), "analytics-restart-s")
	s.readBack()
}

// takeTurn loads a system, and then pauses, so that its background work counts as its own and does not slow the other.
func takeTurn(b *testing.B, s *servers, total *cost) {
	for range turnSeconds {
		s.load(b, sizeClients, total)
	}
	cpu := s.cpuSeconds()
	time.Sleep(time.Second)
	total.cpuSeconds += s.cpuSeconds() - cpu
}

// sizeKey returns distinct keys of 12 bytes, in scattered order.
func sizeKey(i int) string { return fmt.Sprintf("A1/k%08x", uint32(i)*2654435761) }

// ownKey picks one of n keys that no other client picks.
func ownKey(client, n int) int { return client + sizeClients*rand.IntN(n/sizeClients) }

func fillEtcd(b *testing.B, etcd *servers, keys int) {
	etcd.pick = func(client int, _ uint64) string { return sizeKey(ownKey(client, keys)) }
	etcd.warmUp(b)
	sizetest.Parallel(b, 4, keys/batchKeys, func(_, batch int) error {
		var txn etcdserverpb.TxnRequest
		for i := batch * batchKeys; i < (batch+1)*batchKeys; i++ {
			put := &etcdserverpb.PutRequest{Key: []byte(sizeKey(i)), Value: binary.BigEndian.AppendUint64(nil, uint64(i))}
			step := &etcdserverpb.RequestOp_RequestPut{RequestPut: put}
			txn.Success = append(txn.Success, &etcdserverpb.RequestOp{Request: step})
		}
		_, err := etcd.kv.Txn(b.Context(), &txn)
		return err
	})
}

type largeStore struct {
	*sizetest.Cluster
	b      *testing.B
	writes *servers
	values []int64 // by key: the last write; every write is acknowledged, or the benchmark fails
}

func startLargeStore(b *testing.B) *largeStore {
	topology, _ := multimaster.Lab().Topology(9) // the default size is valid
	topology.Knobs = map[string]int64{"split-threshold": math.MaxInt32}
	if testing.Short() {
		topology.Knobs["transfer-bytes"] = 2 << 10 // so that a snapshot is several windows
	}
	s := &largeStore{Cluster: sizetest.New(b, mm.System(), topology), b: b}
	s.Start()
	s.writes = storeServers(s.Cluster)
	s.writes.pick = func(client int, number uint64) string {
		i := ownKey(client, len(s.values))
		s.values[i] = valueOf(number)
		return sizeKey(i)
	}
	return s
}

// report also logs a figure, because a benchmark that fails later prints no metrics.
func (s *largeStore) report(value float64, unit string) {
	s.b.ReportMetric(value, unit)
	if testing.Verbose() {
		s.b.Logf("after %.0f s: %.2f %s", s.b.Elapsed().Seconds(), value, unit)
	}
}

func (s *largeStore) withoutElections(phase string, run func()) {
	before := s.LeaderChanges()
	run()
	if changes := s.LeaderChanges() - before; changes > 0 {
		s.b.Fatalf("%s: %d leaders changed without a fault", phase, changes)
	}
}

// grow adds keys until there are n.
func (s *largeStore) grow(n int) {
	first := len(s.values)
	s.values = append(s.values, make([]int64, n-first)...)
	sizetest.Parallel(s.b, 4, (n-first)/batchKeys, func(client, batch int) error {
		return s.writeKeys(client, first+batch*batchKeys, batchKeys)
	})
	s.awaitAnalytics()
}

func (s *largeStore) writeKeys(client, first, n int) error {
	txn := mm.Txn{Session: fmt.Sprint("client", client)}
	for i := first; i < first+n; i++ {
		txn.Number = s.writes.number.Add(1)
		s.values[i] = valueOf(txn.Number)
		txn.Ops = append(txn.Ops, mm.Op{F: mm.Write, Key: sizeKey(i), Value: s.values[i]})
	}
	_, err := sizetest.Call[mm.TxnOK](s.Cluster, "a1", txn)
	return err
}

func (s *largeStore) write(client int) error {
	return s.writeKeys(client, ownKey(client, len(s.values)), 1)
}

// awaitAnalytics waits until each analytics replica shows a new write, and so all earlier writes to its range.
func (s *largeStore) awaitAnalytics() {
	if err := s.writeKeys(0, 0, 1); err != nil {
		s.b.Fatal(err)
	}
	first := mm.Aggregate{Spans: []mm.Span{{From: sizeKey(0), To: sizeKey(0) + "\x00"}}}
	for _, id := range []nodes.ID{"a3", "b3", "c3"} {
		sizetest.Retry(s.b, func() error {
			if got := sizetest.Must[mm.Aggregated](s.Cluster, id, first); got.Sum != s.values[0] {
				return fmt.Errorf("%s lags at watermark %d", id, got.Watermark)
			}
			return nil
		})
	}
}

// reorganize runs an admin request while clients write, and reports its duration and the slowest write.
func (s *largeStore) reorganize(name string, request any) {
	const writers = 4
	var slowest [writers]time.Duration
	var took time.Duration
	ctx, done := context.WithCancel(s.b.Context())
	s.withoutElections(name, func() {
		sizetest.Parallel(s.b, writers+1, writers+1, func(_, i int) (err error) {
			if i == writers {
				defer done()
				began := time.Now()
				_, err = sizetest.Call[mm.Done](s.Cluster, "a1", request)
				took = time.Since(began)
				return err
			}
			for err == nil && ctx.Err() == nil {
				began := time.Now()
				err = s.write(i)
				slowest[i] = max(slowest[i], time.Since(began))
			}
			return err
		})
		s.awaitAnalytics()
	})
	s.report(took.Seconds(), name+"-s")
	s.report(slices.Max(slowest[:]).Seconds(), name+"-slowest-write-s")
}

// catchUp makes a follower need a snapshot, interrupts that snapshot twice, and then reads all keys from the follower.
func (s *largeStore) catchUp(group string, members []nodes.ID) {
	follower := members[1]
	sizetest.Must[mm.Done](s.Cluster, "a1", mm.Lead{Group: group, Node: members[0]})
	s.Kill(follower)
	sizetest.Parallel(s.b, sizeClients, 20_000, func(client, _ int) error { return s.write(client) })
	before := s.CPUSeconds(members[0])
	sizetest.Must[mm.Done](s.Cluster, members[0], mm.Compact{Group: group})
	s.report(s.CPUSeconds(members[0])-before, "snapshot-CPU-s")
	s.report(float64(s.DiskBytes(members[0]))/float64(len(s.values)), "disk-B/key")
	sizetest.Must[mm.Done](s.Cluster, members[2], mm.Compact{Group: group})
	s.report(s.CatchUp(group, follower).Seconds(), "catch-up-s")
	sizetest.Must[mm.Done](s.Cluster, "a1", mm.Lead{Group: group, Node: follower})
	s.readBack()
}

// readBack compares every key with its last write, in transactions and at an analytics replica.
func (s *largeStore) readBack() {
	s.awaitAnalytics()
	want := make(map[string]int64, len(s.values))
	for i, v := range s.values {
		want[sizeKey(i)] = v
	}
	const spans = 256 // by the first two digits, so that the split divides no span
	sizetest.Parallel(s.b, 1, spans, func(_, i int) error {
		prefix := fmt.Sprintf("A1/k%02x", i)
		scan := mm.Scan{Spans: []mm.Span{{From: prefix, To: prefix + "z"}}}
		scanned, err := sizetest.Call[mm.Scanned](s.Cluster, "c3", scan)
		if err != nil {
			return err
		}
		var txn mm.Txn
		for _, row := range scanned.Pages[0] {
			txn.Ops = append(txn.Ops, mm.Op{F: mm.Read, Key: row.Key})
		}
		read, err := sizetest.Call[mm.TxnOK](s.Cluster, "b2", txn)
		for k, result := range read.Results {
			row := scanned.Pages[0][k]
			if result.Int != want[row.Key] || row.Int != result.Int {
				return fmt.Errorf("%s holds %d, and %d for analytics; want %d",
					row.Key, result.Int, row.Int, want[row.Key])
			}
			delete(want, row.Key)
		}
		return err
	})
	if len(want) > 0 {
		s.b.Fatalf("%d keys are missing", len(want))
	}
}
