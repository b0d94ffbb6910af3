package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"faultlab/internal/diskstop"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/cluster/internal/starve"
	"faultlab/nodes/internal/postmortem"
)

const (
	greetTimeout = 30 * time.Second      // for a node of an image to answer init
	serverWithin = 90 * time.Second      // the same for a server image, whose server must be ready first
	greetAgain   = 20 * time.Millisecond // between connection attempts
	lastLines    = 3                     // output lines reported for a third-party node that exited
	stopped      = 3                     // the exit status of a built-in node that stopped because of a disk failure
)

// A member is the lab's state for one node. The event loop owns it, except for the work of its connections' goroutines.
type member struct {
	c       *Cluster
	id      nodes.ID
	service *service

	up     bool // it is supposed to be running
	paused bool
	line   *line      // to the node; nil when it is down
	dying  *line      // takes the place of line for requests while a fault takes the node down
	boot   nodes.Boot // of the next boot
	booted time.Duration

	skew   host.Skew // the current clock fault, which outlasts a boot
	frames []host.Harm
	unsure bool     // the node may not have received its frame faults
	kept   []stored // its disk, as it was when the cluster was closed
}

// A fault is an error for which the third-party node is to blame. It is unrelated to injected faults.
type fault struct {
	what    string
	cause   string // see nodes.Broken
	starved bool   // the machine was too busy to run the node
}

func (f *fault) Error() string { return f.what }

// wanted returns all faults that a built-in node itself must apply.
func (m *member) wanted() host.Ctl {
	return host.Ctl{Skew: ptr(m.skew), Frames: nonNil(m.frames), Disk: ptr(m.service.disk)}
}

// connect sends init to the node until it answers. A built-in node applies the faults in ctl before it boots. The error
// is a *fault if a third-party node is to blame.
func (m *member) connect(ctx context.Context, boot nodes.Boot, ctl host.Ctl) (*line, error) {
	c, topology, hosts := m.c, m.c.spec.Topology, m.c.containers.Hosts()
	init := host.Init{
		NodeID: m.id, NodeIDs: topology.IDs(), Topology: &topology, Addresses: map[nodes.ID]string{},
		Seed: c.spec.Seed, Boot: boot.String(),
	}
	for _, id := range init.NodeIDs {
		init.Addresses[id] = netip.AddrPortFrom(hosts[string(id)], nodePort).String()
	}
	if c.theirs != nil && c.theirs.server {
		return m.greetWithin(ctx, serverWithin, init)
	} else if c.theirs != nil {
		return m.greetWithin(ctx, greetTimeout, init)
	}
	init.Bug = c.spec.Bug
	if c.spec.System.DetectsLostDisk && boot != nodes.New { // as in the simulator, only the start of the cluster is announced
		init.Boot = ""
	}
	l, err := m.greetWithin(ctx, bootTimeout+time.Duration(len(c.members))*bootEach, ctl, init)
	if err != nil {
		return nil, fmt.Errorf("node %s %v", m.id, err) // not wrapped: lab is to blame for a built-in node
	}
	return l, nil
}

// greetWithin repeats [member.greet] until the node answers or exits, or the timeout has passed.
func (m *member) greetWithin(ctx context.Context, timeout time.Duration, opening ...any) (*line, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	containers := m.c.containers
	p := containers.processOf(m.service)
	meter := starve.Watch(containers.engine.localPid(ctx, containers.containerOf(m.service)))
	defer meter.Stop()
	for ; ; sleep(ctx, greetAgain) {
		l, err := m.greet(ctx, opening)
		switch {
		case err == nil || errors.As(err, new(*fault)):
			return l, err
		case !p.running(): // the proxy of a published port accepts connections even for a dead node
			text, cause := m.lastWords(p)
			if m.c.theirs != nil && strings.Contains(text, "exec format error") {
				return nil, &BadImage{m.c.theirs.ref, "contains a program for another architecture (exec format error)"}
			}
			return nil, &fault{what: "did not answer init: it " + text, cause: cause}
		case ctx.Err() == nil:
			continue
		case !errors.Is(err, errSilent):
			err = fmt.Errorf("it never listened on LAB_LISTEN (0.0.0.0:%d)", nodePort)
		}
		if had := meter.Had(); had < timeout*4/5 {
			return nil, &fault{what: starve.Reason(timeout, had), starved: true}
		}
		return nil, &fault{what: fmt.Sprintf("did not answer init within %s: %v; expected %s", timeout, err, m.initOK(opening))}
	}
}

