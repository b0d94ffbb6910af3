package holder

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// netem delays outgoing packets. Each destination address has an HTB class without a rate limit, which contains a netem.
// Packets to other addresses are not affected. Deleting a netem drops its packets, so a heal removes only the filter
// that leads to the class.

const unlimited = 1 << 34 // bytes per second; more than any link carries here

// out replaces all delays of outgoing packets.
func (f *filter) out(outs []Out) error {
	if f.able.Delay != "netem" {
		if len(outs) == 0 {
			return nil
		}
		return errors.New(f.able.Why)
	}
	links, err := netlink.LinkList()
	if err != nil {
		return err
	}
	links = slices.DeleteFunc(links, func(l netlink.Link) bool { return l.Type() != "veth" })
	if len(links) == 0 && len(outs) > 0 {
		return errors.New("the container has no external network interface")
	}
	for _, link := range links { // one for each network that the node is in
		index := link.Attrs().Index
		if f.shapers[index] == nil {
			f.shapers[index] = &shaper{link: index, queue: netem}
		}
		if err := f.shapers[index].set(outs); err != nil {
			return err
		}
	}
	return nil
}

// tryNetem returns an error unless the kernel supports everything that a shaper uses.
func tryNetem() error {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	s := &shaper{link: lo.Attrs().Index, queue: netem}
	err = s.set([]Out{{To: netip.MustParseAddr("192.0.2.1"), Delay: time.Millisecond}})
	return errors.Join(err, s.remove())
}

// netem returns the queue that applies a delay.
func netem(attrs netlink.QdiscAttrs, o Out) netlink.Qdisc {
	// netem's range is latency-jitter to latency+jitter, but that of a Link is delay to delay+jitter.
	return netlink.NewNetem(attrs, netlink.NetemQdiscAttrs{
		Latency: uint32((o.Delay + o.Jitter/2) / time.Microsecond), Jitter: uint32(o.Jitter / 2 / time.Microsecond),
		Limit:  packetsMax,
		Rate64: unlimited, // a rate prevents reordering, which TCP would treat as loss
	})
}

// A shaper delays the outgoing packets of one network interface.
type shaper struct {
	link  int // the index of the interface
	queue func(netlink.QdiscAttrs, Out) netlink.Qdisc

	classes  []netip.Addr        // the destination of each class, from minor number 1 on
	filtered map[netip.Addr]bool // the destinations whose packets enter their class; nil while there is no root
}

func (s *shaper) root() netlink.Qdisc {
	attrs := netlink.QdiscAttrs{LinkIndex: s.link, Handle: netlink.MakeHandle(1, 0), Parent: netlink.HANDLE_ROOT}
	return netlink.NewHtb(attrs)
}

// remove deletes all queues, with their packets.
func (s *shaper) remove() error {
	s.classes, s.filtered = nil, nil
	if err := netlink.QdiscDel(s.root()); err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("remove htb: %w", err)
	}
	return nil
}

// set replaces all delays. Packets that are already queued leave at their time.
func (s *shaper) set(outs []Out) error {
	if s.filtered == nil {
		if err := s.remove(); err != nil || len(outs) == 0 { // an earlier sidecar may have left its queues
			return err
		}
		if err := netlink.QdiscAdd(s.root()); err != nil {
			return fmt.Errorf("add htb: %w", err)
		}
		s.filtered = map[netip.Addr]bool{}
	}
	for _, o := range outs {
		if err := s.delay(o); err != nil {
			return err
		}
	}
	for to := range s.filtered {
		if slices.ContainsFunc(outs, func(o Out) bool { return o.To == to }) {
			continue
		}
		if err := netlink.FilterDel(s.filter(to)); err != nil {
			return fmt.Errorf("remove a filter: %w", err)
		}
		delete(s.filtered, to)
	}
	return nil
}

// delay sets the delay of one destination. An existing queue is changed in place.
func (s *shaper) delay(o Out) error {
	if !slices.Contains(s.classes, o.To) {
		handle := netlink.MakeHandle(1, uint16(len(s.classes)+1))
		class := netlink.NewHtbClass(
			netlink.ClassAttrs{LinkIndex: s.link, Parent: netlink.MakeHandle(1, 0), Handle: handle},
			netlink.HtbClassAttrs{Rate: unlimited, Ceil: unlimited},
		)
		if err := netlink.ClassAdd(class); err != nil {
			return fmt.Errorf("add a class: %w", err)
		}
		s.classes = append(s.classes, o.To)
	}
	minor := s.minor(o.To)
	attrs := netlink.QdiscAttrs{
		LinkIndex: s.link, Parent: netlink.MakeHandle(1, minor), Handle: netlink.MakeHandle(10+minor, 0),
	}
	if err := netlink.QdiscReplace(s.queue(attrs, o)); err != nil {
		return fmt.Errorf("add netem: %w", err)
	}
	if s.filtered[o.To] {
		return nil
	}
	if err := netlink.FilterAdd(s.filter(o.To)); err != nil {
		return fmt.Errorf("add a filter: %w", err)
	}
	s.filtered[o.To] = true
	return nil
}

// minor returns the minor number of a destination's class.
func (s *shaper) minor(to netip.Addr) uint16 { return uint16(slices.Index(s.classes, to) + 1) }

// filter returns the filter that leads to a destination's class. Its priority identifies it.
func (s *shaper) filter(to netip.Addr) netlink.Filter {
	four := to.As4()
	return &netlink.U32{
		FilterAttrs: netlink.FilterAttrs{
			LinkIndex: s.link, Parent: netlink.MakeHandle(1, 0), Priority: s.minor(to), Protocol: unix.ETH_P_IP,
		},
		ClassId: netlink.MakeHandle(1, s.minor(to)),
		Sel: &netlink.TcU32Sel{
			Nkeys: 1, Flags: netlink.TC_U32_TERMINAL,
			Keys: []netlink.TcU32Key{{Mask: 0xffffffff, Val: binary.BigEndian.Uint32(four[:]), Off: 16}},
		},
	}
}
