//go:build linux && (amd64 || arm64)

package sockets

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/sim"
)

type idle struct{}

func (idle) Start(nodes.Env)                  {}
func (idle) Receive(nodes.Env, nodes.Message) {}
func (idle) Wake(nodes.Env, string)           {}

// A testNetwork is the hosts a and b on the network model of package sim.
type testNetwork struct {
	*sim.Cluster
	t    testing.TB
	a, b *Host
}

func newTestNetwork(t testing.TB, seed uint64) *testNetwork {
	members := []nodes.Member{{ID: "a", Region: "here", Zone: "a"}, {ID: "b", Region: "here", Zone: "b"}}
	cluster, err := sim.Start(nodes.Spec{
		Seed: seed, Topology: nodes.Topology{Members: members},
		System: nodes.System{Name: "tcp", New: func(string) nodes.Node { return idle{} }},
	})
	if err != nil {
		t.Fatal(err)
	}
	network := NewNetwork(nil, func(from, to netip.Addr) Route {
		return cluster.Route(members[from.As4()[3]-1], members[to.As4()[3]-1])
	})
	attach := func(number byte) *Host {
		m := kernel.NewMachine(kernel.Config{Address: netip.AddrFrom4([4]byte{10, 0, 0, number}), Loop: cluster})
		return network.Attach(m, rand.New(rand.NewPCG(seed, uint64(number))), Paths{})
	}
	return &testNetwork{Cluster: cluster, t: t, a: attach(1), b: attach(2)}
}

func (n *testNetwork) check(err error) {
	if n.t.Helper(); err != nil {
		n.t.Fatalf("at %v: %v", n.Now(), err)
	}
}

func (n *testNetwork) runFor(d time.Duration) { n.check(n.Run(n.Now() + d)) }

// degrade degrades both directions until heal is called.
func (n *testNetwork) degrade(q nodes.Quality) (heal func()) {
	undo, err := n.Degrade(n.t.Context(), []nodes.Link{{From: "a", To: "b"}, {From: "b", To: "a"}}, q)
	n.check(err)
	return func() { n.check(undo(n.t.Context())) }
}

func (n *testNetwork) listen(backlog int) *tcpSocket {
	s := n.b.newTCPSocket(unix.AF_INET)
	n.check(s.bind(nil, s.encode(netip.MustParseAddrPort("0.0.0.0:80"))))
	n.check(s.listen(backlog))
	return s
}

func (n *testNetwork) dial() *tcpSocket {
	s := n.a.newTCPSocket(unix.AF_INET)
	if err := s.dial(netip.AddrPortFrom(n.b.machine.Address, 80)); err != unix.EINPROGRESS {
		n.t.Fatalf("connect returned %v", err)
	}
	return s
}

// connect returns both ends of a connection. The listener is closed.
func (n *testNetwork) connect() (client, server *tcpSocket) {
	listener, client := n.listen(1), n.dial()
	defer listener.Close()
	n.runFor(10 * time.Millisecond)
	return client, listener.nextAccepted()
}

// expectFailure fails the test unless the connection fails with an error, after the given time and within 1% more.
func (n *testNetwork) expectFailure(s *tcpSocket, err unix.Errno, after time.Duration) {
	n.t.Helper()
	if n.runFor(after - after/100); s.err != 0 {
		n.t.Fatalf("the connection failed before %v: %v", after, s.err)
	}
	if n.runFor(after / 50); s.err != err {
		n.t.Fatalf("after %v the connection has error %d, want %v", after, s.err, err)
	}
}

// expectNothingLeft fails the test unless all connections end by themselves and release their ports and memory.
func (n *testNetwork) expectNothingLeft() {
	n.t.Helper()
	n.runFor(time.Hour)
	for _, h := range []*Host{n.a, n.b} {
		if len(h.connections) != 0 || len(h.tcpPorts) != 0 || h.memory != 0 {
			n.t.Fatalf("%v has %d connections, %d ports and %d bytes",
				h.machine.Address, len(h.connections), len(h.tcpPorts), h.memory)
		}
	}
}