// lastWords describes how a process of the node exited, with its last lines of output. For cause, see nodes.Broken.
func (m *member) lastWords(p *process) (text, cause string) {
	m.c.containers.mu.Lock()
	defer m.c.containers.mu.Unlock()
	var said []string
	for _, line := range m.service.output {
		if !line.at.Before(p.began) {
			said = append(said, line.text)
		}
	}
	text = "exited unexpectedly with " + p.exit.status()
	output := strings.Join(said, "\n")
	if len(said) == 0 {
		return text + ", and wrote nothing", postmortem.Cause("")
	}
	if m.c.theirs == nil {
		crash, last := host.LastWords(strings.TrimSpace(output))
		return cmp.Or(crash, text+": "+last), postmortem.Cause(crash + "\n" + output)
	}
	said = said[max(0, len(said)-lastLines):]
	for i, line := range said {
		said[i] = string(short([]byte(line)))
	}
	return text + "; its last output: " + strings.Join(said, " / "), postmortem.Cause(output)
}

// markDown marks a node that is about to die as down. Messages that it has already sent are still handled.
func (m *member) markDown() {
	if m.up && m.c.Now()-m.booted > settled {
		m.boot = nodes.Restart
	}
	m.up, m.paused, m.line = false, false, nil
}

// settled is how long a node must run after a wipe before it is assumed to have synced a write. If the node dies
// sooner, its disk is wiped again, so it does not matter whether it had synced.
const settled = 2 * time.Second

// broke records the node as broken, and kills it.
func (m *member) broke(f fault) {
	containers := m.c.containers
	m.c.broken = append(m.c.broken, &nodes.Broken{Node: m.id, At: m.c.Now(), What: f.what, Cause: f.cause, Starved: f.starved})
	if m.line != nil {
		m.line.close()
	}
	m.markDown()
	go containers.unlessRestarted(m.service, containers.processOf(m.service), containers.kill) // a boot repeats the kill
}

// lost handles the end of a connection. If the node should be running, lost finds out whether it has died. A built-in
// node that lives gets a new connection. A third-party node must keep its connection open.
func (m *member) lost(l *line) {
	if m.line != l {
		return // it was killed
	}
	m.line = nil
	if m.c.closed || m.paused { // Resume calls lost again
		return
	}
	c, s, ctl := m.c, m.service, m.wanted()
	p := c.containers.processOf(s)
	// An active or recently healed disk fault may explain the exit.
	excused := s.disk != (host.DiskFaults{Slow: s.disk.Slow}) || s.mended > 0 && c.Now()-s.mended < callTimeout
	go func() {
		var again *line
		err := errors.New("closed the connection to lab, which must stay open while the node runs")
		if !c.containers.endsSoon(s, p) && c.theirs == nil {
			again, err = m.connect(c.containers.lifetime, nodes.Restart, ctl)
		}
		exited := !p.running()
		var text, cause string
		if exited {
			text, cause = m.lastWords(p)
			err = errors.New(text)
		}
		note := fmt.Sprint(diskstop.ThirdParty, err)
		if c.theirs == nil {
			note = diskstop.BuiltIn
			if excused = excused && exited && p.exit.Status == stopped; excused {
				tear := func(ctx context.Context, s *service) error { return c.containers.tear(ctx, s, false) }
				if err := c.containers.unlessRestarted(s, p, tear); err != nil {
					note += fmt.Sprint("; cannot drop its unsynced writes: ", err)
				}
			}
		}
		c.Post(c.Elapsed(), func() { // also if the inbox is full, because a boot waits for this
			switch {
			case !m.up || m.line != nil || c.containers.processOf(s) != p: // it was killed meanwhile
				if again != nil {
					again.close()
				}
			case err == nil:
				m.use(again)
			case excused:
				m.markDown()
				c.spec.Observer.Log(c.Now(), m.id, note)
			default:
				m.broke(fault{what: err.Error(), cause: cause})
			}
		})
	}()
}

// use makes l the connection to the node.
func (m *member) use(l *line) {
	m.line = l
	if isClosed(l.dead) { // lost has ignored that, because m.line was not set yet
		m.lost(l)
	}
}

// saveEvery is how often the files of a node are copied for a later rollback.
const saveEvery = 5 * time.Second

// save copies a node's files, and schedules the next copy.
func (m *member) save() {
	m.c.After(saveEvery, m.save)
	if m.up && !m.paused { // if the request fails, a rollback reports the missing copy
		go m.service.sidecar.Do(m.c.containers.lifetime, holder.Request{Save: true})
	}
}
