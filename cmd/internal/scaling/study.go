package scaling

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/internal/pool"
	"faultlab/labs"
	"faultlab/nodes"
)

const (
	maxClients      = 4096 // per shard
	parallelClients = 2048 // a cluster with more clients needs gigabytes, so it runs alone

	// A point is saturated from this utilization, or if twice the clients gain less than minGain. All are percentages.
	busyNode    = 95
	busyMachine = 85
	minGain     = 5
)

// A Study measures one cluster for each combination of Shards and Cross. Zero settings select the design's defaults.
type Study struct {
	Lab   labs.Lab
	On    string // the name of the runtime
	Start func(nodes.Spec) (labs.Cluster, error)
	Real  bool // the runtime uses real time

	Shards, Cross []int
	Clients       int // per shard; 0 doubles the clients until the clusters are saturated
	Time          time.Duration
	Split         bool // also measure a hot shard that splits
}

// A Result is the outcome of a [Study]. Points are ordered by Cross, and then by Shards.
type Result struct {
	Format         int           `json:"format"`
	Lab            string        `json:"lab"`
	On             string        `json:"on"`
	Unit           string        `json:"unit"`
	Clients        int           `json:"clients_per_shard"` // of the first point
	Time           time.Duration `json:"time_ns"`
	Load           string        `json:"load"`
	CostModel      string        `json:"cost_model"`
	Bottleneck     string        `json:"bottleneck"`
	MachineLimited bool          `json:"machine_limited"`
	Points         []*Point      `json:"points"`
	Split          *Split        `json:"split,omitempty"`
}

// setDefaults fills in the zero settings. Real clusters get less load, because they share one machine.
func (s *Study) setDefaults() {
	design := s.Lab.Scaling
	shards, cross := []int{1, 2, 4, 8, 16}, []int{0, 10, 50}
	if s.Real {
		shards, cross = shards[:2], cross[:2]
		s.Clients = cmp.Or(s.Clients, 64)
		s.Time = cmp.Or(s.Time, 2*time.Second)
	}
	s.Clients = cmp.Or(s.Clients, design.Clients)
	s.Time = cmp.Or(s.Time, design.Time)
	if s.Shards == nil {
		s.Shards = slices.DeleteFunc(shards, func(n int) bool { return n > design.MaxShards })
	}
	if s.Cross == nil {
		s.Cross = slices.DeleteFunc(cross, func(n int) bool { return n > 0 && !design.Spans })
	}
}

// points checks the settings, and returns the points to measure.
func (s *Study) points() (all []*Point, err error) {
	design := s.Lab.Scaling
	for _, cross := range slices.Compact(slices.Sorted(slices.Values(s.Cross))) {
		for _, shards := range slices.Compact(slices.Sorted(slices.Values(s.Shards))) {
			switch {
			case shards < 1 || shards > design.MaxShards:
				return nil, usage.Errorf("--shards %d: it must be from 1 to %d for %s", shards, design.MaxShards, s.Lab.Name)
			case cross < 0 || cross > 100:
				return nil, usage.Errorf("--cross %d: it must be a percentage from 0 to 100", cross)
			case cross > 0 && !design.Spans:
				return nil, usage.Errorf("--cross %d: no request of %s spans %ss", cross, s.Lab.Name, design.Unit)
			case cross == 0 || shards > 1:
				all = append(all, &Point{Shards: shards, Cross: cross, Clients: s.Clients})
			}
		}
	}
	switch {
	case all == nil:
		return nil, usage.Errorf("--cross needs --shards 2 or more")
	case s.Split && design.SplitKnob == "":
		return nil, usage.Errorf("--split: the %ss of %s never split", design.Unit, s.Lab.Name)
	case s.Clients < 1 || s.Clients > maxClients:
		return nil, usage.Errorf("--clients %d: it must be from 1 to %d", s.Clients, maxClients)
	case s.Time < 0 || s.Time > time.Minute:
		return nil, usage.Errorf("--time %s: it must be positive and at most 1m", phrase.Duration(s.Time))
	}
	return all, nil
}

// Run measures all points. It calls progress with a description of the point that it waits for.
func (s Study) Run(ctx context.Context, progress func(string)) (*Result, error) {
	fixedClients := s.Clients != 0
	s.setDefaults()
	points, err := s.points()
	if err != nil {
		return nil, err
	}
	for pending := points; len(pending) > 0; pending = doubleClients(pending) {
		if err := s.measureAll(ctx, pending, progress); err != nil {
			return nil, err
		}
		if fixedClients {
			break
		}
	}
	compareWithLinear(points)
	r := s.result(points)
	if s.Split {
		progress("a hot " + r.Unit)
		r.Split, err = s.measureSplit(ctx)
		if err != nil {
			return nil, fmt.Errorf("measure a hot %s: %w", r.Unit, err)
		}
	}
	return r, ctx.Err()
}

