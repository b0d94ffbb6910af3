package controlplane

import (
	"slices"
	"strings"

	"faultlab/nodes"
)

const (
	late = "late" // a machine answers others late, or not at all

	alarmFor    = 8  // ticks for which an alarm stands that is not raised again
	blameAfter  = 8  // ticks after the first alarm: until then others may come of the same cause
	closeAfter  = 12 // ticks without an alarm after which an incident is over
	restartsFor = 10 // ticks after which a repair has failed
	movesFor    = 40
	risky       = 500 // in thousandths

	clockEveryMs = 2000 // how often a leader records its clock while a circuit breaker blocks a repair
)

// A healer finds out what is wrong, and has it repaired.
type healer struct {
	since    int                   // when the first alarm came that no incident explains, and others may; 0: there is none
	pending  []alarm               // the alarms that no incident explained at the last decision
	quiet    map[string]int        // when each incident last had an alarm
	repair   seen                  // the one under way
	clock    int64                 // of the region when this controller took the lead
	leadFrom int                   // the tick at which it did; 0: it does not lead
	worn     map[nodes.ID]*wearing // machines that were taken for worn
}

// A wearing is what had a machine taken for worn, and whether it died.
type wearing struct {
	errors []int
	died   bool
}

func newHealer() healer {
	return healer{quiet: map[string]int{}, worn: map[nodes.ID]*wearing{}}
}

// ails says what is wrong with a machine by what this controller has heard of it, "" if nothing is.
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

// alarms are all that stand.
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

// heal opens incidents and closes them, and has machines repaired, one after another.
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

// blame opens an incident for the first cause of what is left.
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

// close ends incidents that explain nothing any more. One whose machine is under repair stays, or that would be used again before it
// is known what came of it.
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

// learn has the region know better from now on which machines die.
func (c *controller) learn(env nodes.Env, id nodes.ID) {
	if w := c.worn[id]; w != nil && len(w.errors) == errorsSeen {
		c.enter(env, "learn "+string(id), Learn{id, w.errors, w.died})
	}
	delete(c.worn, id)
}

// mend sees to the repair that is under way, or begins the next one.
func (c *controller) mend(env nodes.Env, s *state) {
	now := c.clock + int64(c.ticks-c.leadFrom)*controllerTick.Milliseconds()
	if behind := s.Clock - now; behind > 0 { // it took the lead before it had all of the log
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
			continue // it is well again, or died of what is known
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

// blind says whether half of the machines have been silent for a second: then it may be the way to them that is gone.
func (c *controller) blind() bool {
	quiet := 0
	for _, id := range c.machines {
		if h := c.reports[id]; h == nil || c.ticks-h.at >= second {
			quiet++
		}
	}
	return 2*quiet >= len(c.machines)
}

// mended says whether a repair has helped.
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
	// The machine is gone. Others have all that it had, if the services that must run do.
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

// drills has a replica stopped that is ready, where one is to be.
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
