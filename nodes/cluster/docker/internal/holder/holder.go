// Package holder implements the sidecar container of a node. The sidecar owns the node's network, shares its disk, and injects
// faults into both. It makes no decisions: the lab sends it requests as JSON lines, over standard input or TCP.
package holder

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"faultlab/nodes/cluster/docker/internal/powerfs"
)

// Port is the port on which a sidecar listens inside its network: TCP for lab's requests, UDP for the probe packets of
// other sidecars.
const Port = 7010

// A Request is one JSON line that lab sends to a sidecar. Fields that are not set have no effect.
type Request struct {
	ID     int             `json:"id"`
	Can    bool            `json:"can,omitempty"`
	Links  *[]Link         `json:"links,omitempty"` // replaces all rules for incoming packets; empty heals
	Out    *[]Out          `json:"out,omitempty"`   // replaces all netem delays of outgoing packets
	Count  []netip.Addr    `json:"count,omitempty"` // starts to count the packets from these addresses; see Answer.Packets
	Tear   *uint64         `json:"tear,omitempty"`  // power loss of a stopped node's disk, with this seed
	Wipe   bool            `json:"wipe,omitempty"`
	Damage *Damage         `json:"damage,omitempty"`
	Save   bool            `json:"save,omitempty"` // keep a copy of the files for a rollback
	Ail    *powerfs.Faults `json:"ail,omitempty"`  // sets the disk faults of a third-party node
	Probe  *Probe          `json:"probe,omitempty"`
	Heard  *Expect         `json:"heard,omitempty"`
	Extra  json.RawMessage `json:"extra,omitempty"` // for Disk.Extra
}

// A Link describes the faults to apply to incoming packets from one address.
type Link struct {
	From         netip.Addr    `json:"from"`
	Cut          bool          `json:"cut,omitempty"`
	LossPerMille int           `json:"loss_per_mille,omitempty"`
	Delay        time.Duration `json:"delay_ns,omitempty"`
	Jitter       time.Duration `json:"jitter_ns,omitempty"`
}

// An Out describes the delay of outgoing packets to one address.
type Out struct {
	To     netip.Addr    `json:"to"`
	Delay  time.Duration `json:"delay_ns,omitempty"`
	Jitter time.Duration `json:"jitter_ns,omitempty"`
}

// A Damage is a request to corrupt a stopped node's files. Its Kind is a nodes.DamageForm.
type Damage struct {
	Kind string `json:"kind"`
	Seed uint64 `json:"seed"`

	ByFile bool `json:"by_file,omitempty"` // use Disk.DamageByFile, if the disk has it
}

// A Probe is a request to test links: the sidecar repeatedly sends a datagram that carries Number to other sidecars,
// for the duration For or until the next Probe.
type Probe struct {
	To     []netip.Addr  `json:"to"`
	Number uint64        `json:"number"`
	For    time.Duration `json:"for_ns"`
}

// An Expect is a request to wait until a [Probe] datagram with the given number has arrived from each of the listed
// sidecars.
type Expect struct {
	From   []netip.Addr  `json:"from"`
	Number uint64        `json:"number"`
	Wait   time.Duration `json:"wait_ns"`
}

// An Answer is one JSON line that a sidecar sends to lab.
type Answer struct {
	ID      int             `json:"id"`
	OK      bool            `json:"ok,omitempty"`
	Error   string          `json:"error,omitempty"`
	Can     *Abilities      `json:"can,omitempty"`
	Missing []netip.Addr    `json:"missing,omitempty"` // the addresses from which no probe arrived
	Extra   json.RawMessage `json:"extra,omitempty"`   // from Disk.Extra

	// Packets has the number of packets from each counted address. It includes dropped packets, but no probes.
	Packets map[netip.Addr]uint64 `json:"packets,omitempty"`
}

// Abilities lists the faults that this kernel and disk support.
type Abilities struct {
	Cut   bool   `json:"cut"`
	Loss  bool   `json:"loss"`
	Delay string `json:"delay"`         // "netem", "nfqueue" or ""
	Why   string `json:"why,omitempty"` // why a link fault is not supported

	Power   bool   `json:"power,omitempty"`    // its disk can lose power and fail under any program
	NoPower string `json:"no_power,omitempty"` // why Power is false, if it was requested

	NoSyncfs bool `json:"no_syncfs,omitempty"` // on that disk, syncfs and sync make nothing durable
}

