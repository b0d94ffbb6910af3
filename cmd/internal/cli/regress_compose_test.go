package cli

import (
	"bytes"
	"encoding/xml"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/sim"
)

func TestAFixCanBeTriedWithSetInAReplayAndARegression(t *testing.T) {
	shop(t)
	typeShop(t, Failed, losingRun+",password=x")
	shrunk := typeShop(t, Failed, "lab shrink --save regress/lost")
	wantAll(t, shrunk, "with 0 faults, again in case the violation depends on timing")
	text, err := os.ReadFile("regress/lost.yaml")
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, string(text), "counts from the end of the 2s warm-up")

	wantAll(t, typeShop(t, Failed, "lab replay --set password=y"), "durable=no, password=y", "--set password=y")
	wantAll(t, typeShop(t, Held, "lab replay --set durable=yes"), "durable=yes, password=y")
	wantAll(t, typeShop(t, Failed, "lab regress regress --set password=y"), "lost.yaml --set password=y")
	wantAll(t, typeShop(t, Held, "lab regress regress --set durable=yes"), "at most 4 runs", ": pass", "1 pass")
	wantAll(t, typeShop(t, Usage, "lab regress regress --set durable"), "NAME=VALUE")
	wantAll(t, typeShop(t, Usage, "lab regress regress --set durable=yes --note"), "--note")

	var out bytes.Buffer
	a := &app{name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}, progress: true}
	a.fakeCompose = func(spec nodes.Spec) (labs.Cluster, error) {
		time.Sleep(110 * time.Millisecond) // the progress line changes at most every 100 ms
		return startShop(spec)
	}
	a.run(t.Context(), []string{"regress", "regress"})
	if !strings.Contains(out.String(), "\rregress/lost.yaml: ") {
		t.Errorf("no progress is shown: %q", &out)
	}

	typeShop(t, Held, "lab run register --nemesis none --time 2s")
	wantAll(t, typeShop(t, Usage, "lab replay --set a=b"), "only to the run of a compose file")
}

func TestJUnitHasTheDurationOfARealTimeRunOnly(t *testing.T) {
	shop(t)
	took := func(line string) float64 {
		var suite junit.Suite
		out := typeShop(t, Held, line+" --nemesis none --time 5s --format junit")
		if err := xml.Unmarshal([]byte(out), &suite); err != nil {
			t.Fatal(err)
		}
		seconds, _ := strconv.ParseFloat(suite.Time, 64)
		return seconds
	}
	if onContainers, simulated := took("lab run app"), took("lab run register"); onContainers < 5 || simulated != 0 {
		t.Errorf("%v s on containers, %v s in the simulator", onContainers, simulated)
	}
}

// strayCluster is a cluster whose services never write to their volumes.
type strayCluster struct {
	*sim.Cluster
	spec nodes.Spec
}

func (c strayCluster) Close() error {
	for _, id := range c.spec.Topology.IDs() {
		c.spec.Observer.Event(c.Now(), id, docker.Unwritten{Volumes: []string{"/data"}, Outside: []string{"/tmp/set"}})
	}
	return c.Cluster.Close()
}

func TestAPowerLossOfUnwrittenVolumesIsNotAPass(t *testing.T) {
	shop(t)
	start := func(spec nodes.Spec) (labs.Cluster, error) {
		c, err := startShop(spec)
		return strayCluster{c.(*sim.Cluster), spec}, err
	}
	const warning, reason = "db1 never wrote to a volume (/data)", "tested nothing about durability"
	out := typeWith(t, t.Context(), start, Unknown, "lab run app --nemesis power-loss --time 20s --rate 30")
	wantAll(t, out, warning, "it wrote to /tmp/set", reason)
	wantAll(t, typeShop(t, Unknown, "lab check"), warning, reason)
	page, err := os.ReadFile(strings.TrimSpace(typeShop(t, Held, "lab report")))
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, string(page), "it wrote to /tmp/set", reason)
}