// A talker sends a stream and reads another. Like a Go program, it retries a call only after the matching notification.
type talker struct {
	n          *testNetwork
	s          *tcpSocket
	random     *rand.Rand
	unsent     []byte
	received   []byte
	sizeMax    int
	sent, read bool // to the end
	err        error
}

func (n *testNetwork) talk(s *tcpSocket, random *rand.Rand, stream []byte) *talker {
	k := &talker{n: n, s: s, random: random, unsent: stream, sizeMax: max(len(stream)>>random.IntN(9), 500)}
	k.repeat(kernel.Out, k.write)
	k.repeat(kernel.In, k.readSome)
	return k
}

// repeat calls step with random pauses, until it reports that it is done or fails.
func (k *talker) repeat(event kernel.Events, step func() (done bool, err error)) {
	waiting := false
	var next func()
	next = func() {
		if k.s.orphan {
			return
		}
		switch done, err := step(); {
		case err == unix.EAGAIN:
			waiting = true
		case err != nil, k.sent && k.read:
			k.err = err
			k.s.Close()
		case !done && k.random.IntN(100) == 0:
			k.n.After(time.Duration(k.random.Int64N(int64(2*time.Second))), next)
		case !done:
			k.n.After(time.Duration(k.random.IntN(300))*time.Microsecond, next)
		}
	}
	k.s.queue.Watch(func(events kernel.Events) {
		if waiting && events&(event|kernel.HangUp|kernel.Error) != 0 {
			waiting = false
			k.n.After(0, next)
		}
	})
	k.n.After(0, next)
}

func (k *talker) write() (done bool, err error) {
	if k.sent = len(k.unsent) == 0 && k.s.state != synSent; k.sent {
		return true, k.s.shutdown(false, true)
	}
	n, err := k.s.send(nil, message{data: k.unsent[:min(len(k.unsent), 1+k.random.IntN(k.sizeMax))]})
	k.unsent = k.unsent[n:]
	return false, err
}

func (k *talker) readSome() (done bool, err error) {
	m, err := k.s.receive(1+k.random.IntN(32<<10), false)
	k.received = append(k.received, m.data...)
	k.read = err == nil && len(m.data) == 0
	return k.read, err
}

// disturb injects random link faults that end within 20 s.
func (n *testNetwork) disturb(random *rand.Rand) {
	faults := []nodes.Quality{
		{LossPerMille: 20}, {LossPerMille: 300}, {DuplicatePerMille: 300}, {ReorderPerMille: 300}, {LatePerMille: 200},
		{Delay: 100 * time.Millisecond, Jitter: 300 * time.Millisecond}, {Hold: true}, {Cut: true},
	}
	for range random.IntN(6) {
		q := faults[random.IntN(len(faults))]
		start := time.Duration(random.Int64N(int64(10*time.Second) >> random.IntN(16)))
		n.After(start, func() { n.After(time.Duration(random.Int64N(int64(10*time.Second))), n.degrade(q)) })
	}
}

// converse starts two talkers under random faults, and returns the streams that they send.
func (n *testNetwork) converse(seed uint64) (talkers *[2]*talker, streams [2][]byte, listener *tcpSocket) {
	random := rand.New(rand.NewPCG(seed, 0))
	for i := range streams {
		streams[i] = make([]byte, random.IntN(1<<19>>random.IntN(12)))
		_, _ = rand.NewChaCha8([32]byte{byte(seed), byte(i)}).Read(streams[i])
	}
	n.disturb(random)
	listener = n.listen(1)
	if random.IntN(3) == 0 {
		listener.options.receiveBuffer, listener.options.receiveBufferSet = receiveBufferMin+random.IntN(20000), true
		listener.options.sendBuffer, listener.options.sendBufferSet = sendBufferMin+random.IntN(20000), true
	}
	talkers = &[2]*talker{n.talk(n.dial(), random, streams[0])}
	listener.afterEachChange(func() {
		if len(listener.accepted) > 0 && talkers[1] == nil {
			talkers[1] = n.talk(listener.nextAccepted(), random, streams[1])
		}
	})
	return talkers, streams, listener
}

