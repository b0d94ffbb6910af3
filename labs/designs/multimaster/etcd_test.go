//go:build linux

package multimaster_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"faultlab/cmd"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/internal/sizetest"
	mm "faultlab/nodes/designs/multimaster"
)

func TestMain(m *testing.M) { sizetest.Main(m, func() int { return cmd.Main(multimaster.Lab()) }) }

// BenchmarkBesideEtcd compares writes to one range with puts to the installed etcd. Each system has three processes
// that sync their logs, on one file system and on loopback. Clients are spread over the processes, and share one
// connection to each. A client overwrites its own key with 8 bytes. One iteration loads each system for 1 s, so that
// both meet the same changes in the machine's speed. CPU time is that of the servers.
func BenchmarkBesideEtcd(b *testing.B) {
	if _, err := exec.LookPath("etcd"); err != nil {
		b.Skip("NOT run; install the package etcd-server: ", err)
	}
	store, etcd := startStore(b), startEtcd(b)
	store.warmUp(b)
	etcd.warmUp(b)
	for _, clients := range []int{3, 64, 512} {
		b.Run(fmt.Sprint("clients=", clients), func(b *testing.B) {
			var ours, theirs cost
			for b.Loop() {
				store.load(b, clients, &ours)
				etcd.load(b, clients, &theirs)
			}
			b.ReportMetric(ours.rate(), "store-writes/s")
			b.ReportMetric(theirs.rate(), "etcd-writes/s")
			b.ReportMetric(ours.rate()/theirs.rate(), "throughput-ratio")
			b.ReportMetric(ours.micros(), "store-CPU-µs/write")
			b.ReportMetric(theirs.micros(), "etcd-CPU-µs/write")
			b.ReportMetric(ours.micros()/theirs.micros(), "CPU-ratio")
		})
	}
}

type cost struct{ writes, seconds, cpuSeconds float64 }

func (c cost) rate() float64   { return c.writes / c.seconds }
func (c cost) micros() float64 { return 1e6 * c.cpuSeconds / c.writes }

// A putFunc returns when one server has acknowledged a write. Each write has a higher number than all earlier writes.
type putFunc func(ctx context.Context, client int, key string, number uint64) error

// servers are the processes of one system.
type servers struct {
	cpuSeconds func() float64
	put        []putFunc
	number     atomic.Uint64
	pick       func(client int, number uint64) string // returns the key of a write; if nil, each client has one key
	kv         etcdserverpb.KVClient                  // nil for the store
}

func (s *servers) warmUp(b *testing.B) {
	for _, put := range s.put {
		sizetest.Retry(b, func() error {
			ctx, cancel := context.WithTimeout(b.Context(), time.Second)
			defer cancel()
			return put(ctx, 0, "A1/first", s.number.Add(1))
		})
	}
	s.load(b, 64, &cost{})
}

// load writes for 1 s, and adds the cost to total. Any failed write fails the benchmark.
func (s *servers) load(b *testing.B, clients int, total *cost) {
	ctx, cancel := context.WithCancel(b.Context()) // gRPC would send a deadline to etcd, which costs it a timer
	defer cancel()
	defer time.AfterFunc(10*time.Second, cancel).Stop()
	first, cpu, began := s.number.Load(), s.cpuSeconds(), time.Now()
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			for key := fmt.Sprint("A1/k", i); time.Since(began) < time.Second; {
				number := s.number.Add(1)
				if s.pick != nil {
					key = s.pick(i, number)
				}
				if err := s.put[i%len(s.put)](ctx, i, key, number); err != nil {
					b.Errorf("write %s: %v", key, err)
					return
				}
			}
		})
	}
	all.Wait()
	total.seconds += time.Since(began).Seconds()
	total.cpuSeconds += s.cpuSeconds() - cpu
	total.writes += float64(s.number.Load() - first)
}

func startEtcd(b *testing.B) *servers {
	s, at := &servers{}, sizetest.FreeAddresses(b, 6)
	var members [3]*sizetest.Process
	s.cpuSeconds = func() float64 { return members[0].CPUSeconds() + members[1].CPUSeconds() + members[2].CPUSeconds() }
	env := []string{"GOGC=260"} // lab's default, from which etcd gains too
	for i := range 3 {
		peer, client := "http://"+at[i], "http://"+at[3+i]
		members[i] = sizetest.StartProcess(b, env, "etcd",
			"--name", fmt.Sprint("e", i), "--data-dir", b.TempDir()+"/data", "--logger=zap", "--log-level=error",
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
			"--listen-client-urls", client, "--advertise-client-urls", client,
			"--initial-cluster", fmt.Sprintf("e0=http://%s,e1=http://%s,e2=http://%s", at[0], at[1], at[2]))
		conn, err := grpc.NewClient("passthrough:///"+at[3+i],
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy())
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { conn.Close() })
		kv := etcdserverpb.NewKVClient(conn)
		s.kv = kv
		s.put = append(s.put, func(ctx context.Context, client int, key string, number uint64) error {
			_, err := kv.Put(ctx, &etcdserverpb.PutRequest{Key: []byte(key), Value: binary.BigEndian.AppendUint64(nil, number)})
			return err
		})
	}
	return s
}

func startStore(b *testing.B) *servers {
	topology := multimaster.Lab().Scaling.Topology(1) // without automatic splits
	topology.Members, topology.RoundTrips = topology.Members[:3], nil
	c := sizetest.New(b, multimaster.Lab().System, topology)
	c.Start()
	return storeServers(c)
}

// valueOf returns the integer that a write stores. It needs all 8 bytes.
func valueOf(number uint64) int64 { return 1<<62 + int64(number) }

// storeServers writes through the first three nodes of a cluster, and counts the CPU time of all nodes.
func storeServers(c *sizetest.Cluster) *servers {
	s := &servers{cpuSeconds: func() float64 { return c.CPUSeconds() }}
	for _, id := range c.Running()[:3] {
		s.put = append(s.put, func(ctx context.Context, client int, key string, number uint64) error {
			ops := []mm.Op{{F: mm.Write, Key: key, Value: valueOf(number)}}
			txn := mm.Txn{Session: fmt.Sprint("client", client), Number: number, Ops: ops}
			_, err := sizetest.Once[mm.TxnOK](ctx, c, id, txn)
			return err
		})
	}
	return s
}
