package host

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"faultlab/nodes"
)

const (
	rejoinTime = 5 * time.Second
	leaveTime  = 200 * time.Millisecond
)

// gossip tracks which members are up, and reports changes to the inbox. Memberlist reports members as alive or gone. A failed
// connection marks a member as suspect sooner than that.
//
// After a long partition, the two halves of a cluster never look for each other again on their own. Missing members are
// therefore contacted every few seconds.
type gossip struct {
	in   Inbox
	list *memberlist.Memberlist
	poke chan struct{}
	done chan struct{}

	mu    sync.Mutex
	group Group
	down  map[nodes.ID]bool // the connection to it failed
}

// startGossip starts the gossip protocol, which listens on the given port plus 1.
func startGossip(stop context.Context, at *net.TCPAddr, group Group, in Inbox) (*gossip, error) {
	g := &gossip{in: in, poke: make(chan struct{}, 1), done: make(chan struct{}), group: group, down: map[nodes.ID]bool{}}
	c := memberlist.DefaultLANConfig()
	c.Name, c.Label = string(group.Self), group.System
	c.BindAddr, c.BindPort = at.IP.String(), at.Port+1
	c.AdvertisePort = at.Port + 1
	if host, port, err := net.SplitHostPort(nextPort(group.Addresses[group.Self])); err == nil {
		if ips, err := net.DefaultResolver.LookupIP(stop, "ip", host); err == nil {
			c.AdvertiseAddr = ips[0].String()
			c.AdvertisePort, _ = strconv.Atoi(port)
		}
	}
	c.TCPTimeout, c.ProbeTimeout, c.ProbeInterval = dialTime, 200*time.Millisecond, 500*time.Millisecond
	c.DeadNodeReclaimTime = time.Second // a returning member may have a new address
	c.EnableCompression = false         // it allocates 64 KiB for each packet of a few bytes
	c.Events, c.LogOutput = events{g}, io.Discard
	var err error
	if g.list, err = memberlist.Create(c); err != nil {
		return nil, fmt.Errorf("host: gossip on port %d: %w", at.Port+1, err)
	}
	go g.run(stop)
	return g, nil
}

// nextPort returns the gossip address of the node with the given address, or "" if the address is invalid.
func nextPort(address string) string {
	host, port, err := net.SplitHostPort(address)
	n, e := strconv.Atoi(port)
	if err != nil || e != nil {
		return ""
	}
	return net.JoinHostPort(host, strconv.Itoa(n+1))
}

func (g *gossip) move(group Group) {
	g.mu.Lock()
	g.group = group
	g.mu.Unlock()
	g.nudge()
}

// reached notes whether there is a connection to a member.
func (g *gossip) reached(id nodes.ID, ok bool) {
	g.mu.Lock()
	changed := g.down[id] == ok
	g.down[id] = !ok
	g.mu.Unlock()
	if changed {
		g.nudge()
	}
}

func (g *gossip) nudge() {
	select {
	case g.poke <- struct{}{}:
	default:
	}
}

func (g *gossip) run(stop context.Context) {
	defer close(g.done)
	go g.rejoin(stop)
	told := map[nodes.ID]nodes.MemberState{}
	for {
		g.tell(told)
		select {
		case <-stop.Done():
			_ = g.list.Leave(leaveTime)
			_ = g.list.Shutdown()
			return
		case <-g.poke:
		}
	}
}

func (g *gossip) rejoin(stop context.Context) {
	again := time.NewTicker(rejoinTime)
	defer again.Stop()
	for {
		g.join()
		select {
		case <-stop.Done():
			return
		case <-again.C:
		}
	}
}

// join contacts the missing members.
func (g *gossip) join() {
	there := map[nodes.ID]bool{}
	for _, m := range g.list.Members() {
		there[nodes.ID(m.Name)] = true
	}
	g.mu.Lock()
	var missing []string
	for _, id := range g.group.Members {
		if address := nextPort(g.group.Addresses[id]); !there[id] && id != g.group.Self && address != "" {
			missing = append(missing, address)
		}
	}
	g.mu.Unlock()
	_, _ = g.list.Join(missing) // members that do not reply are tried again later
}

// tell reports each member whose state differs from its last reported state in the map told, and updates the map. A
// member that was never seen is not reported as gone.
func (g *gossip) tell(told map[nodes.ID]nodes.MemberState) {
	now := map[nodes.ID]nodes.MemberState{}
	for id := range told {
		now[id] = nodes.Gone
	}
	g.mu.Lock()
	for _, m := range g.list.Members() {
		id := nodes.ID(m.Name)
		if now[id] = nodes.Alive; g.down[id] {
			now[id] = nodes.Suspect
		}
	}
	self := g.group.Self
	g.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(now)) {
		if before, known := told[id]; id != self && (!known || before != now[id]) {
			told[id] = now[id]
			g.in.Member(id, now[id])
		}
	}
}

// events receives memberlist's notifications. Memberlist holds a lock during them, so they only wake the gossip goroutine.
type events struct{ g *gossip }

// NotifyJoin implements memberlist.EventDelegate.
func (e events) NotifyJoin(*memberlist.Node) { e.g.nudge() }

// NotifyLeave implements memberlist.EventDelegate.
func (e events) NotifyLeave(*memberlist.Node) { e.g.nudge() }

// NotifyUpdate implements memberlist.EventDelegate.
func (e events) NotifyUpdate(*memberlist.Node) { e.g.nudge() }
