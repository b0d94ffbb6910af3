package scaling

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	q "faultlab/nodes/designs/queue"
)

func simulated(lab labs.Lab, shards ...int) Study {
	start := func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }
	return Study{Lab: lab, On: "sim", Start: start, Shards: shards, Cross: []int{0}, Clients: 8}
}

func run(t *testing.T, s Study) *Result {
	t.Helper()
	r, err := s.Run(t.Context(), func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func printed(r *Result) string {
	var text strings.Builder
	r.Print(terminal.NewPrinter(&text, terminal.Screen{Width: 80}))
	return text.String()
}

func TestThroughputAndLatencyObeyLittlesLaw(t *testing.T) {
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		points := run(t, simulated(lab, 1, 2)).Points
		for _, p := range points {
			perShard := float64(p.Rate) * p.Kinds[0].P50.Seconds() / float64(p.Shards)
			if perShard < 6.5 || perShard > 9.5 || p.Failed > 0 || 100*p.Rate < 80*p.Shards*points[0].Rate {
				t.Errorf("%s: 8 clients have %.1f requests in flight: %+v", lab.Name, perShard, p)
			}
		}
	}
}

func TestUnsaturatedClustersAreNotComparedWithLinear(t *testing.T) {
	r := run(t, simulated(multimaster.Lab(), 1, 2))
	if p := r.Points[1]; p.Clients != 8 || p.Saturated || p.Linear != 0 {
		t.Errorf("got %+v", p)
	}
	if text := printed(r); strings.Contains(text, "100%") || bytes.Contains(r.Plot(), []byte("linear")) {
		t.Errorf("the plot or this text compares with linear:\n%s", text)
	}
}

func TestClientsDoubleUntilACPUIsSaturated(t *testing.T) {
	s := simulated(multimaster.Lab(), 1, 2)
	s.Clients, s.Lab.Scaling.Clients, s.Time = 0, 16, 100*time.Millisecond
	for _, p := range run(t, s).Points {
		if p.Clients <= 16 || p.CPU < busyNode || p.Linear < 80 {
			t.Errorf("got %+v", p)
		}
	}
}

func TestClientsDoubleUntilThroughputStopsRising(t *testing.T) {
	s := slowed(simulated(multimaster.Lab(), 1)) // the study underestimates the utilization
	s.Clients, s.Lab.Scaling.Clients, s.Time = 0, 2, time.Second
	if p := run(t, s).Points[0]; !p.Saturated || p.CPU >= busyNode || p.Clients < 8 || p.Clients > 64 {
		t.Errorf("got %+v", p)
	}
}

// slowed gives a study slow nodes, which few clients saturate.
func slowed(s Study) Study {
	s.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		spec.Handling *= 25
		return sim.Start(spec)
	}
	return s
}

func TestFurtherShardsAddCapacity(t *testing.T) {
	for shards, lab := range map[int]labs.Lab{4: settlement.Lab(), 8: queue.Lab()} {
		s := slowed(simulated(lab, 1, shards))
		s.Clients = 64
		points := run(t, s).Points
		if one, many := points[0], points[1]; 100*many.Rate < 80*shards*one.Rate {
			t.Errorf("%s: %d requests/s on one shard, %d on %d", lab.Name, one.Rate, many.Rate, shards)
		}
	}
}

func TestSplitOfAHotShardRaisesThroughput(t *testing.T) {
	s := simulated(multimaster.Lab(), 1)
	s.Clients, s.Split, s.Time = 48, true, 20*time.Millisecond
	slowQueue := slowed(simulated(queue.Lab(), 1))
	slowQueue.Clients, slowQueue.Split = 128, true
	for _, s := range []Study{s, slowQueue} {
		r := run(t, s)
		if text := printed(r); 10*r.Split.After.Rate < 13*r.Split.Before.Rate || !strings.Contains(text, "before") {
			t.Error(text)
		}
	}
}

func TestMirroredRateIsThatOfTheSlowestMirror(t *testing.T) {
	s := simulated(queue.Lab(), 1)
	s.Time = 3 * time.Second
	if p := run(t, s).Points[0]; 10**p.Mirrored < 8*p.Rate || 10**p.Mirrored > 12*p.Rate {
		t.Errorf("%d requests/s, of which %d are mirrored", p.Rate, *p.Mirrored)
	}
	count := s.Lab.Scaling.Mirrored
	s.Lab.Scaling.Mirrored = func(reply any) int {
		if reply.(q.Described).Region == "C" {
			return 7
		}
		return count(reply)
	}
	if r := run(t, s); *r.Points[0].Mirrored != 0 || !strings.Contains(printed(r), "mirrored/s") {
		t.Errorf("with a stuck mirror:\n%s", printed(r))
	}
}