// A Disk holds the operations on the files of a stopped node. A nil function means that the operation is not supported.
type Disk struct {
	Tear   func(dir string, seed uint64) error
	Wipe   func(dir string) error
	Damage func(dir, kind string, seed uint64) error
	Save   func(dir string) error // saves the current state for a Damage of the kind "rollback"

	DamageByFile func(dir, kind string, seed uint64) error // optional; see nodes.Damage.ByFile

	// Ail sets the disk faults of a running node, which may be any program. If Ail was requested but is not available, NoPower
	// gives the reason.
	Ail     func(how powerfs.Faults)
	NoPower string

	NoSyncfs bool // see Abilities

	// Extra serves additional requests that the importer of this package defines. Its result is sent as JSON.
	Extra func(request json.RawMessage) (any, error)
}

// A kernel applies faults to packets. Its methods are not called concurrently.
type kernel interface {
	can() Abilities
	in([]Link) error
	out([]Out) error
	count([]netip.Addr) (map[netip.Addr]uint64, error)
	close()
}

// Serve serves the lab's requests until ctx is done. dir is the node's data directory.
func Serve(ctx context.Context, listen, dir string, disk Disk) error {
	lab, err := net.Listen("tcp", listen)
	if err != nil {
		return fmt.Errorf("sidecar: %w", err)
	}
	defer lab.Close()
	h, err := newServer(listen, dir, disk)
	if err != nil {
		return err
	}
	defer h.close()
	stop := context.AfterFunc(ctx, func() { lab.Close() })
	defer stop()
	for {
		conn, err := lab.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("sidecar: %w", err)
		}
		go func() {
			defer conn.Close()
			h.serve(ctx, conn, conn)
		}()
	}
}

// ServeStream serves requests from the reader until EOF or until ctx is done, and then heals the network. Each answer
// is one write to out. It listens only for probe packets, on a UDP address that is the same for all sidecars of a
// cluster.
func ServeStream(ctx context.Context, in io.Reader, out io.Writer, probes, dir string, disk Disk) error {
	h, err := newServer(probes, dir, disk)
	if err != nil {
		return err
	}
	defer h.close()
	ctx, ended := context.WithCancel(ctx)
	defer ended()
	go func() {
		defer ended()
		h.serve(ctx, in, out)
	}()
	<-ctx.Done()
	h.work.Lock()
	defer h.work.Unlock()
	if !h.kernel.can().Cut {
		return nil
	}
	return errors.Join(h.kernel.in(nil), h.kernel.out(nil))
}

func newServer(listen, dir string, disk Disk) (*server, error) {
	probes, err := net.ListenPacket("udp4", listen)
	if err != nil {
		return nil, fmt.Errorf("sidecar: %w", err)
	}
	h := &server{dir: dir, disk: disk, kernel: newKernel(), probes: probes, heard: map[seen]bool{}, news: make(chan struct{})}
	go h.listen()
	return h, nil
}

func (h *server) close() {
	h.kernel.close()
	h.probes.Close()
}

type server struct {
	dir    string
	disk   Disk
	work   sync.Mutex // held while a request is being done
	kernel kernel

	probes  net.PacketConn
	probing context.CancelFunc // ends the probe under way; guarded by work

	mu    sync.Mutex
	heard map[seen]bool
	news  chan struct{} // closed, and replaced, when heard grows
}

// A seen identifies one probe packet that has arrived.
type seen struct {
	from   netip.Addr
	number uint64
}

func (h *server) serve(ctx context.Context, requests io.Reader, answers io.Writer) {
	lines := bufio.NewScanner(requests)
	lines.Buffer(nil, 16<<20)
	out := json.NewEncoder(answers)
	for lines.Scan() {
		var r Request
		a := Answer{}
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			a.Error = fmt.Sprintf("invalid request: %v", err)
		} else if a.ID = r.ID; r.Heard != nil { // waits, so it holds no lock
			a.Missing = h.wait(ctx, *r.Heard)
			a.OK = true
		} else if err := h.do(ctx, r, &a); err != nil {
			a.Error = err.Error()
		} else {
			a.OK = true
		}
		if out.Encode(a) != nil {
			return
		}
	}
}

