package controlplane

import (
	"slices"
	"strings"

	"faultlab/nodes"
)

const (
	late = "late" // the symptom of a machine that replies to other machines late or not at all

	alarmFor    = 8  // ticks after which an alarm expires unless it is raised again
	blameAfter  = 8  // ticks to wait after the first alarm for more alarms with the same cause
	closeAfter  = 12 // ticks without an alarm after which an incident is closed
	restartsFor = 10 // ticks after which a restart counts as failed
	movesFor    = 40
	risky       = 500 // the risk, in thousandths, from which a machine counts as worn

	clockEveryMs = 2000 // how often a leader records its clock while a circuit breaker blocks a repair
)

// A healer is the part of a controller that diagnoses failures and orders repairs.
type healer struct {
	since    int                   // the tick at which the wait for related alarms started, or 0
	pending  []alarm               // the alarms that no incident explained at the last decision
	quiet    map[string]int        // by cause: the tick at which an incident last had an alarm
	repair   seen                  // the repair in progress
	clock    int64                 // the region's clock when this controller became the leader
	leadFrom int                   // the tick at which it became the leader; 0 on a follower
	worn     map[nodes.ID]*wearing // the machines that are predicted to fail
}

// A wearing is a training example for the failure prediction model. It holds the memory error counts that led to a
// prediction of failure, and whether the machine then died.
type wearing struct {
	errors []int
	died   bool
}

func newHealer() healer {
	return healer{quiet: map[string]int{}, worn: map[nodes.ID]*wearing{}}
}

// ails returns a machine's symptom according to this controller's telemetry, or "" if the machine seems healthy.
func (c *controller) ails(s *state, id nodes.ID) string {
	h := c.reports[id]
	switch {
	case !c.hears(id):
		return silent
	case h == nil:
		return ""
	case len(h.Stuck) > 0:
		return stuck
	case s.Weights.Risk(h.errors) >= risky || c.bug == burstIsWear && h.Errors > 10:
		return worn
	}
	return ""
}

// alarms returns all active alarms: those from this controller's telemetry, and those that other nodes have raised. It
// also updates c.worn, and deletes expired alarms.
func (c *controller) alarms(env nodes.Env, s *state) (all []alarm) {
	for _, id := range c.machines {
		switch symptom := c.ails(s, id); symptom {
		case "":
		case silent:
			all = append(all, alarm{env.ID(), id, silent})
			if w := c.worn[id]; w != nil {
				w.died = true
			}
		case worn:
			if c.worn[id] == nil {
				c.worn[id] = &wearing{errors: c.reports[id].errors}
			}
			fallthrough
		default:
			all = append(all, alarm{id, id, symptom})
		}
	}
	var others []alarm
	for a, at := range c.raised {
		if c.ticks-at <= alarmFor {
			others = append(others, a)
		} else {
			delete(c.raised, a)
		}
	}
	slices.SortFunc(others, func(a, b alarm) int {
		return strings.Compare(string(a.from+a.to)+a.symptom, string(b.from+b.to)+b.symptom)
	})
	return append(all, others...)
}

// heal opens and closes incidents, and orders repairs of machines, one at a time.
func (c *controller) heal(env nodes.Env, s *state) {
	alarms := c.alarms(env, s)
	c.close(env, s, alarms)
	left := slices.DeleteFunc(slices.Clone(alarms), func(a alarm) bool {
		return slices.ContainsFunc(s.Incidents, func(x Incident) bool { return c.layout.explains(x.Cause, a) && c.bug != alarmEach })
	})
	sure := slices.DeleteFunc(slices.Clone(left), func(a alarm) bool { return a.from != a.to })
	left = slices.DeleteFunc(left, func(a alarm) bool { return a.from == a.to })
	switch {
	case len(left) == 0:
		c.since = 0
	case c.since == 0, !slices.ContainsFunc(left, func(a alarm) bool { return slices.Contains(c.pending, a) }):
		c.since = c.ticks // the earlier alarms have expired, so their wait says nothing about these
	}
	c.pending = left
	switch {
	case len(sure) > 0:
		c.blame(env, sure)
	case len(left) > 0 && c.ticks-c.since >= blameAfter:
		c.blame(env, left)
	}
	c.mend(env, s)
}

// blame proposes an incident for the cause that best explains the alarms.
func (c *controller) blame(env nodes.Env, alarms []alarm) {
	if c.bug == alarmEach {
		for _, a := range alarms {
			c.enter(env, "blame "+link(a), Blame{Cause: link(a), Symptom: a.symptom})
		}
		return
	}
	name := c.layout.blame(alarms)
	symptom := ""
	for _, known := range []string{worn, stuck, silent, late} {
		if symptom == "" && slices.ContainsFunc(alarms, func(a alarm) bool { return a.symptom == known && c.layout.explains(name, a) }) {
			symptom = known
		}
	}
	c.quiet[name] = c.ticks
	c.enter(env, "blame", Blame{Cause: name, Symptom: symptom})
}

// close proposes to close the incidents that have explained no alarm for closeAfter ticks. An incident stays open while
// its machine is under repair. Otherwise the machine would be used again before the outcome of the repair is known.
func (c *controller) close(env nodes.Env, s *state, alarms []alarm) {
	for _, x := range s.Incidents {
		if _, known := c.quiet[x.Cause]; !known || slices.ContainsFunc(alarms, func(a alarm) bool { return c.layout.explains(x.Cause, a) }) {
			c.quiet[x.Cause] = c.ticks
		}
		if c.ticks-c.quiet[x.Cause] >= closeAfter && !s.mends(nodes.ID(x.Cause)) {
			c.enter(env, "blame", Blame{Cause: x.Cause, Over: true})
			c.learn(env, nodes.ID(x.Cause))
		}
	}
}