// measureAll measures each point once. A point that has a rate was measured before, with half as many clients.
func (s *Study) measureAll(ctx context.Context, points []*Point, progress func(string)) error {
	if s.Real || slices.ContainsFunc(points, func(p *Point) bool { return p.Clients*p.Shards > parallelClients }) {
		ctx = pool.WithJobs(ctx, 1)
	}
	measure := func(ctx context.Context, p *Point) (*Point, error) {
		fresh := &Point{Shards: p.Shards, Cross: p.Cross, Clients: p.Clients}
		return fresh, s.measure(ctx, fresh)
	}
	for p, wait := range pool.Start(ctx, len(points), slices.Values(points), measure) {
		name := fmt.Sprintf("%s, %d%% cross, %s each",
			plural.Count(p.Shards, s.Lab.Scaling.Unit), p.Cross, plural.Count(p.Clients, "client"))
		progress(fmt.Sprintf("cluster %d of %d: %s", slices.Index(points, p)+1, len(points), name))
		fresh, err := wait()
		if err != nil {
			return fmt.Errorf("measure %s: %w", name, err)
		}
		fresh.Saturated = fresh.Saturated || 100*fresh.Rate < (100+minGain)*p.Rate
		*p = *fresh
	}
	return ctx.Err()
}

// doubleClients returns the points to measure again, with twice the clients: all that share their Cross with an
// unsaturated point. Points that are compared need equal clients per shard, because a longer queue makes larger batches.
func doubleClients(points []*Point) (again []*Point) {
	for _, p := range points {
		unsaturated := slices.ContainsFunc(points, func(o *Point) bool { return o.Cross == p.Cross && !o.Saturated })
		if unsaturated && 2*p.Clients <= maxClients {
			p.Clients *= 2
			again = append(again, p)
		}
	}
	return again
}

// compareWithLinear sets Linear. Without saturation, a rate would only show the number of clients.
func compareWithLinear(points []*Point) {
	base := points[0]
	for _, p := range points {
		if p.Cross != base.Cross {
			base = p
		}
		if p.Saturated && base.Saturated {
			p.Linear = 100 * p.Rate * base.Shards / (base.Rate * p.Shards)
		}
	}
}

// result adds the settings, the cost model and the bottleneck to the measured points.
func (s *Study) result(points []*Point) *Result {
	design := s.Lab.Scaling
	r := &Result{
		Format: labs.Format, Lab: s.Lab.Name, On: s.On, Unit: design.Unit, Clients: points[0].Clients, Time: s.Time,
		Load: design.About, Bottleneck: design.Bottleneck, Points: points,
		CostModel: fmt.Sprintf("Time is simulated. A node needs %d µs of CPU time per received message, whatever its "+
			"size. An fsync takes 0.5 ms, and covers all waiting writes. Links keep messages in order, and have "+
			"unlimited bandwidth. Round trips: 0.6 ms in a zone, 1 ms between zones", handling.Microseconds()),
	}
	for _, trip := range design.Topology(1).RoundTrips {
		r.CostModel += fmt.Sprintf(", %d ms %s–%s", trip.Time.Milliseconds(), trip.A, trip.B)
	}
	r.CostModel += "."
	if s.Real {
		r.CostModel = fmt.Sprintf("Time and fsyncs are real. All nodes, the clients and lab share one disk and %s. "+
			"Messages between regions are delayed as with --on sim.", plural.Count(runtime.NumCPU(), "core"))
	}
	busiest := slices.MaxFunc(points, func(a, b *Point) int { return a.CPU - b.CPU })
	switch {
	case busiest.CPU < busyMachine && busiest.Saturated:
		r.Bottleneck = "No CPU was found saturated, but more clients did not raise the rate."
	case !busiest.Saturated:
		r.Bottleneck = "No CPU was found saturated, so more --clients may raise these rates. " +
			"The design has these limits: " + design.Bottleneck
	case s.Real:
		r.MachineLimited = true
		r.Bottleneck = fmt.Sprintf("This machine is the limit: its cores were up to %d%% busy. "+
			"--on sim gives each node a core and a disk of its own.", busiest.CPU)
	}
	return r
}