func TestSpanningRequestsAreASlowerKind(t *testing.T) {
	for _, lab := range []labs.Lab{multimaster.Lab(), settlement.Lab()} {
		s := simulated(lab, 2)
		s.Cross = []int{100, 0}
		r := run(t, s)
		local, spanning := r.Points[0].Kinds[0], r.Points[1].Kinds[0]
		if len(r.kinds()) != 2 || spanning.P50 <= local.P50 {
			t.Errorf("%s: local %+v, spanning %+v", lab.Name, local, spanning)
		}
		if !reflect.DeepEqual(r, run(t, s)) {
			t.Errorf("%s: two studies differ", lab.Name)
		}
		if text := printed(r); !strings.Contains(text, spanning.Kind) {
			t.Errorf("the text lacks %q:\n%s", spanning.Kind, text)
		}
		if err := xml.Unmarshal(r.Plot(), new(struct{})); err != nil {
			t.Errorf("%s: plot: %v", lab.Name, err)
		}
	}
}

func TestQueueLoadUsesTheRequestedNumberOfShards(t *testing.T) {
	for _, shards := range []int{3, 5, 8} {
		lab, used := queue.Lab(), map[q.Shard]bool{}
		lab.Display.KindOf = func(nodes.Topology) func(*history.Op) string {
			return func(op *history.Op) string { used[op.Out.(q.SendOK).Shard] = true; return "" }
		}
		run(t, simulated(lab, shards))
		if len(used) != shards {
			t.Errorf("want %d shards, got %v", shards, used)
		}
	}
}

// This test complements the store's check O13.
func TestMessageCostIsIndependentOfRangeCount(t *testing.T) {
	messages := func(ranges int) float64 {
		s := simulated(multimaster.Lab(), ranges)
		system, meter := labstest.Metered(s.Lab.System)
		s.Lab.System = system
		s.Time = time.Second
		s.Start = func(spec nodes.Spec) (labs.Cluster, error) {
			c, err := sim.Start(spec)
			c.After(s.Lab.Defaults.WarmUp+s.Lab.Scaling.RampUp, func() { meter.Messages = 0 })
			return c, err
		}
		rate := run(t, s).Points[0].Rate
		return float64(meter.Messages) / float64(rate)
	}
	if two, four := messages(2), messages(4); four > 1.03*two {
		t.Errorf("a transaction takes %.2f messages on two ranges, and %.2f on four", two, four)
	}
}

func TestBottleneckFollowsMeasuredCPU(t *testing.T) {
	for _, c := range []struct {
		real bool
		cpu  int
		want string
	}{
		{false, 40, "No CPU"}, {false, 97, queue.Lab().Scaling.Bottleneck}, {true, 40, "No CPU"}, {true, 97, "This machine"},
	} {
		s := Study{Lab: queue.Lab(), Real: c.real}
		r := s.result([]*Point{{CPU: 10}, {CPU: c.cpu, Saturated: c.cpu > busyNode}})
		if r.MachineLimited != (c.want == "This machine") || !strings.HasPrefix(r.Bottleneck, c.want) {
			t.Errorf("%+v: %+v", c, r)
		}
	}
}

func TestStudyReportsWhyItCannotMeasure(t *testing.T) {
	for want, change := range map[string]func(*Study){
		"from 1 to 16":      func(s *Study) { s.Shards = []int{17} },
		"from 0 to 100":     func(s *Study) { s.Cross = []int{-1} },
		"needs --shards 2":  func(s *Study) { s.Cross = []int{10} },
		"queue spans":       func(s *Study) { s.Lab, s.Cross = queue.Lab(), []int{10} },
		"--clients -1":      func(s *Study) { s.Clients = -1 },
		"never split":       func(s *Study) { s.Lab, s.Split = settlement.Lab(), true },
		"may cause a split": func(s *Study) { s.Clients, s.Split = 1, true },
		"at most 1m":        func(s *Study) { s.Time = time.Hour },
		ErrStalled.Error():  func(s *Study) { s.Lab.Outcome = func(_, _ any) history.Outcome { return history.Failed } },
	} {
		s := simulated(multimaster.Lab(), 1)
		change(&s)
		if _, err := s.Run(t.Context(), func(string) {}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := simulated(queue.Lab(), 1, 2).Run(ctx, func(string) { cancel() }); !errors.Is(err, context.Canceled) {
		t.Errorf("after an interrupt: %v", err)
	}
}
