package settlement

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// close closes a window in this shard and opens the next. Payments that are prepared but not yet posted roll over.
func (m *machine) close(env nodes.Env, c *command) {
	if c.Window == m.window {
		m.write(env, Entry{Kind: KindClosed, Region: m.Region, Size: m.window, Nets: m.nets})
		m.recordClosed(m.window, m.nets)
		m.nets = nil
		m.window++
		m.opened = m.now
		env.Reached("settlement: a shard closed a window")
		if len(m.parts) > 0 {
			env.Reached("settlement: payments rolled over to the next window")
		}
	}
	if c.Window < m.window {
		m.lead.shardClosed(env, c.Window)
	}
}

// recordClosed stores the totals of a closed window.
func (m *machine) recordClosed(window uint64, nets []Net) {
	m.closed[window] = nets
	for _, n := range nets {
		m.closedNet[n.Currency] += n.In - n.Out
	}
}

// settle settles a region's window in the region's first shard, by moving its net totals from @settle to @net. A window is
// settled only once.
func (m *machine) settle(env nodes.Env, c *command) {
	if _, done := m.settled[c.Window]; done && (m.bug != batchRerun || m.orders[c.Item]) {
		m.lead.windowSettled(env, c.Window)
		return
	}
	if c.Window >= m.window && m.bug == "" {
		panic(fmt.Sprintf("window %d of %s is settled while %s still posts into window %d", c.Window, c.Region, m.Name, m.window))
	}
	e := Entry{Kind: KindSettled, Region: c.Region, Size: c.Window, Nets: c.Nets}
	for _, n := range c.Nets {
		if net := n.In - n.Out; net != 0 {
			e.Legs = append(e.Legs, Leg{m.Name + "/@settle/" + n.Currency, -net}, Leg{m.Name + "/@net/" + n.Currency, net})
		}
	}
	if c.Strict && len(m.closed)-len(m.settled) > 1 && slices.ContainsFunc(e.Legs, m.wraps) {
		return // another closed window must be settled first; the scheduler repeats this command
	}
	m.settled[c.Window] = settled{c.Nets, m.write(env, e)}
	if m.bug == batchRerun {
		m.orders[c.Item] = true
	}
	m.lead.windowSettled(env, c.Window)
}

// findNet returns the position of a currency in a list of totals, or the position at which it belongs.
func findNet(nets []Net, currency string) (at int, found bool) {
	return slices.BinarySearchFunc(nets, currency, func(n Net, c string) int { return strings.Compare(n.Currency, c) })
}

// add returns the sum of two lists of totals, by currency.
func add(a, b []Net) []Net {
	sum := slices.Clone(a)
	for _, n := range b {
		i, found := findNet(sum, n.Currency)
		if !found {
			sum = slices.Insert(sum, i, n)
			continue
		}
		sum[i].Count += n.Count
		sum[i].Out += n.Out
		sum[i].In += n.In
	}
	checkNets(sum)
	return sum
}

// A closer is a window that a region's scheduler is closing. It exists only at the leader of the region's first shard. A new
// leader starts over and asks the shards again.
type closer struct {
	window  uint64
	nets    map[string][]Net // by shard that has closed
	ticks   int
	settled bool // the settle command has been proposed
}

// closeWindow starts to close a window if necessary, and makes the request wait until it is settled.
func (l *leader) closeWindow(env nodes.Env, a replicated.Asker, c CloseWindow) {
	if c.Window == 0 {
		c.Window = l.window
	}
	switch s, done := l.settled[c.Window]; {
	case done: // a settlement is final, so even a deposed leader is right
		l.group.Answer(env, a, WindowClosed{l.Region, c.Window, s.Nets, s.Order})
	case c.Window > l.window:
		l.group.Confirm(env, a, func(env nodes.Env) any {
			if c.Window > l.window {
				return NotYet{Why: "the window is not open yet"}
			}
			l.closeWindow(env, a, c)
			return nil
		})
	default:
		l.group.Wait(windowName(l.Region, c.Window), a, c)
		l.beginClose(env, c.Window)
		if l.bug == windowCloseAsync {
			l.group.Answer(env, a, WindowClosed{Region: l.Region, Window: c.Window})
		}
	}
}

func (l *leader) beginClose(env nodes.Env, window uint64) {
	if slices.ContainsFunc(l.closers, func(c *closer) bool { return c.window == window }) {
		return
	}
	c := &closer{window: window, nets: map[string][]Net{}}
	l.closers = append(l.closers, c)
	l.askShards(env, c)
}

