//go:build unix

package multimaster_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/shirou/gopsutil/v4/process"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"faultlab/cmd"
	"faultlab/labs/multimaster"
	"faultlab/nodes"
	"faultlab/nodes/host"
	mm "faultlab/nodes/multimaster"
	"faultlab/nodes/wire"
)

// TestMain lets the test binary also run as a node process.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(cmd.Main(multimaster.Lab()))
	}
	os.Exit(m.Run())
}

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
type putFunc func(ctx context.Context, key string, number uint64) error

// servers are the three processes of one system.
type servers struct {
	processes []*process.Process
	put       []putFunc
	number    atomic.Uint64
}

func (s *servers) start(b *testing.B, program string, args ...string) {
	c := exec.CommandContext(b.Context(), program, args...)
	c.Env = []string{"GOGC=260"} // lab's default, from which etcd gains too
	if err := c.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { c.Wait() })
	s.processes = append(s.processes, &process.Process{Pid: int32(c.Process.Pid)})
}

func (s *servers) cpuSeconds(b *testing.B) (sum float64) {
	for _, p := range s.processes {
		t, err := p.Times()
		if err != nil {
			b.Fatal(err)
		}
		sum += t.User + t.System
	}
	return sum
}

func (s *servers) warmUp(b *testing.B) {
	for _, put := range s.put {
		retry(b, func() error {
			ctx, cancel := context.WithTimeout(b.Context(), time.Second)
			defer cancel()
			return put(ctx, "A1/first", s.number.Add(1))
		})
	}
	s.load(b, 64, &cost{})
}

// load writes for 1 s, and adds the cost to total. Any failed write fails the benchmark.
func (s *servers) load(b *testing.B, clients int, total *cost) {
	ctx, cancel := context.WithCancel(b.Context()) // gRPC would send a deadline to etcd, which costs it a timer
	defer cancel()
	defer time.AfterFunc(10*time.Second, cancel).Stop()
	first, cpu, began := s.number.Load(), s.cpuSeconds(b), time.Now()
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			for key := fmt.Sprint("A1/k", i); time.Since(began) < time.Second; {
				if err := s.put[i%len(s.put)](ctx, key, s.number.Add(1)); err != nil {
					b.Errorf("write %s: %v", key, err)
					return
				}
			}
		})
	}
	all.Wait()
	total.seconds += time.Since(began).Seconds()
	total.cpuSeconds += s.cpuSeconds(b) - cpu
	total.writes += float64(s.number.Load() - first)
}

func retry(b *testing.B, try func() error) {
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Since(began) > 30*time.Second {
			b.Fatal(err)
		}
	}
}

// freeAddresses returns n distinct addresses on loopback.
func freeAddresses(b *testing.B, n int) (all []string) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		defer l.Close()
		all = append(all, l.Addr().String())
	}
	return all
}

func startEtcd(b *testing.B) *servers {
	s, at := &servers{}, freeAddresses(b, 6)
	for i := range 3 {
		peer, client := "http://"+at[i], "http://"+at[3+i]
		s.start(b, "etcd", "--name", fmt.Sprint("e", i), "--data-dir", b.TempDir()+"/data", "--logger=zap", "--log-level=error",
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
		s.put = append(s.put, func(ctx context.Context, key string, number uint64) error {
			_, err := kv.Put(ctx, &etcdserverpb.PutRequest{Key: []byte(key), Value: binary.BigEndian.AppendUint64(nil, number)})
			return err
		})
	}
	return s
}

func startStore(b *testing.B) *servers {
	s, at := &servers{}, freeAddresses(b, 3)
	topology := multimaster.Lab().Scaling.Topology(1) // without automatic splits
	topology.Members, topology.RoundTrips = topology.Members[:3], nil
	addresses := map[nodes.ID]string{"a1": at[0], "a2": at[1], "a3": at[2]}
	codec := wire.Must(mm.Txn{})
	for _, id := range topology.IDs() {
		s.start(b, os.Args[0], "node", "multi-master", "--listen", addresses[id], "--data", b.TempDir())
		c := dialNode(b, id, addresses[id])
		init := host.Init{NodeID: id, NodeIDs: topology.IDs(), Topology: &topology, Addresses: addresses, Seed: 1}
		if err := c.call(b.Context(), host.Lab, s.number.Add(1), host.Protocol(), init, "init_ok"); err != nil {
			b.Fatal(err)
		}
		s.put = append(s.put, func(ctx context.Context, key string, number uint64) error {
			ops := []mm.Op{{F: mm.Write, Key: key, Value: 1<<62 + int64(number)}} // needs all 8 bytes
			return c.call(ctx, "c", number, codec, mm.Txn{Session: key, Number: number, Ops: ops}, "txn_ok")
		})
	}
	return s
}

// A nodeConn carries concurrent requests to one node.
type nodeConn struct {
	net.Conn
	node    nodes.ID
	waiting sync.Map // by msg_id: chan wire.Message
}

func dialNode(b *testing.B, node nodes.ID, address string) *nodeConn {
	c := &nodeConn{node: node}
	retry(b, func() (err error) {
		c.Conn, err = net.Dial("tcp", address)
		return err
	})
	b.Cleanup(func() { c.Close() })
	go func() {
		for lines := bufio.NewScanner(c); lines.Scan(); {
			m, _ := wire.ReadMessage(lines.Bytes()) // an invalid line answers no request
			if reply, ok := c.waiting.LoadAndDelete(m.InReplyTo); ok {
				reply.(chan wire.Message) <- m
			}
		}
	}()
	return c
}

// call sends a request, and returns an error unless the reply has the type want.
func (c *nodeConn) call(ctx context.Context, from nodes.ID, id uint64, codec *wire.Codec, request any, want string) error {
	body, err := codec.Encode(request)
	if err != nil {
		return err
	}
	line, _ := wire.Message{Src: from, Dest: c.node, ID: id, Body: body}.Append(nil) // an encoded body is valid
	reply := make(chan wire.Message, 1)
	c.waiting.Store(id, reply)
	if _, err := c.Write(line); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case m := <-reply:
		if m.Type != want {
			return fmt.Errorf("%s replied %s", c.node, m.Body)
		}
		return nil
	}
}
