// Package composetest injects faults into containers from a Go test, and checks the operations that the test records.
//
//	func TestWritesSurvivePartitions(t *testing.T) {
//		c := composetest.Start(t, "compose.yaml", nil)
//		db := connect(c.Addr("n1", 8000))
//		c.Nemesis("partition", "kill")
//		for i := range 1000 {
//			call := c.Call(0, composetest.Op{F: "write", Key: "x", Value: i})
//			call.End(nil, db.Write("x", i))
//			call = c.Call(0, composetest.Op{F: "read", Key: "x"})
//			call.End(db.Read("x"))
//		}
//		c.Check("kv")
//	}
//
// The package needs a Docker engine on the same Linux machine. Without one the test fails, unless
// [Options.SkipWithoutDocker] is set. No TestMain is needed: the helper containers run a copy of the test binary, which
// this package takes over before any test starts. [Simulate] runs Go services in the simulator, and needs no Docker.
//
// Functions that can fail call t.Fatal, so only the test's own goroutine may call them. [Cluster.Call] and the methods
// of [Call] are safe for concurrent use. docs/guides/go-test.md is the manual.
package composetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// Options are the optional arguments of [Start] and [Adopt]. A nil pointer is the same as the zero value.
type Options struct {
	// Seed decides the order, targets and durations of faults, where the test does not specify them. 0 means 1. The
	// environment variable LAB_SEED overrides it.
	Seed uint64
	// Store is the folder in which a failed test saves its run folder. The default is a new temporary folder, which is kept.
	Store string
	// SkipWithoutDocker skips the test on a machine that cannot run the containers. By default the test fails there. The
	// option has no effect if the environment variable LAB_DOCKER is set.
	SkipWithoutDocker bool

	// These fields apply only to Start.
	Overrides       []string          // further compose files
	Set             map[string]string // variables of the files, as --set gives them
	AllowHostAccess bool              // permits privileged containers, host networking and the Docker socket
}

// A Cluster is the running containers of one test.
type Cluster struct {
	t       testing.TB
	options Options
	system  *compose.System
	lab     labs.Lab

	containers containers
	orders     chan func(*labs.Helm) // executed on the loop of the run
	done       chan struct{}         // closed when the run is over
	run        *labs.Run             // valid once done is closed, as is err
	err        error
	ended      bool // the test has ended the run

	recorder   history.Recorder
	judge      func(*history.History) history.Result // nil unless Check has been called
	background *background                           // nil unless Nemesis is active
}

// containers lists the methods of a running compose.System that this package needs beyond labs.Cluster.
type containers interface {
	Elapsed() time.Duration
	Hosts() map[string]netip.Addr
	Published(nodes.ID) map[string]netip.AddrPort
	Ready(context.Context, nodes.ID) error
	Running(nodes.ID) bool
	Exited() []nodes.ID
	BootAll(context.Context, []nodes.ID) error
}

// Start starts the services of a compose file, and returns when they are ready. Ports are published on free loopback
// ports, so tests may run in parallel. The containers are removed when the test ends. The file's x-lab section may name
// roles, faults, and services that are exempt from faults; its workload and its client are not used.
func Start(t testing.TB, path string, o *Options) *Cluster {
	t.Helper()
	o = cmp.Or(o, &Options{})
	system, err := compose.Load(t.Context(), append([]string{path}, o.Overrides...), compose.Options{
		Set: o.Set, AllowHostAccess: o.AllowHostAccess, Manual: true, Note: func(text string) { t.Log("lab:", text) },
	})
	stopAfter(t, err, *o)
	return start(t, system, *o)
}

// Adopt returns a Cluster of running containers that the test has created, for example with testcontainers-go.
// containers maps the name by which faults refer to a container to its id. When the test ends, all faults are healed and
// the containers keep running. Register their own cleanup before calling Adopt, so that it runs afterwards.
func Adopt(t testing.TB, containers map[string]string, o *Options) *Cluster {
	t.Helper()
	system, err := compose.Adopt(t.Name(), containers)
	if err != nil {
		t.Fatalf("composetest: %v", err)
	}
	return start(t, system, *cmp.Or(o, &Options{}))
}