// askShards requests the close from each shard of the region that has not confirmed it.
func (l *leader) askShards(env nodes.Env, c *closer) {
	c.ticks = 0
	for _, s := range l.layout.Of(l.Region) {
		switch _, has := c.nets[s.Name]; {
		case has:
		case s.Name != l.Name:
			l.cross(env, s.Name, windowName(l.Region, c.window), "close", CloseShard{Shard: s.Name, From: l.Name, Region: l.Region, Window: c.window})
		default:
			l.askClose(env, c.window)
		}
	}
}

// maxCloses is the number of windows that one request of the scheduler may close.
const maxCloses = 64

// closeThrough proposes to close a window, after the earlier windows whose requests are lost or late. A shard closes its
// windows in order, so a backlog would otherwise wait for a retry at each request that arrives out of order.
func (l *leader) closeThrough(env nodes.Env, window uint64) {
	next := max(l.window, l.lastClose+1)
	if window < next { // a retry
		l.askClose(env, window)
		return
	}
	l.lastClose = min(window, next+maxCloses-1)
	for w := next; w <= l.lastClose; w++ {
		l.askClose(env, w)
	}
}

// askClose proposes the scheduler's request to close a window.
func (l *leader) askClose(env nodes.Env, window uint64) {
	l.propose(env, &command{Do: closing, Region: l.Region, Window: window})
}

// shardClosed notifies the scheduler that this shard no longer posts into a window.
func (l *leader) shardClosed(env nodes.Env, window uint64) {
	if l == nil {
		return
	}
	first := l.layout.Of(l.Region)[0].Name
	s := ShardClosed{Shard: first, Part: l.Name, Region: l.Region, Window: window, Nets: l.closed[window]}
	if first == l.Name {
		l.partClosed(env, s)
		return
	}
	l.cross(env, first, windowName(l.Region, window), "closed", s)
}

// windowName returns the name of a window, which events use in place of a payment id.
func windowName(region string, window uint64) string {
	return fmt.Sprint("window ", window, " of ", region)
}

// partClosed records that a shard has closed a window. After the last shard, it proposes the settlement.
func (l *leader) partClosed(env nodes.Env, s ShardClosed) {
	for _, c := range l.closers {
		if c.window != s.Window {
			continue
		}
		c.nets[s.Part] = s.Nets
		if shards := l.layout.Of(l.Region); len(c.nets) == len(shards) && !c.settled {
			c.settled = true
			l.settleNow(env, c)
		}
	}
}

func (l *leader) settleNow(env nodes.Env, c *closer) {
	var sum []Net
	for _, s := range l.layout.Of(l.Region) {
		sum = add(sum, c.nets[s.Name])
	}
	order := &command{Do: settle, Region: l.Region, Window: c.window, Nets: sum}
	if l.bug == batchRerun {
		order.Item = string(env.ID()) + env.Now().String()
	}
	l.propose(env, order)
}

// windowSettled replies to the requests that wait for a window.
func (l *leader) windowSettled(env nodes.Env, window uint64) {
	if l == nil {
		return
	}
	l.closers = slices.DeleteFunc(l.closers, func(c *closer) bool { return c.window == window })
	s := l.settled[window]
	l.group.Reply(env, windowName(l.Region, window), func(*replicated.Waiter) any {
		return WindowClosed{l.Region, window, s.Nets, s.Order}
	})
}

// windowsTick repeats the unanswered requests of the windows that are being closed.
func (l *leader) windowsTick(env nodes.Env) {
	for _, c := range l.closers {
		if c.ticks++; c.ticks >= ticks(l.tuning.Resend) {
			env.Reached("settlement: a scheduler asked a shard again")
			l.askShards(env, c)
			if c.settled {
				l.settleNow(env, c)
			}
		}
	}
}

// resumeWindows resumes closing the windows that a former scheduler left unsettled.
func (l *leader) resumeWindows(env nodes.Env) {
	if l.layout.Of(l.Region)[0].Name != l.Name {
		return
	}
	for w := uint64(1); w < l.window; w++ {
		if _, done := l.settled[w]; !done || l.bug == batchRerun {
			env.Reached("settlement: a scheduler took over a window")
			l.beginClose(env, w)
		}
	}
}

// windowDue starts to close the open window if it has been open for long enough.
func (l *leader) windowDue(env nodes.Env) {
	if l != nil && l.now-l.opened > int64(l.tuning.WindowLength) && l.layout.Of(l.Region)[0].Name == l.Name {
		l.beginClose(env, l.window)
	}
}
