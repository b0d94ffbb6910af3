package host

import (
	"context"
	"io"
	"math/bits"
	"net"
	"sync"
	"time"

	"faultlab/nodes/internal/rawio"
)

const (
	queueMax      = 4096        // packets for one peer
	queueBytesMax = 16 << 20    // bytes of those packets
	staleTime     = time.Second // a packet that is queued for longer is dropped
	dialTime      = 500 * time.Millisecond
	backOffMin    = 100 * time.Millisecond
	backOffMax    = 500 * time.Millisecond
	unackedTime   = 2 * time.Second // a connection without acknowledgements for this long is closed
	writeSize     = 64 << 10
)

// A peer sends to another member. It has its own one-way connection and a bounded queue. The queue drops the oldest packets
// when it is full, and all packets older than staleTime. A cut link therefore loses the messages sent during the cut, as in
// the simulator, whereas plain TCP would deliver them afterwards. A cut never blocks the node.
type peer struct {
	hello   []byte
	stop    context.Context
	done    chan struct{} // closed when the goroutine has ended
	reached func(bool)    // called with whether there is a connection

	reportLoss func(dropped uint64) // called whenever the number of dropped packets doubles

	mu      sync.Mutex
	address string
	queue   []packet
	bytes   int
	dropped uint64
	last    bool // no more packets will be queued
	poke    chan struct{}
}

type packet struct {
	data []byte
	at   time.Time
}

func newPeer(stop context.Context, h hello, address string, reached func(bool)) *peer {
	p := &peer{hello: h.append(nil), stop: stop, reached: reached, done: make(chan struct{}), address: address, poke: make(chan struct{}, 1)}
	go p.run()
	return p
}

func (p *peer) move(address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.address = address
}

// send queues a packet.
func (p *peer) send(data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queue = append(p.queue, packet{data, time.Now()})
	p.bytes += len(data)
	for len(p.queue) > queueMax || p.bytes > queueBytesMax && len(p.queue) > 1 {
		p.lose()
	}
	p.nudge()
}

// lose drops the oldest packet without sending it.
func (p *peer) lose() {
	p.drop()
	p.dropped++
	if bits.OnesCount64(p.dropped) == 1 && p.reportLoss != nil {
		p.reportLoss(p.dropped)
	}
}

func (p *peer) drop() {
	p.bytes -= len(p.queue[0].data)
	p.queue[0] = packet{}
	p.queue = p.queue[1:]
}

func (p *peer) nudge() {
	select {
	case p.poke <- struct{}{}:
	default:
	}
}

// end makes the peer send its queued packets and then stop.
func (p *peer) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = true
	p.nudge()
}

// take moves as many packets from the queue to dst as fit in one write.
func (p *peer) take(dst []byte) (out []byte, last bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.queue) > 0 && time.Since(p.queue[0].at) > staleTime {
		p.lose()
	}
	for len(p.queue) > 0 && (len(dst) == 0 || len(dst)+len(p.queue[0].data) <= writeSize) {
		dst = append(dst, p.queue[0].data...)
		p.drop()
	}
	if len(p.queue) > 0 {
		p.nudge()
	}
	return dst, p.last && len(p.queue) == 0
}

func (p *peer) run() {
	defer close(p.done)
	var conn net.Conn
	var out io.Writer
	var gone chan struct{} // the other end has closed
	var unregister func() bool
	hangUp := func() {
		if conn != nil {
			unregister()
			conn.Close()
			conn = nil
		}
	}
	defer func() { hangUp() }()
	var buf []byte
	for {
		select {
		case <-p.stop.Done():
			return
		case <-gone:
			hangUp()
			gone = nil
			continue
		case <-p.poke:
		}
		if conn == nil {
			if conn = p.dial(); conn == nil {
				return
			}
			opened := conn
			out = rawio.Writer(conn)
			unregister = context.AfterFunc(p.stop, func() { opened.Close() }) // interrupts a blocked write
			gone = make(chan struct{})
			go watchEnd(conn, gone)
		}
		var last bool
		if buf, last = p.take(buf[:0]); len(buf) > 0 {
			if _, err := out.Write(buf); err != nil {
				hangUp()
				gone = nil
			}
		}
		if last {
			return
		}
		if cap(buf) > 4*writeSize {
			buf = nil
		}
	}
}

// watchEnd closes the given channel when the remote end, which never sends data, closes the connection.
func watchEnd(conn net.Conn, gone chan struct{}) {
	io.Copy(io.Discard, conn)
	close(gone)
}

// dial retries until it connects. It returns nil if the peer is stopped first.
func (p *peer) dial() net.Conn {
	for wait := backOffMin; ; wait = min(2*wait, backOffMax) {
		p.mu.Lock()
		address, last := p.address, p.last
		p.mu.Unlock()
		d := net.Dialer{Timeout: dialTime, KeepAliveConfig: keepAlive}
		conn, err := d.DialContext(p.stop, "tcp", address)
		if err == nil {
			limitUnacked(conn)
			if _, err = conn.Write(p.hello); err == nil { // it fits in the empty send buffer
				p.reached(true)
				return conn
			}
			conn.Close()
		}
		p.reached(false)
		if last {
			return nil
		}
		select {
		case <-p.stop.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

// keepAlive probes an idle connection once per second.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 3}
