package labs_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func TestOptionsAboveTheirLimitsAreRefusedBeforeAnythingIsBuilt(t *testing.T) {
	lab := labs.Lab{Topology: func(int) (nodes.Topology, error) { panic("a topology was built") }}
	for name, o := range map[string]labs.Options{
		"nodes": {Nodes: 999_999}, "clients": {Clients: 1 << 30}, "rate": {Rate: 1 << 30},
		"time": {Time: 1 << 62}, "calm": {Calm: 2 * time.Hour},
	} {
		_, err := labs.Do(context.Background(), lab, o)
		if !errors.As(err, new(*labs.Invalid)) || !strings.HasPrefix(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestASavedRunAboveTheLimitsIsRefused(t *testing.T) {
	o := options("none")
	o.Time, o.Calm, o.Rate = time.Second, time.Second, 10
	run := do(t, o)
	folder := func(name string) func(string) error {
		return func(dir string) error {
			return errors.Join(os.Remove(filepath.Join(dir, name)), os.Mkdir(filepath.Join(dir, name), 0o777))
		}
	}
	for want, damage := range map[string]func(dir string) error{
		"nodes 999999: the limit":            replaceMatch("run.json", `"nodes": \d+`, `"nodes": 999999`),
		"clients -1: it may not":             replaceMatch("run.json", `"clients": \d+`, `"clients": -1`),
		"end_ns 1000000h0m0s: the limit":     replaceMatch("run.json", `"end_ns": \d+`, `"end_ns": 3600000000000000000`),
		"return 1000000h0m0s: the limit":     replaceMatch("history.jsonl", `"return":\d+`, `"return":3600000000000000000`),
		"limit of 512 MiB":                   cut("run.json", 600<<20),
		"run.json: it is not a regular":      folder("run.json"),
		"history.jsonl: it is not a regular": folder("history.jsonl"),
	} {
		dir := save(t, run)
		if err := damage(dir); err != nil {
			t.Fatal(err)
		}
		if _, _, _, err := labs.Load(dir, []labs.Lab{register.Lab()}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, not %s", err, want)
		}
	}
}

func TestTheDiskModelReachesTheRuntimeAlsoInAReplay(t *testing.T) {
	var got []string
	recording := func(spec nodes.Spec) (labs.Cluster, error) {
		got = append(got, spec.DiskModel)
		return start(spec)
	}
	o := options("none")
	o.Time, o.Calm, o.DiskModel, o.Start = time.Second, time.Second, "strict", recording
	again := reloaded(t, do(t, o), register.Lab()).Anew()
	again.Start = recording
	if do(t, again); strings.Join(got, " ") != "strict strict" {
		t.Errorf("%q", got)
	}
}

func TestARunNeedsNoObserverOnTheSimulator(t *testing.T) {
	lab := register.Lab()
	topology, _ := lab.Topology(0)
	c, err := start(nodes.Spec{System: lab.System, Topology: topology})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Run(time.Second); err != nil {
		t.Error(err)
	}
}
