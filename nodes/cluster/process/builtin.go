package process

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"net/netip"
	"time"

	"faultlab/internal/diskstop"
	"faultlab/internal/unsynced"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/wire"
)

// Own is a cluster of built-in nodes, each a "lab node" process. They understand the control messages of package host and use
// its disk format, so they also support clock faults, disk faults and power loss.
type Own struct{ *Cluster }

// own holds the fault state that only built-in nodes have.
type own struct {
	gone  bool      // it was wiped and has not run for long since, so it boots as a replacement
	skew  host.Skew // the current skew, which also applies after the next boot
	disk  host.DiskFaults
	tears uint64 // the number of power losses so far; each has its own seed
}

// settled is how long a node with a wiped disk must run before it has definitely synced some data. If the node dies
// earlier, its disk is wiped again, so that the result does not depend on whether it had synced.
const settled = 2 * time.Second

// goDown notes that the node is about to die.
func (o *own) goDown(m *member) {
	if m.ready && m.c.Now()-m.booted > settled {
		o.gone = false
	}
}

func (o *own) wiped() { o.gone = true }

// bootWord returns the Boot field of the "init" message. If it is "", the node decides by its data folder.
//
// A node that detects a lost disk is not told of a wipe. It is told that its cluster is new, because a node that happened
// to start late would otherwise join as a learner, and the checks would see a change of members without a fault.
func (m *member) bootWord() string {
	switch detects := m.c.spec.System.DetectsLostDisk; {
	case detects && m.life == 1:
		return nodes.New.String()
	case !detects && m.own.gone:
		return nodes.Replaced.String()
	}
	return ""
}

// StartOwn creates a cluster of the topology's members, each running the system's own node in a copy of this program. The
// program must pass its arguments to cmd.Main; a test binary does so in TestMain. StartOwn returns as Start does.
func StartOwn(spec nodes.Spec) (*Own, error) { return StartPublished(spec, nil) }

// StartPublished is like [StartOwn], and the nodes in addresses also serve HTTP there.
func StartPublished(spec nodes.Spec, addresses map[nodes.ID]netip.AddrPort) (*Own, error) {
	self, err := executable()
	if err != nil {
		return nil, err
	}
	c, err := start(spec, append([]string{self}, nodeArgs(spec.System.Name)...), true, nil, addresses)
	if err != nil {
		return nil, err
	}
	if c.notLab {
		return nil, errors.Join(errNotLab, c.Close())
	}
	o := &Own{c}
	for i, m := range c.members {
		c.After(saveEvery*time.Duration(i+1)/time.Duration(len(c.members)), m.save)
	}
	return o, nil
}

// parseControl parses a built-in node's control message to the lab.
func (k *child) parseControl(msg wire.Message) (func(), error) {
	c, m := k.c, k.m
	word, err := host.Protocol().Decode(msg.Body)
	if err != nil {
		return nil, odd(err.Error(), "a control message of package host")
	}
	switch w := word.(type) {
	case host.InitOK:
		return func() {
			if m.child == k && !m.ready {
				m.inited()
			}
		}, nil
	case host.CtlOK:
		k.applied.Store(msg.InReplyTo)
		return nil, nil
	case wire.Error:
		return nil, odd("rejected a control message from lab: "+w.Text, "an acknowledgement")
	case host.Event:
		event, err := c.codec.Decode(w.Event)
		if err != nil {
			return nil, odd(err.Error(), "an event of system "+c.spec.System.Name)
		}
		return func() { c.Tell(w.At, func(at time.Duration) { c.spec.Observer.Event(at, m.id, event) }) }, nil
	case host.Reached:
		return func() { c.spec.Observer.Reached(m.id, w.Probe) }, nil
	case host.Log:
		return func() { c.Tell(w.At, func(at time.Duration) { c.spec.Observer.Log(at, m.id, w.Line) }) }, nil
	}
	return nil, odd(fmt.Sprintf("sent %q to lab", msg.Type), "an event, a probe or a log line")
}

// tell sends a node a control message that sets its faults, and waits for the confirmation. A node that is down
// receives its faults when it boots, and a paused node when it resumes.
func (m *member) tell(ctl host.Ctl) {
	k := m.child
	if k == nil {
		return
	}
	k.n++
	n := k.n
	k.say(labName, n, ctl)
	if !m.paused {
		m.c.confirm(func() bool { return k.applied.Load() >= n || isClosed(k.dead) })
	}
}

// stopped is the exit status of a node whose disk failed.
const stopped = 3

