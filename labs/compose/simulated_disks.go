package compose

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"sync"
	"syscall"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/filecache"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file lets most runs of a simulated System skip the first start of its images, such as PostgreSQL's initdb.
//
// lab starts the services once, with a fixed seed and without the client, kills them some time after they are ready, and
// copies their volumes. That copy is a function of the System, so a run is the same whether it makes the copy or finds
// it in the cache. Costs are counted in system calls, because no decision may depend on real time.

const (
	// firstStartEvery is coprime to the number of turns of "all", so that each generator of faults meets first starts.
	firstStartEvery = 5
	// cheapStart is the number of system calls below which a first start is not worth skipping.
	cheapStart = 10_000
	// settleTime is how long the services run between their health checks and the copy. A check may pass too early, as
	// pg_isready does for the temporary server that runs an image's initialization scripts.
	settleTime = 10 * time.Second

	maxVolumeBytes = 512 << 20 // of all services
	diskCacheBytes = 1 << 30
)

// testsFirstStart reports whether simulated runs with this seed always start with empty volumes.
func testsFirstStart(seed uint64) bool { return seed%firstStartEvery == 1 }

// NeedsFirstStart returns the value of Options.FirstStart for a regression of a run of the lab. It is true if the run's
// seed has a first start, or if the run sets one of x-lab.knobs, which may have caused a first start.
func NeedsFirstStart(lab labs.Lab, run *labs.Run) bool {
	d := descriptionOf(lab)
	isSet := func(k file.Knob) bool { _, set := run.Topology.Knobs[k.Name]; return set }
	return !d.InitializedDisks || testsFirstStart(run.Options.Seed) || slices.ContainsFunc(d.Knobs, isSet)
}

// An initialization is the result of the first start of a System. The zero value stands for a start that failed.
type initialization struct {
	FirstCalls   int64         // the system calls of the first start
	RestartCalls int64         // those of a start from Volumes
	Took         time.Duration // the virtual time at which Volumes were copied
	Volumes      gosim.Volumes // nil unless a start from them works, and is much cheaper
}

// An initializer holds the initialization of a System for its concurrent runs.
type initializer struct {
	mu     sync.Mutex
	result *initialization // nil until it is known
}

// errCostlyStart ends a start from initialized volumes that saves too little.
var errCostlyStart = errors.New("the services made too many system calls before they were ready")

// runsImages reports whether the System is simulated and has a service that runs an image.
func (s *System) runsImages() bool { return len(s.about.Images) > 0 }

// canReuseVolumes reports whether the volumes hold all that the first start leaves for a later start. A one-shot service
// would run twice, and the assertions of the first start would be missing. A service without a volume would lose its
// files while its peers keep theirs. An image without a health check may be ready long before it is initialized.
func (s *System) canReuseVolumes() bool {
	hasJobs := len(s.simulation.services) > len(s.about.Services)
	if !s.runsImages() || hasJobs || s.about.expectsAssertions() || s.about.LinksSDK {
		return false
	}
	for _, service := range s.simulation.services {
		hasVolume := slices.ContainsFunc(service.Mounts, gosim.Mount.IsVolume)
		plan := s.simulation.plans[service.ID]
		lacksCheck := plan.runsImage && plan.health == nil
		if !hasVolume || lacksCheck || slices.ContainsFunc(service.Mounts, isWritableFolder) {
			return false
		}
	}
	return true
}

// isWritableFolder reports whether a mount is the copy of a real folder in which the service may write.
func isWritableFolder(m gosim.Mount) bool {
	info, err := os.Stat(m.Source)
	return err == nil && info.IsDir() && !m.ReadOnly
}

// initializationFor returns the initialization from which a run starts, or nil if the run has a first start. tuned is the
// System with the run's knobs.
func (s *System) initializationFor(ctx context.Context, spec nodes.Spec, tuned *System) (*initialization, error) {
	// Under the strict model, a power loss may undo the files that the first start has not synced.
	keepsUnsynced := spec.DiskModel == "strict" && !s.file.Settings.DurableStart
	if !s.about.InitializedDisks || testsFirstStart(spec.Seed) || keepsUnsynced {
		return nil, nil
	}
	if !slices.EqualFunc(s.simulation.services, tuned.simulation.services, differOnlyInArguments) {
		return nil, nil
	}
	made, err := s.initialization(ctx)
	if err != nil || made.Volumes == nil {
		return nil, err
	}
	return made, nil
}

// differOnlyInArguments reports whether two services have the same variables and files. Images take the settings of their
// initialization from those, whereas a server reads its arguments at each start.
func differOnlyInArguments(a, b gosim.Service) bool {
	a.Program.Args = b.Program.Args
	sameRoot := a.Root == b.Root
	a.Root, b.Root = nil, nil
	return sameRoot && reflect.DeepEqual(a, b)
}

