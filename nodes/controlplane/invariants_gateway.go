package controlplane

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// A watched job is looked at twice a second, and does not last a second and a half.
type watched struct {
	looks int
	over  bool // it was answered
}

func (w *watched) ends() { w.over = true }

// checkSeen panics if a machine neither answers a request nor waits for somebody who does, and has a reason for neither.
func (m *machine) checkSeen(j *job) {
	if !j.over && !j.silent && !m.lost && j.wrong() == "" && !slices.Contains(m.jobs, j) {
		panic(fmt.Sprintf("a request is answered, and %+v is not", j.Pass))
	}
}

const looksMost = 3

// checkJobs panics if a job is there twice, or waits for nobody.
func (m *machine) checkJobs() {
	last := uint64(0)
	for _, j := range m.jobs {
		if j.own > m.next || j.own != 0 && (j.own <= last || j.to == "") || j.own == 0 && j.Call != nil {
			panic(fmt.Sprintf("each job waits once, for another machine or at a volume: %+v does not, of %d", j, len(m.jobs)))
		}
		last = max(last, j.own)
	}
	if needs := len(m.jobs)+len(m.fetching) > 0 || m.leaving(); needs && !m.awake && !m.dead {
		panic("there is something to see to, and nothing wakes the machine for it")
	}
}

// done says whether a call has been tried by all of these machines that are not avoided.
func (m *machine) done(j *job, all []nodes.ID) bool {
	return !slices.ContainsFunc(all, func(id nodes.ID) bool { return m.peer(id).avoid <= m.reports && !slices.Contains(j.tried, id) })
}

// checkLate panics if controllers are not told of a machine that is late.
func (m *machine) checkLate(told []nodes.ID) {
	late := 0
	for _, id := range m.layout.Machines[m.region] {
		if p := m.peers[id]; p != nil && p.alarmed > m.reports {
			late++
		}
	}
	if late != len(told) {
		panic(fmt.Sprintf("%d machines of a region are late, and controllers are told of %v", late, told))
	}
}

// checkPass panics if a request is passed to a machine that is not to do it, has been asked, or is asked before its turn.
func (m *machine) checkPass(j *job, me nodes.ID) {
	if j.over {
		panic(fmt.Sprintf("a request is done once, and %+v was answered by %s", j.Pass, me))
	}
	to, fits := j.to, j.Hops < hopsMost && j.to != me && slices.Index(j.tried, j.to) == len(j.tried)-1
	if j.Call == nil {
		v, _ := m.volume(j.volume())
		fits = fits && j.Hops == 0 && v.Pair[0] == to
	} else if p := m.plans[j.Call.Service]; p == nil {
		region := home(j.Call.Service)
		fits = fits && regionOf(to) == region && region != m.region && (m.peer(to).avoid <= m.reports || m.done(j, m.layout.Machines[region]))
	} else if regionOf(to) == m.region {
		fits = fits && m.peer(to).avoid <= m.reports && (slices.Contains(p.Replicas, to) || slices.Contains(p.Leaving, to) && m.done(j, p.Replicas))
	} else {
		fits = fits && j.Hops == 0 && regionOf(to) == p.Elsewhere && m.done(j, p.Replicas) && m.done(j, p.Leaving)
	}
	if !fits && m.bug == "" {
		panic(fmt.Sprintf("%s passes %+v to %s, and has tried %v", me, j.Pass, to, j.tried))
	}
}

// checkFails panics if nobody is said to do a call, and somebody may, or was silent about it.
func (m *machine) checkFails(j *job) {
	p, region := m.plans[j.Call.Service], home(j.Call.Service)
	ok := true
	if p != nil {
		all := slices.Concat(p.Replicas, p.Leaving)
		avoided := slices.ContainsFunc(p.Replicas, func(id nodes.ID) bool { return m.peer(id).avoid > m.reports })
		ok, region = m.done(j, all) && (j.silent || !avoided), p.Elsewhere
	}
	if region != m.region && j.Hops == 0 {
		ok = ok && m.done(j, m.layout.Machines[region])
	}
	if !ok && m.bug == "" {
		panic(fmt.Sprintf("nobody is said to do %+v, and of %+v only %v were asked", j.Pass, p, j.tried))
	}
}

// checkSilent panics if a machine is taken for silent too soon or too late.
func (m *machine) checkSilent(j *job) {
	waits := distantTicks
	if regionOf(j.to) == m.region {
		waits = silentTicks
	} else if home(j.Call.Service) == m.region {
		waits = helpTicks
	}
	if j.quiet != waits+1 && m.bug == "" {
		panic(fmt.Sprintf("%s is taken for silent after %d ticks, and %d are to pass", j.to, j.quiet, waits))
	}
}

// checkWaits panics if it is not counted how long another machine has been silent.
func (m *machine) checkWaits(j *job) {
	if j.quiet < 1 {
		panic(fmt.Sprintf("%s was asked a tick ago at least, and that is not counted: %+v", j.to, j.Pass))
	}
}

// checkAvoided panics if a machine that was silent is asked again at once.
func (m *machine) checkAvoided(j *job) {
	if p := m.peer(j.to); p.avoid != m.reports+avoidFor {
		panic(fmt.Sprintf("%s was silent, and is avoided until report %d, after report %d", j.to, p.avoid, m.reports))
	}
}

// checkMet panics if a machine that answers late is not said to.
func (m *machine) checkMet(id nodes.ID) {
	if p := m.peer(id); p.odd >= anomalous && p.alarmed != m.reports+avoidFor {
		panic(fmt.Sprintf("%s has answered late %d times, and is said to until report %d, after report %d", id, p.odd, p.alarmed, m.reports))
	}
}

// checkPassed panics if a job ends with what was not asked, or though others may do it.
func (m *machine) checkPassed(from nodes.ID, j *job, b Passed) {
	answered := j.Call != nil && b.Served != nil || j.Store != nil && b.Stored != nil || j.Read != nil && b.Values != nil
	if m.bug == "" && (from != j.to || answered == (b.Why != "") || j.Call != nil && !answered && regionOf(from) == m.region) {
		panic(fmt.Sprintf("%s was asked %+v, and %s says %+v", j.to, j.Pass, from, b))
	}
}
