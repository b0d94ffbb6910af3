package controlplane

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/monotonic"
)

const (
	lentFor     = 40 // ticks after which a Lend expires unless it is renewed
	summaryEach = second
	enough      = 10              // readings that a restarted controller needs before it scales a service down
	freshFor    = 3 * time.Second // the age at which a summary is too old to choose an overflow region
)

// A scaler is the part of a controller that tracks the load of services and the status of the regions.
type scaler struct {
	series    map[string][]int // readings, by service
	decisions uint64           // the number of the last scaling decision
	fleet     map[string]told
	short     map[string]int // by bronze service: the tick since which it has lacked room
	lent      map[string]seen
}

// A told holds a region's summary and the moment of its arrival.
type told struct {
	Summary
	arrived time.Duration // on the monotonic clock, which also advances during a pause
}

func (t told) age(env nodes.Env) time.Duration { return monotonic.Now(env) - t.arrived }

func newScaler() scaler {
	return scaler{series: map[string][]int{}, fleet: map[string]told{}, short: map[string]int{}, lent: map[string]seen{}}
}

// read appends a load reading for each service. While telemetry is missing, it repeats the reading from one day earlier,
// or the oldest reading if there is none that old.
func (c *controller) read(s *state) {
	all := map[string]int{}
	for _, id := range c.machines {
		if h := c.reports[id]; h != nil && c.ticks-h.at <= heardFor {
			for _, l := range h.Asked {
				all[l.Service] += l.Units * int(time.Second/reportEvery)
			}
		}
	}
	for i := range s.Services {
		name := s.Services[i].Want.Service
		before, now := c.series[name], all[name]
		if n := len(before); c.missing(s) && n > 0 && c.bug != noMetricNoLoad {
			now = before[max(0, n-day)]
		}
		before = append(before, now)
		c.series[name] = slices.Clone(newest(before, daysKept*day+steady-1))
	}
}

// missing reports whether telemetry is missing. Telemetry is missing if some machine has sent no recent report and is
// not the cause of an open incident.
func (c *controller) missing(s *state) bool {
	return slices.ContainsFunc(c.machines, func(id nodes.ID) bool {
		return !c.hears(id) && !s.blamed(id)
	})
}

// scale proposes a replica count for each service, based on the service's forecast load. While telemetry is missing,
// scale never lowers a replica count, and it sizes each service for the peak load of the last simulated day.
func (c *controller) scale(env nodes.Env, s *state) {
	blind := c.missing(s) && c.bug != noMetricNoLoad
	scarce := func(readings []int) bool { return blind || len(readings) < enough }
	for i := range s.Services {
		x := &s.Services[i]
		name := x.Want.Service
		c.lend(env, x)
		readings := c.series[name]
		if x.Renewed > 0 || len(readings) < steady {
			continue
		}
		if blind {
			readings = []int{slices.Max(newest(readings, day))}
		}
		d := c.decide(env, Live, x.Want, readings)
		replicas := d.Replicas
		if s.Shadow {
			other := c.decide(env, Other, x.Want, readings)
			env.Emit(other)
			if c.bug == shadowActs {
				replicas = other.Replicas
			}
		}
		if replicas > x.Target || replicas < x.Target && !scarce(c.series[name]) {
			env.Emit(d)
			c.enter(env, "scale "+name, Scale{name, replicas, d.Name})
		}
		c.help(env, x)
	}
}

func (c *controller) decide(env nodes.Env, p Policy, w Want, readings []int) Decided {
	c.decisions++
	return Decided{
		Name: fmt.Sprint(env.ID(), " ", c.decisions), Policy: p.Name, Service: w.Service, Min: w.Min, Max: w.Max,
		Readings: readings, Replicas: p.Replicas(readings, w.Min, w.Max),
	}
}

// summarize sends this region's summary to all other controllers, once every summaryEach ticks.
func (c *controller) summarize(env nodes.Env, s *state) {
	if c.ticks%summaryEach != 0 {
		return
	}
	b := Summary{Region: c.region}
	able, load := 0, 0
	for _, id := range c.machines {
		if h := c.reports[id]; h != nil && c.hears(id) {
			b.Up++
			b.Watts += h.Watts
			able += len(h.Ready) * Able
			if !s.out(id) {
				room := s.room(id)
				b.Free, b.Fits = b.Free+room, max(b.Fits, room)
			}
		}
	}
	for i := range s.Services {
		if readings := c.series[s.Services[i].Want.Service]; len(readings) > 0 {
			load += readings[len(readings)-1]
		}
	}
	b.Load = min(100*load/max(able, 1), 100)
	c.fleet[c.region] = told{b, monotonic.Now(env)}
	b.Serial = c.serials.Next(env.Rand())
	for _, region := range c.layout.Regions {
		for _, id := range c.layout.Controllers[region] {
			if id != env.ID() {
				env.Send(id, b)
			}
		}
	}
}

// seen returns the latest summary that this controller has of each region, with its age.
func (c *controller) seen(env nodes.Env) (all Seen) {
	for _, region := range c.layout.Regions {
		if t, known := c.fleet[region]; known {
			t.AgeMs = int(t.age(env).Milliseconds())
			all.Regions = append(all.Regions, t.Summary)
		}
	}
	return all
}

// help finds an overflow region, which runs the replicas of a service that do not fit into this region. It acts only
// for a low-priority service that has lacked capacity for 1 s. Among the regions with free capacity, it chooses by load
// and round-trip time. It sends the chosen region a Lend request every 0.5 s, and the request expires when these
// renewals stop. help ends the overflow once the service fits into this region again.
func (c *controller) help(env nodes.Env, x *Service) {
	name, lacks := x.Want.Service, x.Target-len(x.plan().Replicas)
	if x.Want.Class == "gold" {
		return
	}
	if lacks <= 0 {
		delete(c.short, name)
		if x.Elsewhere != "" {
			c.enter(env, "help "+name, Help{Service: name})
		}
		return
	}
	if c.short[name] == 0 {
		c.short[name] = c.ticks
	}
	if c.ticks-c.short[name] < second {
		return
	}
	region, least := x.Elsewhere, 0
	if t := c.fleet[region]; region == "" || t.age(env) > freshFor {
		region = ""
		for _, other := range c.layout.Regions {
			t, known := c.fleet[other]
			if cost := t.Load + int(c.layout.away(c.region, other)/time.Millisecond)/4; other != c.region && known && t.age(env) <= freshFor && t.Fits >= x.Want.Size && (region == "" || cost < least) {
				region, least = other, cost
			}
		}
	}
	if region != x.Elsewhere {
		c.enter(env, "help "+name, Help{name, region})
	}
	if region != "" {
		w := x.Want
		w.Max, w.Volumes = lacks, nil
		c.enterIn(env, "lend "+name, region, Lend{w}, func(nodes.Env, any) {})
	}
}

// lend proposes to stop the replicas that this region runs for another region's service, if that region has not renewed
// its Lend for lentFor ticks.
func (c *controller) lend(env nodes.Env, x *Service) {
	name := x.Want.Service
	if x.Renewed == 0 || x.Target == 0 {
		return
	}
	if c.lent[name].number != x.Renewed {
		c.lent[name] = seen{x.Renewed, c.ticks}
	}
	if c.ticks-c.lent[name].at >= lentFor {
		c.enter(env, "expire "+name, Expire{name, x.Renewed})
	}
}