func TestStreamsArriveIntactUnderLinkFaults(t *testing.T) {
	for seed := range uint64(200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n := newTestNetwork(t, seed)
			talkers, streams, listener := n.converse(seed)
			n.runFor(10 * time.Minute)
			for i, k := range talkers {
				if k == nil {
					t.Fatal("no connection was accepted")
				}
				if k.err != nil || !k.sent || !k.read || !bytes.Equal(k.received, streams[1-i]) {
					t.Fatalf("end %d received %d of %d bytes, sent all: %v, read all: %v, error: %v",
						i, len(k.received), len(streams[1-i]), k.sent, k.read, k.err)
				}
			}
			listener.Close()
			n.expectNothingLeft()
		})
	}
}

func TestInterruptedStreamDeliversPrefixAndFreesSockets(t *testing.T) {
	failures := 0
	for seed := range uint64(200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n := newTestNetwork(t, seed)
			talkers, streams, listener := n.converse(seed)
			talkers[0].s.options.keepAlive = true
			n.runFor(time.Second >> (seed / 2 % 12))
			powerLoss := seed%2 == 0
			if powerLoss {
				n.b.PowerOff()
				n.After(time.Duration(seed)*10*time.Second, n.b.PowerOn)
			}
			if listener.Close(); talkers[1] != nil && !talkers[1].s.orphan {
				talkers[1].s.Close()
			}
			n.runFor(3 * time.Hour)
			k := talkers[0]
			if failures += oneIf(k.err != nil); !k.s.orphan || !bytes.HasPrefix(streams[1], k.received) {
				t.Fatalf("the client has finished: %v, and received %d bytes", k.s.orphan, len(k.received))
			}
			if powerLoss && k.read && len(k.received) < len(streams[1]) {
				t.Fatal("a power loss looked like the end of the stream")
			}
			n.expectNothingLeft()
		})
	}
	if failures < 50 {
		t.Errorf("only %d connections failed", failures)
	}
}

func TestConnectionsTimeOutAsOnLinux(t *testing.T) {
	const firstRetry = 201 * time.Millisecond
	for name, test := range map[string]struct {
		prepare func(s *tcpSocket)
		after   time.Duration
	}{
		"retransmission": {func(s *tcpSocket) { s.Put([]byte("x"), -1) }, 926 * time.Second},
		"user timeout": {func(s *tcpSocket) {
			s.options.userTimeoutMS = 20000
			s.Put([]byte("x"), -1)
		}, 20*time.Second + firstRetry},
		"keep-alive": {func(s *tcpSocket) {
			s.options.keepAlive, s.options.keepIdleSeconds, s.options.keepIntervalSeconds = true, 15, 15
			s.setTimer()
		}, 150 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNetwork(t, 1)
			client, _ := n.connect()
			n.degrade(nodes.Quality{Cut: true})
			test.prepare(client)
			n.expectFailure(client, unix.ETIMEDOUT, test.after)
		})
	}
	t.Run("connect", func(t *testing.T) {
		n := newTestNetwork(t, 1)
		n.b.PowerOff()
		n.expectFailure(n.dial(), unix.ETIMEDOUT, 127*time.Second)
	})
}

func TestAClosedWindowEndsAConnectionOnlyWithAUserTimeout(t *testing.T) {
	n := newTestNetwork(t, 1)
	client, server := n.connect()
	client.Put(make([]byte, 200<<10), -1)
	if n.runFor(time.Hour); client.err != 0 || server.received.len() != server.options.receiveBuffer {
		t.Fatalf("error %d, %d bytes received", client.err, server.received.len())
	}
	client.options.userTimeoutMS = 1000
	if n.runFor(maxRTO); client.err != unix.ETIMEDOUT {
		t.Fatalf("error %d with a user timeout", client.err)
	}
}

func TestAFullBacklogDelaysConnections(t *testing.T) {
	n := newTestNetwork(t, 1)
	listener := n.listen(0)
	n.dial()
	n.runFor(10 * time.Millisecond)
	second := n.dial()
	if n.runFor(2 * time.Second); second.state != synSent {
		t.Fatal("a full listener accepted a connection")
	}
	listener.nextAccepted()
	if n.runFor(2 * time.Second); second.state != established || len(listener.accepted) != 1 {
		t.Fatal("the repeated SYN was not accepted")
	}
}