// stoppedByItsDisk reports whether a node exited because of an injected disk fault. If so, its unsynced data is torn.
func (m *member) stoppedByItsDisk(k *child) bool {
	if k.code != stopped || !m.own.disk.FailSync && !m.own.disk.Full && !m.own.disk.IOError {
		return false
	}
	m.goDown("stopped by its disk", nil)
	m.c.spec.Observer.Log(m.c.Now(), m.id, diskstop.BuiltIn)
	m.own.tears++
	seed, busy := tearSeed(m.c.spec.Seed, m.id, m.own.tears), make(chan struct{})
	m.busy = busy
	go func() {
		defer close(busy)
		if err := host.Tear(m.dir, seed); err != nil {
			m.c.Arrive(func() {
				m.c.spec.Observer.Log(m.c.Now(), m.id,
					fmt.Sprintf("cannot drop the node's unsynced writes: %v", err))
			})
		}
	}()
	return true
}

// tearSeed returns the seed for the data loss in a node's nth power loss.
func tearSeed(seed uint64, id nodes.ID, n uint64) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%d power loss %d of %s", seed, n, id)
	return h.Sum64()
}

// PowerLoss cuts the power of the nodes at the same instant, whether or not they are running. Their disks lose unsynced data,
// and output that the lab has not handled yet is discarded. If one of the nodes does not exist, PowerLoss returns an error
// and has no effect.
func (o *Own) PowerLoss(ctx context.Context, ids []nodes.ID) error {
	all, err := o.lookUp("power loss of", ids)
	if err != nil {
		return err
	}
	type victim struct {
		m    *member
		last *child
		busy chan struct{}
		seed uint64
	}
	var victims []victim
	for _, m := range all {
		if m.last != nil {
			m.last.mute = true
		}
		m.goDown(powerLoss, nil)
		m.own.tears++
		seed := tearSeed(o.spec.Seed, m.id, m.own.tears)
		if unsynced.DropsAll(ctx) {
			seed = unsynced.DropAllSeed
		}
		victims = append(victims, victim{m, m.last, m.busy, seed})
	}
	return o.Slowly(callTimeout, func(ctx context.Context) error {
		var errs []error
		for _, v := range victims {
			err := await(ctx, v.last, v.busy)
			if err == nil {
				err = host.Tear(v.m.dir, v.seed)
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("process: power loss of %s: %w", v.m.id, err))
			}
		}
		return errors.Join(errs...)
	})
}

// Skew sets a node's clock offset ahead of true time, and makes it run fast by driftPPM parts per million from now on. The
// skew survives crashes.
func (o *Own) Skew(_ context.Context, id nodes.ID, offset time.Duration, driftPPM int) error {
	m, err := o.member("skew", id)
	if err != nil {
		return err
	}
	m.own.skew = host.Skew{Offset: int64(offset), DriftPPM: int64(driftPPM), Since: time.Now().UnixNano()}
	m.traceSkew(offset, driftPPM)
	skew := m.own.skew
	m.tell(host.Ctl{Skew: &skew})
	return nil
}

// Damage injects a fault into a node's disk. Faults that corrupt stored data require the node to be down. The node
// itself applies all other disk faults, until heal is called.
func (o *Own) Damage(_ context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error) {
	m, err := o.member("damage the disk of", id)
	if err != nil {
		return nil, err
	}
	if d.Form.Stored() {
		if m.up {
			return nil, fmt.Errorf("process: damage the disk of %s: the node is running; kill it first", id)
		}
		last, busy := m.last, m.busy
		err := o.Slowly(callTimeout, func(ctx context.Context) error {
			if err := await(ctx, last, busy); err != nil {
				return err
			}
			return host.Spoil(m.dir, string(d.Form), d.Seed)
		})
		return func(context.Context) error { return nil }, err
	}
	set := func(on bool) error {
		switch d.Form {
		case nodes.Full:
			m.own.disk.Full = on
		case nodes.FailedFsync:
			m.own.disk.FailSync = on
		case nodes.SlowFsync:
			if on {
				m.own.disk.Slow += int64(d.Delay)
			} else {
				m.own.disk.Slow -= int64(d.Delay)
			}
		default:
			return fmt.Errorf("process: damage the disk of %s: unknown disk fault %q", id, d.Form)
		}
		disk := m.own.disk
		m.tell(host.Ctl{Disk: &disk})
		return nil
	}
	healed := false
	return func(context.Context) error {
		if healed {
			return nil
		}
		healed = true
		return set(false)
	}, set(true)
}

// saveEvery is how often a node's files are copied for a later rollback.
const saveEvery = 5 * time.Second

// save copies a node's files, and schedules the next copy.
func (m *member) save() {
	c := m.c
	c.After(saveEvery, m.save)
	if !m.ready || m.paused {
		return
	}
	if m.busy != nil && !isClosed(m.busy) {
		return
	}
	busy := make(chan struct{})
	m.busy = busy
	go func() {
		defer close(busy)
		host.Save(m.dir) // a rollback reports a missing copy
	}()
}