// learn proposes an update of the failure prediction model, if the machine was predicted to fail.
func (c *controller) learn(env nodes.Env, id nodes.ID) {
	if w := c.worn[id]; w != nil && len(w.errors) == errorsSeen {
		c.enter(env, "learn "+string(id), Learn{id, w.errors, w.died})
	}
	delete(c.worn, id)
}

// mend advances the repair that is in progress. If there is none, it proposes the next repair. An administrator's
// drains come first, then automatic repairs, then test restarts of replicas (drills).
func (c *controller) mend(env nodes.Env, s *state) {
	now := c.clock + int64(c.ticks-c.leadFrom)*controllerTick.Milliseconds()
	if behind := s.Clock - now; behind > 0 { // this node became leader before it had applied the whole log
		c.clock, now = c.clock+behind, s.Clock
	}
	if len(s.Repairs) > 0 && c.bug != silenceIsDeath {
		r := s.Repairs[0]
		if c.repair.number != r.Number {
			c.repair = seen{r.Number, c.ticks}
		}
		took, done := c.ticks-c.repair.at, c.mended(s, r)
		failed := r.Remedy == restart && took >= restartsFor || took >= movesFor
		switch {
		case r.Symptom == asked && s.machine(r.Machine).Out != asked: // the machine is in use again
			c.enter(env, "end", End{Number: r.Number, Clock: now, Cancelled: true})
		case done:
			c.enter(env, "end", End{Number: r.Number, OK: true, Clock: now})
		case failed:
			c.enter(env, "end", End{Number: r.Number, Clock: now})
		case r.Remedy == restart:
			env.Send(r.Machine, Restart{})
		}
		return
	}
	if c.bug == silenceIsDeath {
		for _, id := range c.machines {
			if !c.hears(id) && !s.out(id) {
				c.enter(env, "begin "+string(id), Begin{Machine: id, Symptom: silent, Remedy: move, Clock: now})
			}
		}
	} else if c.blind() {
		env.Reached("controlplane: nothing was repaired since half of a region was silent")
		return
	}
	for i := range s.Machines {
		m := &s.Machines[i]
		if m.Wished && m.Out != asked {
			c.enter(env, "begin", Begin{Machine: m.ID, Symptom: asked, Remedy: move, Clock: now})
			return
		}
	}
	for _, x := range s.Incidents {
		m := s.machine(nodes.ID(x.Cause))
		if m == nil {
			continue
		}
		symptom := c.ails(s, m.ID)
		if symptom == "" || symptom == silent && x.Symptom != silent {
			continue // the machine has recovered, or has died of the symptom that is already known
		}
		remedy := s.remedy(symptom, func(remedy string) bool { return remedy != move || m.Out == "" })
		// The breaker refuses a Begin, but the entry still records the clock. Otherwise each new leader would count the
		// breaker's time from the last repair again.
		if remedy != "" && (!m.tripped(now) || now-s.Clock >= clockEveryMs || c.bug == noBreaker) {
			c.enter(env, "begin", Begin{Machine: m.ID, Symptom: symptom, Remedy: remedy, Clock: now})
			return
		}
	}
	c.drills(env, s)
}

// blind reports whether at least half of the machines have sent no report for 1 s. In that case the network may have
// failed, and not the machines.
func (c *controller) blind() bool {
	quiet := 0
	for _, id := range c.machines {
		if h := c.reports[id]; h == nil || c.ticks-h.at >= second {
			quiet++
		}
	}
	return 2*quiet >= len(c.machines)
}

// mended reports whether a repair has succeeded. A restart has succeeded if the machine reports no stuck replica. A
// move has succeeded if the machine reports no ready replica and no volume. If the machine has sent no recent report, a
// move has succeeded once every service has its minimum number of ready replicas.
func (c *controller) mended(s *state, r Repair) bool {
	h := c.reports[r.Machine]
	heard := h != nil && c.ticks-h.at < decideEach+2
	switch {
	case r.Remedy == restart:
		return heard && len(h.Stuck) == 0
	case heard && h.at > c.repair.at && len(h.Ready) == 0 && h.Volumes == 0:
		return true
	case heard:
		return false
	}
	// The machine is silent. The move counts as complete once every service has its minimum of ready replicas.
	return !slices.ContainsFunc(s.Services, func(x Service) bool {
		ready := 0
		for _, id := range x.plan().Replicas {
			if h := c.reports[id]; h != nil && slices.Contains(h.Ready, x.Want.Service) {
				ready++
			}
		}
		return ready < x.Want.Min
	})
}

// drills sends Restart to one machine with a ready replica, for each service that has a pending drill (a test restart of
// one replica).
func (c *controller) drills(env nodes.Env, s *state) {
	for i := range s.Services {
		x := &s.Services[i]
		for _, id := range x.plan().Replicas {
			if h := c.reports[id]; x.Drill != "" && c.hears(id) && h != nil && slices.Contains(h.Ready, x.Want.Service) {
				env.Send(id, Restart{Service: x.Want.Service, Drill: x.Drill})
				break
			}
		}
	}
}