func TestALostSegmentIsRepairedWithoutATimeout(t *testing.T) {
	for lost := range 3 {
		n := newTestNetwork(t, 1)
		client, server := n.connect()
		n.degrade(nodes.Quality{DuplicatePerMille: 1000 * oneIf(lost == 0)})
		for i := range 3 {
			heal := n.degrade(nodes.Quality{Cut: i == lost})
			client.Put([]byte{'a' + byte(i)}, -1)
			heal()
			n.runFor(100 * time.Microsecond)
		}
		if lost == 2 { // a single segment in flight waits for the timeout
			n.runFor(minRTO)
		}
		if n.runFor(10 * time.Millisecond); string(server.received.front(9)) != "abc" {
			t.Errorf("segment %d was lost, and %q has arrived", lost, server.received.front(9))
		}
	}
}

func TestOnlyWritesBeyondOneFrameAreSplit(t *testing.T) {
	for size, want := range map[int]bool{ethernetMSS: false, 3000: true} {
		n := newTestNetwork(t, 1)
		client, server := n.connect()
		split := false
		server.queue.Watch(func(kernel.Events) { split = split || server.received.len()%size != 0 })
		for range 30 {
			client.Put(make([]byte, size), -1)
			n.runFor(time.Second)
		}
		if split != want {
			t.Errorf("writes of %d bytes were split: %v", size, split)
		}
	}
}

func TestARequestAndItsReplyCostTwoEventsAndWakeNoWriter(t *testing.T) {
	const rounds = 1000
	n := newTestNetwork(t, 1)
	client, server := n.connect()
	client.queue.Watch(func(events kernel.Events) {
		if events != kernel.In {
			t.Fatalf("the client was notified of events %#x", events)
		}
	})
	before := n.Events()
	for range rounds {
		for _, ends := range [][2]*tcpSocket{{client, server}, {server, client}} {
			ends[0].Put([]byte("x"), -1)
			n.runFor(time.Millisecond)
			ends[1].Skip(1)
		}
	}
	if events := n.Events() - before; events < 2*rounds || events > 2*rounds+rounds/5 {
		t.Errorf("%d rounds took %d events", rounds, events)
	}
}

func TestASuddenDelayCausesFewRetransmissions(t *testing.T) {
	const writes = 200
	n := newTestNetwork(t, 1)
	client, server := n.connect()
	n.degrade(nodes.Quality{Delay: 300 * time.Millisecond, Jitter: 100 * time.Millisecond})
	for range writes {
		client.Put([]byte("x"), -1)
	}
	if n.runFor(time.Minute); server.received.len() != writes || client.retransmissions > 2*writes {
		t.Errorf("%d bytes arrived after %d retransmissions", server.received.len(), client.retransmissions)
	}
}

func TestBuffersStopGrowingWhenTheHostIsLowOnMemory(t *testing.T) {
	n := newTestNetwork(t, 1)
	client, server := n.connect()
	n.a.charge(memoryMax + 1)
	n.b.charge(memoryMax + 1)
	sent := 0
	for range 10 {
		written, _ := client.send(nil, message{data: make([]byte, 1<<20)})
		sent += written
		n.runFor(time.Second)
	}
	if sent == 0 || sent > 2*sendBufferMin {
		t.Fatalf("the buffers took %d bytes", sent)
	}
	n.b.memory -= memoryMax + 1
	if n.runFor(time.Minute); server.received.len() != sent {
		t.Errorf("%d of %d bytes arrived", server.received.len(), sent)
	}
}

func TestAnAcceptQueueCountsTowardsTheMemoryOfTheHost(t *testing.T) {
	n := newTestNetwork(t, 1)
	listener := n.listen(backlogMax)
	n.b.charge(memoryMax - 2*queuedSocketSize)
	for range 10 {
		n.dial()
	}
	if n.runFor(time.Second); len(listener.accepted) != 3 {
		t.Fatalf("the queue has %d connections, want 3", len(listener.accepted))
	}
	listener.nextAccepted()
	if listener.Close(); n.b.memory != memoryMax-2*queuedSocketSize {
		t.Errorf("the queue has left %d bytes", n.b.memory-memoryMax+2*queuedSocketSize)
	}
}