// start launches a run that the test controls, and returns when the run accepts faults.
func start(t testing.TB, system *compose.System, o Options) *Cluster {
	t.Helper()
	t.Cleanup(func() { system.Close() })
	o.Seed, _ = chooseSeed(t, o.Seed)
	c := &Cluster{t: t, options: o, system: system, orders: make(chan func(*labs.Helm)), done: make(chan struct{})}
	c.lab = c.judged(system.Lab())
	run := labs.Options{
		Seed: o.Seed, Time: 24 * time.Hour, On: "docker", Real: true, Beyond: true, Subject: system,
		Hooks: labs.Hooks{Steer: c.steer},
		Start: func(spec nodes.Spec) (labs.Cluster, error) {
			cluster, err := system.Start(context.Background(), spec)
			c.containers, _ = cluster.(containers)
			return cluster, err
		},
	}
	go func() {
		defer close(c.done)
		defer labs.Recover(&c.err)
		c.run, c.err = labs.Do(context.Background(), c.lab, run)
	}()
	err := c.do(func(*labs.Helm) error { return nil })
	stopAfter(t, err, o)
	c.recorder.Now = c.containers.Elapsed
	t.Cleanup(c.cleanUp)
	return c
}

// stopAfter ends the test if the containers could not be started. It does nothing if err is nil.
func stopAfter(t testing.TB, err error, o Options) {
	t.Helper()
	switch needsDocker := errors.As(err, new(*docker.Cannot)); {
	case needsDocker && o.SkipWithoutDocker && os.Getenv("LAB_DOCKER") == "":
		fmt.Fprintf(os.Stderr, "SKIPPED: %s needs Docker: %v\n", t.Name(), err) // go test shows a skip only with -v
		t.Skipf("SKIPPED: this test needs Docker: %v", err)
	case needsDocker && !o.SkipWithoutDocker:
		t.Fatalf("composetest: %v\nto skip the test on such a machine, set Options.SkipWithoutDocker", err)
	case err != nil:
		t.Fatalf("composetest: %v", err)
	}
}

// chooseSeed returns the seed of LAB_SEED if that is set, and otherwise the given seed, or 1 for 0.
func chooseSeed(t testing.TB, given uint64) (seed uint64, overridden bool) {
	t.Helper()
	text := os.Getenv("LAB_SEED")
	if text == "" {
		return cmp.Or(given, 1), false
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("composetest: LAB_SEED=%s: it must be a whole number", text)
	}
	return seed, true
}

// steer executes the test's pending request, if there is one.
func (c *Cluster) steer(helm *labs.Helm) {
	select {
	case order := <-c.orders:
		order(helm)
	default:
	}
}

// do calls f on the run's event loop, and returns the error from f.
func (c *Cluster) do(f func(*labs.Helm) error) error {
	result := make(chan error, 1)
	select {
	case c.orders <- func(helm *labs.Helm) { result <- f(helm) }:
		select {
		case err := <-result:
			return err
		case <-c.done:
		}
	case <-c.done:
	}
	if len(result) > 0 {
		return <-result
	}
	return cmp.Or(c.err, errors.New("the cluster has ended and cannot be used after Check"))
}

// Addr returns the address, as HOST:PORT, at which this machine reaches a TCP port of a service. That is the published
// address if the port is published, and the container's own address otherwise. Partitions never cut it off.
func (c *Cluster) Addr(service string, port int) string {
	c.t.Helper()
	if address, ok := c.containers.Published(nodes.ID(service))[fmt.Sprint(port, "/tcp")]; ok {
		return address.String()
	}
	address, ok := c.containers.Hosts()[service]
	if !ok || port < 1 || port > 65535 {
		c.t.Fatalf("composetest: there is no address for port %d of service %q; the services are %v", port, service, c.services())
	}
	return netip.AddrPortFrom(address, uint16(port)).String()
}

func (c *Cluster) services() []nodes.ID {
	topology, _ := c.lab.Topology(0) // it fails only for other numbers
	return topology.IDs()
}

// end heals all faults, adds the recorded operations to the history, and waits until the run has been judged.
func (c *Cluster) end() error {
	c.ended = true
	c.stopNemesis()
	err := c.do(func(helm *labs.Helm) error {
		helm.History().Ops = c.operations()
		return helm.End()
	})
	<-c.done
	return cmp.Or(c.err, err)
}

// cleanUp ends a run that the test has not checked. If the test has failed, it saves the faults and the services' logs.
func (c *Cluster) cleanUp() {
	if c.ended {
		return
	}
	if err := c.end(); err != nil {
		c.t.Errorf("composetest: %v", err)
	} else if c.t.Failed() {
		c.t.Logf("composetest: the faults and logs of seed %d\n%s", c.options.Seed, c.save())
	}
}
