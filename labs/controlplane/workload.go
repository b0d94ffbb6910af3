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
	p "faultlab/nodes/controlplane"
)

const (
	dayLasts    = 167 // requests of a client, which are 20 s
	abroadEach  = 12  // calls, of which one is for another region
	nowhereEach = 25  // reads, of which one is of a volume that is not there
	wantEach    = 40  // requests of a region's operator: five seconds

	retryAfter = 250 * time.Millisecond // a client that gets no reply then tries the next machine
)

// A workload has clients call the services of their region, each day more and then less; regions have their days one after another.
// They store values and read them, and the first client of each region is an operator too.
type workload struct {
	layout *layout
	wanted map[nodes.ID]uint64 // the last generation that an operator was told of
	final  map[nodes.ID]int
}

// volumes are those of each region.
var volumes = []string{"v1", "v2"}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{layout: layoutOf(t), wanted: map[nodes.ID]uint64{}, final: map[nodes.ID]int{}}
}

// Roles returns the number of clients that give every region an operator.
func (w *workload) Roles() int { return len(w.layout.Regions) }

// Next has a client ask for what is due.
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

// want has a service need one more replica, and at once takes that back: so plans follow each other closely. Each time something is
// wanted too that cannot be.
func (w *workload) want(c *labs.Client) (b p.Want) {
	at, turn := c.Number%wantEach, c.Number/wantEach
	if at < 20 || at > 23 {
		return b
	}
	if at == 23 { // what is so already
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

// mistakes are what operators get wrong.
var mistakes = []func(*p.Want){
	func(b *p.Want) { b.If = 1 }, // nobody ever wanted anything under that generation
	func(b *p.Want) { b.Size = p.Room + 1 },
	func(b *p.Want) { b.Class = "silver" },
	func(b *p.Want) { b.Max = 1 },
	func(b *p.Want) { b.Volumes = []string{"v2"} }, // it is the other service's
	func(b *p.Want) { b.Class, b.Min = "bronze", 1 },
	func(b *p.Want) { b.Size = 0 },
	func(b *p.Want) { b.Min = -1 },
	func(b *p.Want) { b.Volumes = []string{"v1", ""} },
	func(b *p.Want) { b.Max = 100 },
	func(b *p.Want) { b.Volumes = strings.Fields("v1 w2 w3 w4 w5 w6 w7 w8 w9") },
}

// odds are what clients ask by mistake, and what is only just right.
var odds = []func(region, id string) any{
	func(region, _ string) any { // in another region, where it is no load that is told of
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
	func(region, _ string) any { return p.Enact{Plan: p.Plan{Service: region + "/s1", Generation: 1 << 40}} }, // no client makes plans
}

// call is for so much work as the time of the day asks for. The units of many calls come to a load between 40 and 120 a second for
// the first service, and less for the others.
func (w *workload) call(c *labs.Client) p.Call {
	region := slices.Index(w.layout.Regions, c.Region)
	if c.Rand.IntN(abroadEach) == 0 {
		region = c.Rand.IntN(len(w.layout.Regions))
	}
	time := (int(c.Number) + dayLasts*region/len(w.layout.Regions)) % dayLasts
	noon := 1000 - 1000*max(2*time-dayLasts, dayLasts-2*time)/dayLasts // of a thousand
	service, units := 1, 1700+3300*noon/1000                           // in thousandths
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

// machines is a request to any machine of the client's region, and after silence to the others.
func (w *workload) machines(c *labs.Client, body any) labs.Request {
	return to(w.layout.Machines[c.Region], c, body)
}

func to(all []nodes.ID, c *labs.Client, body any) labs.Request {
	first := c.Rand.IntN(len(all))
	return labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: retryAfter, Deadline: time.Second}
}

// Done notes what an operator was told, and what of the final reads is done.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	if out, ok := op.Out.(p.Wanted); ok && op.In.(p.Want).Class == "gold" {
		w.wanted[c.ID] = out.Generation
	}
	if op.Phase == history.Final && op.Outcome == history.OK {
		w.final[c.ID]++
	}
}
