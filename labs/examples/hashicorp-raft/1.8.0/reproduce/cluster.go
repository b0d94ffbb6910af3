package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// catchUpTime is enough for the followers to apply all committed entries.
const catchUpTime = 300 * time.Millisecond

type node struct {
	counter
	network
	id   raft.ServerID
	raft *raft.Raft
}

// startCluster starts three nodes, and returns the leader first.
func startCluster(config raft.Config) (a, b, c *node) {
	var nodes []*node
	var members raft.Configuration
	for _, id := range []raft.ServerID{"n1", "n2", "n3"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		check("listen", err)
		n := &node{id: id, network: network{Listener: listener}}
		nodes = append(nodes, n)
		members.Servers = append(members.Servers, raft.Server{ID: id, Address: n.address()})
	}
	for _, n := range nodes {
		n.start(config, members)
	}
	i := slices.Index(nodes, mustElect(nodes...))
	check("commit a barrier", nodes[i].raft.Barrier(0).Error())
	time.Sleep(catchUpTime)
	return nodes[i], nodes[(i+1)%3], nodes[(i+2)%3]
}

func (n *node) start(config raft.Config, members raft.Configuration) {
	config.LocalID = n.id
	config.LogLevel = "warn"
	store := raft.NewInmemStore()
	snapshots := raft.NewInmemSnapshotStore()
	transport := raft.NewNetworkTransport(&n.network, 3, 2*time.Second, io.Discard)
	check("bootstrap", raft.BootstrapCluster(&config, store, store, snapshots, transport, members))
	var err error
	n.raft, err = raft.NewRaft(&config, &n.counter, store, store, snapshots, transport)
	check("start a node", err)
}

// awaitLeader returns the first of the nodes that leads, or nil after the timeout.
func awaitLeader(timeout time.Duration, nodes ...*node) *node {
	for end := time.Now().Add(timeout); time.Now().Before(end); time.Sleep(time.Millisecond) {
		for _, n := range nodes {
			if n.raft.State() == raft.Leader {
				return n
			}
		}
	}
	return nil
}

func mustElect(nodes ...*node) *node {
	leader := awaitLeader(20*time.Second, nodes...)
	if leader == nil {
		log.Fatal("set up the scenario: no leader was elected")
	}
	return leader
}

// A counter is a state machine that counts its commands.
type counter struct{ applied atomic.Int64 }

func (c *counter) Apply(*raft.Log) any { return c.applied.Add(1) }

func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return snapshot(c.applied.Load()), nil }

func (c *counter) Restore(r io.ReadCloser) error {
	var applied int64
	_, err := fmt.Fscan(r, &applied)
	c.applied.Store(applied)
	return err
}

type snapshot int64

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := fmt.Fprint(sink, int64(s)); err != nil {
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

// A network is the stream layer of one node. It can delay or cut that node's connections.
type network struct {
	net.Listener
	delay atomic.Int64 // of each read, in nanoseconds
	cut   atomic.Bool
}

func (n *network) address() raft.ServerAddress { return raft.ServerAddress(n.Addr().String()) }

func (n *network) Accept() (net.Conn, error) {
	conn, err := n.Listener.Accept()
	return link{conn, n}, err
}

func (n *network) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, err := net.DialTimeout("tcp", string(address), timeout)
	return link{conn, n}, err
}

var errCut = errors.New("the node is cut off")

type link struct {
	net.Conn
	network *network
}

func (l link) Read(p []byte) (int, error) {
	n, err := l.Conn.Read(p)
	if l.network.cut.Load() {
		return 0, errCut
	}
	time.Sleep(time.Duration(l.network.delay.Load()))
	return n, err
}

func (l link) Write(p []byte) (int, error) {
	if l.network.cut.Load() {
		return 0, errCut
	}
	return l.Conn.Write(p)
}
