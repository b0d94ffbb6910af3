package controlplane

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

const (
	dayLasts    = 167 // a client's requests per simulated day, which is 20 s at the default rate
	abroadEach  = 12  // one in abroadEach calls goes to a randomly chosen region
	nowhereEach = 25  // one in nowhereEach reads names a volume that does not exist
	wantEach    = 40  // an operator's requests per cycle of updates, which is about 5 s at the default rate

	retryAfter = 250 * time.Millisecond // a client that gets no reply then tries the next machine
)

// A workload makes clients call services, mostly in their own region. The load rises and falls over a simulated day, and
// the regions peak at different times. Clients also write and read volumes. The first client of each region is also an
// operator.
type workload struct {
	layout *layout
	wanted map[nodes.ID]uint64 // by operator: the generation of its last accepted Want for the gold service
	final  map[nodes.ID]int
}

// volumes lists the volumes that each region has.
var volumes = []string{"v1", "v2"}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{layout: layoutOf(t), wanted: map[nodes.ID]uint64{}, final: map[nodes.ID]int{}}
}

// Roles returns the number of clients with a special role: one operator for each region.
func (w *workload) Roles() int { return len(w.layout.Regions) }

// Next returns a client's next request. In the final phase, each client reads every volume of its region.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final {
		n := w.final[c.ID]
		return w.machines(c, p.Read{Volume: volumes[n%len(volumes)]}), n < len(volumes)
	}
	if c.Place() < len(w.layout.Regions) {
		if want := w.want(c); want.Service != "" {
			return w.machines(c, want), true
		} else if c.Number%wantEach >= 24 && c.Number%wantEach < 28 {
			turn := c.Number/wantEach*4 + c.Number%wantEach
			return w.machines(c, odds[turn%uint64(len(odds))](c.Region, fmt.Sprint(c.Identity, "/", c.Number))), true
		}
	}
	volume := volumes[c.Rand.IntN(len(volumes))]
	switch n := c.Rand.IntN(100); {
	case n < 4:
		id := fmt.Sprint(c.Identity, "/", c.Number)
		return w.machines(c, p.Store{Volume: volume, ID: id, Value: "x " + id}), true
	case n < 6:
		if c.Rand.IntN(nowhereEach) == 0 {
			volume = "nowhere"
		}
		return w.machines(c, p.Read{Volume: volume}), true
	case n < 7:
		return w.machines(c, p.Why{Service: fmt.Sprint(c.Region, "/s", 1+c.Rand.IntN(3))}), true
	case n < 9:
		return to(w.layout.Controllers[c.Region], c, p.Fleet{}), true
	}
	b := w.call(c)
	r := w.machines(c, b)
	if b.Service[:1] != c.Region {
		r.Wait = 450 * time.Millisecond
	}
	return r, true
}

// want returns the operator's next update of a service, or the zero Want if no update is due. Each cycle has four
// updates. The first raises a service's minimum replica count. The second lowers the minimum again, so that two plans
// are made in quick succession. The third must be rejected. The fourth changes nothing.
func (w *workload) want(c *labs.Client) (b p.Want) {
	at, turn := c.Number%wantEach, c.Number/wantEach
	if at < 20 || at > 23 {
		return b
	}
	if at == 23 { // repeats the bronze service's current settings
		return p.Want{ID: fmt.Sprint(c.Identity, "-", c.Number), Service: c.Region + "/s3", Class: "bronze", Max: 3, Size: 6}
	}
	b = p.Want{ID: fmt.Sprint(c.Identity, "-", c.Number), Service: c.Region + "/s1", Class: "gold", Min: 2, Max: 4, Size: 3, Volumes: []string{"v1"}}
	switch {
	case at == 20:
		b.Min = 3
	case at == 22:
		wrong := mistakes[turn%uint64(len(mistakes))]
		wrong(&b)
	case turn%2 == 0:
		b.If = w.wanted[c.ID]
	}
	return b
}