var errDisk = errors.New("this sidecar does not support the disk operation")

// do carries out the parts of a request in order, and stops at the first error.
func (h *server) do(ctx context.Context, r Request, a *Answer) error {
	h.work.Lock()
	defer h.work.Unlock()
	if r.Can {
		can := h.kernel.can()
		can.Power, can.NoPower = h.disk.Ail != nil, h.disk.NoPower
		can.NoSyncfs = h.disk.NoSyncfs
		a.Can = &can
	}
	if r.Links != nil {
		if err := h.kernel.in(*r.Links); err != nil {
			return fmt.Errorf("links: %w", err)
		}
	}
	if r.Out != nil {
		if err := h.kernel.out(*r.Out); err != nil {
			return fmt.Errorf("delay: %w", err)
		}
	}
	if r.Count != nil {
		var err error
		if a.Packets, err = h.kernel.count(r.Count); err != nil {
			return fmt.Errorf("count packets: %w", err)
		}
	}
	damage := h.disk.Damage
	if r.Damage != nil && r.Damage.ByFile && h.disk.DamageByFile != nil {
		damage = h.disk.DamageByFile
	}
	for _, d := range []struct {
		wanted, can bool
		do          func() error
	}{
		{r.Tear != nil, h.disk.Tear != nil, func() error { return h.disk.Tear(h.dir, *r.Tear) }},
		{r.Wipe, h.disk.Wipe != nil, func() error { return h.disk.Wipe(h.dir) }},
		{r.Save, h.disk.Save != nil, func() error { return h.disk.Save(h.dir) }},
		{r.Damage != nil, damage != nil, func() error { return damage(h.dir, r.Damage.Kind, r.Damage.Seed) }},
	} {
		if d.wanted && !d.can {
			return errDisk
		}
		if d.wanted {
			if err := d.do(); err != nil {
				return err
			}
		}
	}
	if r.Ail != nil {
		if h.disk.Ail == nil {
			return errDisk
		}
		h.disk.Ail(*r.Ail)
	}
	if r.Probe != nil {
		h.probe(ctx, *r.Probe)
	}
	if r.Extra == nil {
		return nil
	}
	if h.disk.Extra == nil {
		return errDisk
	}
	result, err := h.disk.Extra(r.Extra)
	if err == nil {
		a.Extra, err = json.Marshal(result)
	}
	return err
}

const probeEvery = 10 * time.Millisecond

// probe starts sending datagrams, and cancels the previous probe.
func (h *server) probe(ctx context.Context, p Probe) {
	if h.probing != nil {
		h.probing()
	}
	ctx, h.probing = context.WithTimeout(ctx, p.For)
	go func() {
		port := h.probes.LocalAddr().(*net.UDPAddr).AddrPort().Port()
		text := binary.BigEndian.AppendUint64(nil, p.Number)
		for every := time.NewTicker(probeEvery); ; {
			for _, to := range p.To {
				h.probes.WriteTo(text, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, port)))
			}
			select {
			case <-ctx.Done():
				every.Stop()
				return
			case <-every.C:
			}
		}
	}()
}

// listen records the probes that arrive.
func (h *server) listen() {
	buf := make([]byte, 64)
	for {
		n, from, err := h.probes.ReadFrom(buf)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		who, ok := from.(*net.UDPAddr)
		if err != nil || n != 8 || !ok {
			continue
		}
		s := seen{who.AddrPort().Addr().Unmap(), binary.BigEndian.Uint64(buf)}
		h.mu.Lock()
		if !h.heard[s] {
			if len(h.heard) > 1000 {
				clear(h.heard) // nearly all are old, and a current probe will be sent again
			}
			h.heard[s] = true
			close(h.news)
			h.news = make(chan struct{})
		}
		h.mu.Unlock()
	}
}

// wait returns the addresses from which no probe arrived in time.
func (h *server) wait(ctx context.Context, e Expect) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, e.Wait)
	defer cancel()
	missing := slices.Clone(e.From)
	for {
		h.mu.Lock()
		missing = slices.DeleteFunc(missing, func(a netip.Addr) bool { return h.heard[seen{a, e.Number}] })
		news := h.news
		h.mu.Unlock()
		if len(missing) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return missing
		case <-news:
		}
	}
}