// initialization returns the initialization of the System, from memory, from the user's cache, or from a first start.
func (s *System) initialization(ctx context.Context) (*initialization, error) {
	s.initializer.mu.Lock()
	defer s.initializer.mu.Unlock()
	if s.initializer.result != nil {
		return s.initializer.result, nil
	}
	c, err := s.newUnobserved(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	key, err := c.initializationKey()
	if err != nil {
		return nil, err
	}
	made, cache := new(initialization), filecache.User("disks", diskCacheBytes)
	if !cache.Fetch(key, made.read) {
		made, err = c.initialize(ctx)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err == nil:
			cache.Keep(key, made.write)
		case !errors.As(err, new(*labs.Invalid)): // a service that does not start is reported by the runs
			return nil, err
		}
	}
	s.initializer.result = made
	return made, nil
}

// newUnobserved returns a cluster that belongs to no run.
func (s *System) newUnobserved(ctx context.Context, from *initialization) (*simulated, error) {
	topology, err := s.about.topology(0)
	if err != nil {
		return nil, err
	}
	return s.newSimulated(ctx, nodes.Spec{Topology: topology}, s.simulation.services, from)
}

// initializationKey returns a hash of all inputs of the initialization. They include this executable, which is the kernel.
func (c *simulated) initializationKey() (string, error) {
	executable, err := os.Open("/proc/self/exe")
	if err != nil {
		return "", fmt.Errorf("hash this executable: %w", err)
	}
	defer executable.Close()
	h := sha256.New()
	if _, err := io.Copy(h, executable); err != nil {
		return "", fmt.Errorf("hash this executable: %w", err)
	}
	fmt.Fprintln(h, c.system.fingerprint, c.system.about.InitializedDisks)
	err = c.HashInputs(h)
	return fmt.Sprintf("%x", h.Sum(nil)), err
}

// initialize performs the first start in a new cluster, and tries a second start from its volumes. After an error, the
// result has no volumes.
func (c *simulated) initialize(ctx context.Context) (*initialization, error) {
	s := c.system
	if err := c.startUnobserved(ctx, "initializing the volumes"); err != nil {
		return &initialization{}, err
	}
	withoutVolumes := &initialization{FirstCalls: c.OrdinaryCalls()}
	if !s.about.InitializedDisks || c.OrdinaryCalls() < cheapStart {
		return withoutVolumes, nil
	}
	// Close kills all services at once. Some clusters, such as Galera, need an operator after an orderly shutdown.
	end := c.Now() + settleTime
	if err := cmp.Or(c.runUntil(ctx, func() bool { return c.Now() >= end }), c.Close()); err != nil {
		return withoutVolumes, err
	}
	finished := slices.ContainsFunc(c.services, func(s *simulatedService) bool { return s.finished })
	if finished || c.UnsupportedUse() != "" { // a run must know of the unsupported calls that have shaped its files
		return withoutVolumes, nil
	}
	volumes, err := c.Volumes(maxVolumeBytes)
	if errors.Is(err, syscall.ENOSPC) {
		return withoutVolumes, nil
	} else if err != nil {
		return withoutVolumes, err
	}
	made := initialization{FirstCalls: withoutVolumes.FirstCalls, Took: end, Volumes: volumes}
	trial, err := s.newUnobserved(ctx, &made)
	if err != nil {
		return withoutVolumes, err
	}
	defer trial.Close()
	trial.maxStartCalls = made.FirstCalls * 2 / 3
	switch err := trial.startUnobserved(ctx, "restarting the services from their volumes"); {
	case errors.Is(err, errCostlyStart):
		return withoutVolumes, nil
	case err != nil:
		return withoutVolumes, err
	}
	made.RestartCalls = trial.OrdinaryCalls()
	return &made, nil
}

// startUnobserved starts the services of a cluster that belongs to no run, and returns when they are ready.
func (c *simulated) startUnobserved(ctx context.Context, step string) error {
	c.step.set(step)
	defer new(slowStarts).watch(&c.step, c.system.options.Slow)()
	return c.startServices(ctx, 0)
}

// write creates a file of the cache. Only the user may read it, because volumes may hold secrets.
func (i *initialization) write(path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	buffered := bufio.NewWriter(file)
	compressed, _ := gzip.NewWriterLevel(buffered, gzip.BestSpeed) // the level is valid
	return errors.Join(gob.NewEncoder(compressed).Encode(i), compressed.Close(), buffered.Flush(), file.Close())
}

// read reads a file of the cache. It returns an error if the file is incomplete or damaged.
func (i *initialization) read(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	data, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	if err := gob.NewDecoder(data).Decode(i); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, data) // verifies the checksum
	return err
}
