package controlplane

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
)

const (
	lentFor     = 40 // ticks after which what was lent ends, unless it is renewed
	summaryEach = second
	enough      = 10         // readings: a controller that has just booted takes no replicas away
	freshFor    = 3 * second // a summary that is older says nothing
)

// A scaler follows the load of services, and knows how the other regions are.
type scaler struct {
	series    map[string][]int // readings, by service
	decisions uint64           // the number of the last one
	fleet     map[string]told
	short     map[string]int // when each bronze service was first without room
	lent      map[string]seen
}

// told is a summary, and the tick at which it came.
type told struct {
	Summary
	at int
}

func newScaler() scaler {
	return scaler{series: map[string][]int{}, fleet: map[string]told{}, short: map[string]int{}, lent: map[string]seen{}}
}

// read adds a reading for each service. While machines are not heard, it is what the load was a day before.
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

// missing says that a machine is not heard of which nobody knows that it alone is gone.
func (c *controller) missing(s *state) bool {
	return slices.ContainsFunc(c.machines, func(id nodes.ID) bool {
		return !c.hears(id) && !s.blamed(id)
	})
}

// scale has services get as many replicas as they will need. While metrics are missing none is taken away, and as many are
// there as the highest load of the last day would take.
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

// summarize tells all controllers how this region is.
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
	c.fleet[c.region] = told{b, c.ticks}
	b.Serial = c.serials.Next(env.Rand())
	for _, region := range c.layout.Regions {
		for _, id := range c.layout.Controllers[region] {
			if id != env.ID() {
				env.Send(id, b)
			}
		}
	}
}

// seen is how the regions are, as this controller has heard.
func (c *controller) seen() (all Seen) {
	for _, region := range c.layout.Regions {
		if t, known := c.fleet[region]; known {
			t.AgeMs = (c.ticks - t.at) * int(controllerTick/time.Millisecond)
			all.Regions = append(all.Regions, t.Summary)
		}
	}
	return all
}

// help finds a bronze service that has no room here another region: the one where it costs the least, by load and distance. That
// is asked for again every half second, and ends by itself.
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
	if t := c.fleet[region]; region == "" || c.ticks-t.at > freshFor {
		region = ""
		for _, other := range c.layout.Regions {
			t, known := c.fleet[other]
			if cost := t.Load + int(c.layout.away(c.region, other)/time.Millisecond)/4; other != c.region && known && c.ticks-t.at <= freshFor && t.Fits >= x.Want.Size && (region == "" || cost < least) {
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

// lend ends what another region has not renewed.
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
