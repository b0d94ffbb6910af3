package controlplane

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// check panics if a machine's replicas or volumes contradict its plans.
func (m *machine) check(me nodes.ID) {
	if m.bug != "" {
		return
	}
	m.checkDisk(me)
	if m.lost {
		return
	}
	for _, name := range sorted(m.plans) {
		r, planned := m.replicas[name], slices.Contains(m.plans[name].Replicas, me)
		leaving := r != nil && r.ready && r.leaves
		if planned != (r != nil) && !leaving {
			panic(fmt.Sprintf("the replicas of %s on %s contradict its plan", name, me))
		}
		for _, v := range m.plans[name].Volumes {
			m.checkVolume(me, v)
		}
	}
}

// wrote applies a journal record to m.written, which tracks the contents of the disk. It panics if the machine's
// in-memory state differs from the updated m.written.
func (m *machine) wrote(r record, me nodes.ID) {
	if m.bug == "" {
		m.written.redo(r)
		m.checkDisk(me)
	}
}

// checkDisk panics if the plans or volumes in the machine's memory differ from those on its disk.
func (m *machine) checkDisk(me nodes.ID) {
	same := m.lost == m.written.lost && len(m.plans) == len(m.written.plans) && len(m.held) == len(m.written.held)
	for name, p := range m.plans {
		o := m.written.plans[name]
		same = same && o != nil && o.Generation == p.Generation
	}
	for name, h := range m.held {
		o := m.written.held[name]
		same = same && o != nil && o.Epoch == h.Epoch
		same = same && o.Base == h.Base && len(o.Items) == len(h.Items)
	}
	if !same {
		panic(fmt.Sprintf("the memory of %s differs from its disk", me))
	}
}

// checkVolume panics if the machine's state for volume v contradicts the plan. It checks both the machine's copy of the
// volume and any pending fetch of a copy.
func (m *machine) checkVolume(me nodes.ID, v Volume) {
	h, f, mine := m.held[v.Name], m.fetching[v.Name], slices.Contains(v.Pair, me)
	current := h != nil && h.Epoch == v.Epoch
	awaited := v.From != "" && v.From != me && mine && !current
	switch {
	case v.From == "" && mine && !current:
		panic(fmt.Sprintf("%s lacks epoch %d of volume %s", me, v.Epoch, v.Name))
	case v.From == "" && !mine && h != nil:
		panic(fmt.Sprintf("%s still holds volume %s", me, v.Name))
	case awaited != (f != nil) || awaited && f.Epoch != v.Epoch:
		panic(fmt.Sprintf("the fetches of %s contradict epoch %d of volume %s", me, v.Epoch, v.Name))
	case h == nil:
	case len(h.at) != len(h.Items):
		panic(fmt.Sprintf("%s holds a value of volume %s twice", me, v.Name))
	case h.known > len(h.Items) || h.Epoch > v.Epoch:
		panic(fmt.Sprintf("%s is ahead of its plan or its values in volume %s", me, v.Name))
	}
}

// checkMirror panics if a Mirror does not come from the first machine of the volume's pair, or if its items would leave
// a gap in this copy.
func (h *held) checkMirror(v Volume, from nodes.ID, b Mirror) {
	if v.Pair[0] != from || len(b.More) > 0 && b.After > len(h.Items) {
		panic(fmt.Sprintf("%s mirrors %s after value %d to a copy with %d", from, v.Name, b.After, len(h.Items)))
	}
}

// checkSource checks h, the source copy for a move of volume v. It panics unless h is based on the last epoch in which
// the volume was served.
func (m *machine) checkSource(h *held, v Volume) {
	if h.Epoch != v.Base && h.Base != v.Base && m.bug == "" {
		panic(fmt.Sprintf("volume %s is copied as of epoch %d, but was last served in epoch %d", v.Name, h.Epoch, v.Base))
	}
}

// checkJobs panics if a request is queued twice.
func (m *machine) checkJobs() {
	last := uint64(0)
	for _, j := range m.jobs {
		if j.own != 0 && j.own <= last {
			panic(fmt.Sprintf("request %d is queued twice", j.own))
		}
		last = max(last, j.own)
	}
}