// mistakes lists changes to a valid Want that must cause its rejection.
var mistakes = []func(*p.Want){
	func(b *p.Want) { b.If = 1 }, // no Want ever gets generation 1
	func(b *p.Want) { b.Size = p.Room + 1 },
	func(b *p.Want) { b.Class = "silver" },
	func(b *p.Want) { b.Max = 1 },
	func(b *p.Want) { b.Volumes = []string{"v2"} }, // v2 belongs to the other gold service
	func(b *p.Want) { b.Class, b.Min = "bronze", 1 },
	func(b *p.Want) { b.Size = 0 },
	func(b *p.Want) { b.Min = -1 },
	func(b *p.Want) { b.Volumes = []string{"v1", ""} },
	func(b *p.Want) { b.Max = 100 },
	func(b *p.Want) { b.Volumes = strings.Fields("v1 w2 w3 w4 w5 w6 w7 w8 w9") },
}

// odds lists generators of edge cases: the largest valid call, and invalid requests.
var odds = []func(region, id string) any{
	func(region, _ string) any { // for another region, so that it does not count as the service's load
		return p.Call{Service: regions[(slices.Index(regions, region)+1)%len(regions)] + "/s3", Units: mostUnits}
	},
	func(region, _ string) any { return p.Call{Service: region + "/s1", Units: mostUnits + 1} },
	func(region, _ string) any { return p.Call{Service: region + "/s1"} },
	func(_, id string) any { return p.Store{Volume: "v1", Value: "x " + id} },
	func(region, id string) any { return p.Drill{Service: region + "/s9", ID: id} },
	func(region, _ string) any { return p.Drill{Service: region + "/s1"} },
	func(region, _ string) any { return p.Drain{Machine: nodes.ID(strings.ToLower(region) + "m99")} },
	func(region, _ string) any { return p.Switch{Region: region, What: "light", On: true} },
	func(region, _ string) any { return p.Why{Service: region + "/s9"} },
	// Only a controller may send a plan.
	func(region, _ string) any { return p.Enact{Plan: p.Plan{Service: region + "/s1", Generation: 1 << 40}} },
}

// call returns a random service call. A call to a high-priority service requests more work at simulated noon than at
// midnight. At the default request rate, a region's first service receives about 40 to 120 units of work per second.
// The other services receive less.
func (w *workload) call(c *labs.Client) p.Call {
	region := slices.Index(w.layout.Regions, c.Region)
	if c.Rand.IntN(abroadEach) == 0 {
		region = c.Rand.IntN(len(w.layout.Regions))
	}
	time := (int(c.Number) + dayLasts*region/len(w.layout.Regions)) % dayLasts
	noon := 1000 - 1000*max(2*time-dayLasts, dayLasts-2*time)/dayLasts // in thousandths: 0 at midnight, 1000 at noon
	service, units := 1, 1700+3300*noon/1000                           // units is in thousandths
	switch n := c.Rand.IntN(20); {
	case n < 3:
		service, units = 3, 5000
	case n < 9:
		service = 2
	}
	call := p.Call{Service: fmt.Sprint(w.layout.Regions[region], "/s", service), Units: units / 1000}
	if c.Rand.IntN(1000) < units%1000 {
		call.Units++
	}
	return call
}

// machines returns a request that goes to a random machine of the client's region, and to the next machine after each
// timeout.
func (w *workload) machines(c *labs.Client, body any) labs.Request {
	return to(w.layout.Machines[c.Region], c, body)
}

func to(all []nodes.ID, c *labs.Client, body any) labs.Request {
	first := c.Rand.IntN(len(all))
	return labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: retryAfter, Deadline: time.Second}
}

// Done records the generation of an operator's accepted Want, and counts a client's successful final reads.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	if out, ok := op.Out.(p.Wanted); ok && op.In.(p.Want).Class == "gold" {
		w.wanted[c.ID] = out.Generation
	}
	if op.Phase == history.Final && op.Outcome == history.OK {
		w.final[c.ID]++
	}
}
