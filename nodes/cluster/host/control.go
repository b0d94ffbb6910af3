package host

import (
	cryptorand "crypto/rand"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// handleControl handles a control message from the lab.
func (h *Host) handleControl(a arrival) {
	h.attachLab(a.back)
	body, err := protocol.Decode(a.m.Body)
	if err != nil {
		h.answer(a, wire.Error{Code: wire.NotSupported, Text: err.Error()})
		return
	}
	switch b := body.(type) {
	case Init:
		h.init(a, b)
	case Ctl:
		h.settle() // earlier messages are sent under the earlier faults
		if err := h.harm(b); err != nil {
			h.answer(a, wire.Error{Code: wire.Malformed, Text: err.Error()})
			return
		}
		h.answer(a, CtlOK{})
	default:
		h.answer(a, wire.Error{Code: wire.NotSupported, Text: a.m.Type + " is not for a node"})
	}
}

// beginFor handles an init from a third-party driver of the message protocol, which sends no other control messages.
func (h *Host) beginFor(a arrival) {
	body, err := protocol.Decode(a.m.Body)
	if b, ok := body.(Init); ok {
		h.init(a, b)
		return
	}
	h.answer(a, wire.Error{Code: wire.Malformed, Text: fmt.Sprintf("no init could be read: %v", err)})
}

// attachLab uses the given connection for messages to the lab, and sends the lines that were queued while the lab was
// not connected.
func (h *Host) attachLab(back Line) {
	h.lab = back
	for len(h.untold) > 0 && back.Write(h.untold[0]) {
		h.untold = h.untold[1:]
	}
}

func (h *Host) answer(a arrival, word any) {
	body, err := protocol.Encode(word)
	if err != nil {
		panic(err)
	}
	src := h.group.Self
	if src == "" {
		src = a.m.Dest
	}
	h.write(a.back, wire.Message{Src: src, Dest: a.m.Src, InReplyTo: a.m.ID, Body: body})
}

// init starts the node on this host. A repeated init only updates the addresses.
func (h *Host) init(a arrival, b Init) {
	if h.node != nil {
		if b.NodeID != h.group.Self {
			h.answer(a, wire.Error{Code: wire.Malformed, Text: fmt.Sprintf("this is %s, not %s", h.group.Self, b.NodeID)})
			return
		}
		h.group.Addresses = b.Addresses
		if err := h.t.Join(h.group); err != nil {
			h.answer(a, wire.Error{Code: wire.Malformed, Text: err.Error()})
			return
		}
		h.answer(a, InitOK{})
		return
	}
	if err := checkKnobs(h.cfg.System, topologyOf(b), a.m.Src == Lab); err != nil {
		h.answer(a, wire.Error{Code: wire.Malformed, Text: err.Error()})
		if h.cfg.Init != nil { // no other init will come
			h.err = err
		}
		return
	}
	if err := h.prepare(&b); err != nil {
		h.answer(a, wire.Error{Code: wire.Crash, Text: err.Error()})
		h.err = err
		return
	}
	// Nodes derive identities from these numbers. Neither the seed nor a count on the disk differs after each wipe.
	h.rand = rand.New(nodes.Generator(b.Seed, cryptorand.Text()))
	h.answer(a, InitOK{})
	h.call(func() {
		h.node = h.cfg.System.New(b.Bug)
		h.node.Start(env{h})
	})
}

func (h *Host) prepare(b *Init) (err error) {
	if h.cfg.Complete != nil {
		if err := h.cfg.Complete(b); err != nil {
			return fmt.Errorf("host: %w", err)
		}
	}
	h.topology = h.cfg.System.Operated(topologyOf(*b))
	h.members = map[nodes.ID]bool{}
	for _, m := range h.topology.Members {
		h.members[m.ID] = true
	}
	if !h.members[b.NodeID] {
		return fmt.Errorf("host: %q is not in the list of nodes", b.NodeID)
	}
	if _, known := h.cfg.System.Bug(b.Bug); b.Bug != "" && !known {
		return fmt.Errorf("host: system %s has no bug %q", h.cfg.System.Name, b.Bug)
	}
	if h.boot, err = recordBoot(h.cfg.Dir, b.NodeID, b.Boot); err != nil {
		return err
	}
	if h.boot == nodes.New && b.Boot == "" && h.cfg.System.DetectsLostDisk {
		h.boot = nodes.Empty
	}
	if h.disk, err = openDisk(h.cfg.Dir, h.faults); err != nil {
		return &DiskError{err}
	}
	if b.Boot == nodes.New.String() && h.disk.holdsData() {
		return fmt.Errorf("host: cannot boot %s as a new node: the folder %s has been used before; "+
			`start the node without --new-cluster or "boot":"new"`, b.NodeID, h.cfg.Dir)
	}
	h.disk.limit = h.limit
	h.disk.frugal = h.cfg.Frugal
	_, watched := h.cfg.System.New(b.Bug).(nodes.Watcher)
	self, _ := h.topology.Member(b.NodeID)
	h.group = Group{
		Self: b.NodeID, System: h.cfg.System.Name, Version: versionOf(h.cfg.System.Bodies),
		Members: h.topology.IDs(), Addresses: b.Addresses, Watched: watched, Seed: b.Seed,
		Latency: func(to nodes.ID) int64 {
			m, _ := h.topology.Member(to)
			return int64(h.topology.RoundTrip(self, m)) / 2
		},
	}
	return h.t.Join(h.group)
}

// checkKnobs refuses the knobs that --set would refuse. The lab may also turn a threshold off with the count math.MaxInt32,
// as it does for its measurements.
func checkKnobs(s nodes.System, t nodes.Topology, fromLab bool) error {
	texts := map[string]string{}
	for name, value := range t.Knobs {
		switch i := slices.IndexFunc(s.Knobs, func(k nodes.Knob) bool { return k.Name == name }); {
		case i < 0:
			texts[name] = ""
		case !fromLab || value != math.MaxInt32 || s.Knobs[i].IsDuration:
			texts[name] = s.Knobs[i].Format(value)
		}
	}
	_, err := s.Tuned(t, texts)
	return err
}

// topologyOf returns the topology of an Init. If the sender gave none, it is built from the node ids.
func topologyOf(b Init) nodes.Topology {
	if b.Topology != nil {
		return *b.Topology
	}
	var t nodes.Topology
	for _, id := range b.NodeIDs {
		t.Members = append(t.Members, nodes.Member{ID: id})
	}
	return t
}

// harm changes the faults of this node. If it returns an error, nothing has changed.
func (h *Host) harm(c Ctl) error {
	if c.Skew != nil && (c.Skew.DriftPPM <= -million || c.Skew.DriftPPM > fastest) {
		return fmt.Errorf("host: a clock drift of %d ppm is out of range", c.Skew.DriftPPM)
	}
	states := make([]nodes.MemberState, len(c.Members))
	for i, m := range c.Members {
		state, ok := map[string]nodes.MemberState{"alive": nodes.Alive, "suspect": nodes.Suspect, "gone": nodes.Gone}[m.State]
		if !ok {
			return fmt.Errorf("host: member %s: invalid state %q: use alive, suspect or gone", m.ID, m.State)
		}
		states[i] = state
	}
	if c.Frames != nil {
		if err := h.t.Harm(c.Frames); err != nil {
			return err
		}
	}
	if s := c.Skew; s != nil {
		k := clock{offset: s.Offset, since: s.Since, ppm: s.DriftPPM}
		if k.since == 0 {
			k.since = unixNow()
		}
		k.changed = time.Since(h.began)
		k.base = h.clock.elapsed(k.changed)
		h.timers.drift(k.changed, h.clock, k)
		h.clock = k
	}
	if c.Disk != nil {
		h.faults = *c.Disk
		if h.disk != nil {
			h.disk.faults = *c.Disk
		}
	}
	for i, m := range c.Members {
		h.watch(m.ID, states[i])
	}
	return nil
}
