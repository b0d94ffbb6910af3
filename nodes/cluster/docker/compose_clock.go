package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"faultlab/nodes"
)

// This file skews the clocks of services. Containers share the kernel's wall clock, so each service gets libfaketime
// preloaded, which adds the offset that the sidecar writes to a file.

// clockMount is where a service sees the clock folder of its sidecar.
const clockMount = "/.lab-clock"

// An architecture holds the names that depend on the CPU architecture.
type architecture struct {
	triplet string // in Debian's library folders
	loader  string // glibc's dynamic loader
}

var architectures = map[string]architecture{
	"amd64": {"x86_64-linux-gnu", "/lib64/ld-linux-x86-64.so.2"},
	"arm64": {"aarch64-linux-gnu", "/lib/ld-linux-aarch64.so.1"},
}

// libraryPaths returns the paths at which Linux distributions install the named libraries.
func (a architecture) libraryPaths(names ...string) (paths []string) {
	for _, name := range names {
		for _, dir := range []string{"/usr/lib/" + a.triplet, "/usr/lib64", "/usr/lib", "/usr/local/lib"} {
			paths = append(paths, path.Join(dir, name))
		}
	}
	return paths
}

func (a architecture) faketimePaths() []string {
	return a.libraryPaths("faketime/libfaketimeMT.so.1", "faketime/libfaketime.so.1")
}

// A preload says how libfaketime is loaded in an image.
type preload struct {
	library   []byte // libfaketime
	libraries string // the value of LD_PRELOAD
	why       string // why the image cannot load libfaketime, with the service as the subject; "" if it can
}

// A serviceClock is the state of a service's clock.
type serviceClock struct {
	why  string // why it cannot be skewed, with the service as the subject; guarded by Compose.mu
	seen bool   // the service has read a skewed clock since the last call of SkewSeen; belongs to the event loop
}

// hasClock reports whether a service gets libfaketime, if its image allows that.
func (c *Compose) hasClock(s *service) bool { return c.spec.Clocks && c.project != nil && !s.mayFinish }

// NoClock returns the reason why the clock of a service cannot be skewed, or "" if it can.
func (c *Compose) NoClock(id nodes.ID) string {
	if c == nil || c.engine == nil {
		return ""
	}
	s := c.index[id]
	switch {
	case c.project == nil:
		return "lab did not create the adopted containers, so it cannot preload libfaketime in them"
	case s == nil || !c.hasClock(s):
		return "the services were started without libfaketime: list clock in x-lab.nemesis"
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.clock.why == "" {
		return ""
	}
	return "service " + string(id) + " " + s.clock.why
}

// Skew sets the wall clock of a service to the true time plus offset, and makes it run driftPPM parts per million fast.
// The service sees the change within a second. Its monotonic clock stays correct. If [Compose.NoClock] returns a
// reason, Skew only logs that reason.
func (c *Compose) Skew(_ context.Context, id nodes.ID, offset time.Duration, driftPPM int) error {
	s, err := c.service("skew the clock of", id)
	if err != nil {
		return err
	}
	if why := c.NoClock(id); why != "" {
		c.log(s, "no clock fault: "+why)
		return nil
	}
	var seen bool
	err = c.slowly("skew the clock of "+string(id), func(ctx context.Context) error {
		return s.sidecar.extra(ctx, sidecarRequest{Clock: &clockRequest{Offset: offset, DriftPPM: driftPPM}}, &seen)
	})
	s.clock.seen = s.clock.seen || seen
	return err
}

// SkewSeen reports whether libfaketime in a service read the clock offset during a skew. It considers only the skews
// that have ended since the previous call.
func (c *Compose) SkewSeen(id nodes.ID) (seen bool) {
	if s := c.index[id]; s != nil {
		seen, s.clock.seen = s.clock.seen, false
	}
	return seen
}

// addClock changes the options of a service's next container so that it loads libfaketime, if the run may skew clocks.
func (c *Compose) addClock(ctx context.Context, s *service, o *client.ContainerCreateOptions) error {
	if !c.hasClock(s) {
		return nil
	}
	p, err := c.preloadFor(ctx, s)
	if err != nil {
		return fmt.Errorf("prepare libfaketime: %w", err)
	}
	c.mu.Lock()
	s.clock.why = p.why
	c.mu.Unlock()
	if p.why != "" {
		return nil
	}
	image, err := c.engine.api.ImageInspect(ctx, s.nextImage)
	if err != nil {
		return err
	}
	theirs := ""
	for _, variable := range slices.Concat(valueOf(image.Config).Env, o.Config.Env) {
		if name, value, _ := strings.Cut(variable, "="); name == "LD_PRELOAD" {
			theirs = value
		}
	}
	isPreload := func(variable string) bool { return strings.HasPrefix(variable+"=", "LD_PRELOAD=") }
	o.Config.Env = append(slices.DeleteFunc(o.Config.Env, isPreload),
		"LD_PRELOAD="+strings.TrimSpace(p.libraries+" "+theirs),
		"FAKETIME_TIMESTAMP_FILE="+path.Join(clockMount, offsetFile),
		"FAKETIME_CACHE_DURATION=0", // the file is read once per second
		"FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1",
		// Old versions of libfaketime create shared memory that only the first user may open, so they exit after an
		// entry point has dropped its privileges. Give them shared memory that every user may open. Newer versions work
		// without shared memory.
		"FAKETIME_SHARED=/"+sharedName+" /"+sharedName, "FAKETIME_DISABLE_SHM=1",
	)
	o.HostConfig.Mounts = append(o.HostConfig.Mounts, s.clockFolder())
	for _, name := range []string{sharedName, semaphoreName} {
		source := path.Join(s.root, clockFolder, name)
		o.HostConfig.Mounts = append(o.HostConfig.Mounts,
			mount.Mount{Type: mount.TypeBind, Source: source, Target: "/dev/shm/" + name})
	}
	return nil
}

func (s *service) clockFolder() mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: path.Join(s.root, clockFolder), Target: clockMount, ReadOnly: true}
}

// preloadFor makes the sidecar create the folder for libfaketime's files. It returns how libfaketime can be loaded in
// the image that the service will boot next.
func (c *Compose) preloadFor(ctx context.Context, s *service) (preload, error) {
	if s.config.Ipc == "host" {
		return preload{why: "shares /dev/shm with this machine, where lab must not put libfaketime's files"}, nil
	}
	c.probingImage.Lock()
	defer c.probingImage.Unlock()
	p, known := c.preloads[s.nextImage]
	if !known {
		var err error
		if p, err = c.probeImage(ctx, s); err != nil {
			return p, err
		}
		c.preloads[s.nextImage] = p
	}
	return p, s.createClock(ctx, p.library)
}

// createClock makes the sidecar create the folder for libfaketime's files, with the given copy of the library.
func (s *service) createClock(ctx context.Context, library []byte) error {
	return s.sidecar.extra(ctx, sidecarRequest{Clock: &clockRequest{Create: true, Library: library}}, nil)
}

// probeImage looks for libfaketime in the image that a service will boot next. If the image lacks it, probeImage tests
// this machine's libfaketime instead.
func (c *Compose) probeImage(ctx context.Context, s *service) (p preload, err error) {
	arch := architectures[c.engine.arch]
	for _, path := range arch.faketimePaths() {
		if p.library == nil {
			p.library, _ = os.ReadFile(path)
		}
	}
	if err := s.createClock(ctx, p.library); err != nil {
		return p, err
	}
	p.libraries = path.Join(clockMount, libraryFile)
	id, err := c.createProbe(ctx, s,
		&container.Config{Image: s.nextImage, Entrypoint: []string{arch.loader, "--list", p.libraries}},
		&container.HostConfig{Mounts: []mount.Mount{s.clockFolder()}})
	if err != nil {
		return p, err
	}
	defer c.engine.discard(ctx, id) // Close repeats a removal that fails
	find := func(paths ...string) string {
		for _, path := range paths {
			seen, err := c.engine.api.ContainerStatPath(ctx, id, client.ContainerStatPathOptions{Path: path})
			if err == nil {
				return cmp.Or(seen.Stat.LinkTarget, path)
			}
		}
		return ""
	}
	const fix = ": install libfaketime in the image"
	glibc := find(arch.loader) != ""
	switch own := find(arch.faketimePaths()...); {
	case own != "":
		if p.library, err = c.engine.readFile(ctx, id, own); err != nil {
			return p, err
		}
	case !glibc:
		return preload{why: "has an image without glibc, so it cannot load this machine's libfaketime" + fix +
			" (it has no effect on programs that are written in Go or linked statically)"}, nil
	case p.library == nil:
		return preload{why: "has no libfaketime" + fix + ", or on this machine (sudo apt-get install libfaketime)"}, nil
	default:
		output, status, err := c.runProbe(ctx, id)
		if err != nil {
			return p, err
		}
		if status != 0 || strings.Contains(output, "not found") {
			return preload{why: "has an image whose C library does not fit this machine's libfaketime" + fix}, nil
		}
	}
	// libfaketime 0.9.10 shifts the deadlines of these functions even if they are monotonic, so that a sleep may last as
	// long as the skew.
	if err := hideSymbols(p.library, "clock_nanosleep", "timer_settime", "timerfd_settime"); err != nil {
		return preload{why: fmt.Sprintf("has a libfaketime that lab cannot read (%v)", err)}, nil
	}
	// A shared jemalloc and libfaketime call each other while they initialize, and deadlock. Loading glibc before
	// jemalloc makes programs use glibc's allocator instead.
	if glibc && find(arch.libraryPaths("libjemalloc.so.2")...) != "" {
		p.libraries += " libc.so.6"
	}
	return p, nil
}

// maxLibrary is the largest libfaketime that is copied from an image, in bytes.
const maxLibrary = 8 << 20

// readFile returns the start of a file in a container, up to maxLibrary bytes.
func (e *engine) readFile(ctx context.Context, container, path string) ([]byte, error) {
	copied, err := e.api.CopyFromContainer(ctx, container, client.CopyFromContainerOptions{SourcePath: path})
	if err != nil {
		return nil, err
	}
	defer copied.Content.Close()
	files := tar.NewReader(copied.Content)
	if _, err := files.Next(); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(files, maxLibrary))
}

// hideSymbols changes a 64-bit shared library so that the loader takes these functions from the next library.
func hideSymbols(library []byte, names ...string) error {
	f, err := elf.NewFile(bytes.NewReader(library))
	if err != nil {
		return err
	}
	symbols, err := f.DynamicSymbols()
	if err != nil {
		return err
	}
	table := f.SectionByType(elf.SHT_DYNSYM)
	if f.Class != elf.ELFCLASS64 || table.Offset+uint64(len(symbols)+1)*elf.Sym64Size > uint64(len(library)) {
		return errors.New("it is not a 64-bit library")
	}
	for i, symbol := range symbols { // the table's first entry is not among them
		if slices.Contains(names, symbol.Name) {
			entry := library[table.Offset+uint64(i+1)*elf.Sym64Size:]
			clear(entry[6:16]) // without a section and an address, the symbol is undefined
		}
	}
	return nil
}

// createProbe creates a short-lived container without a network.
func (c *Compose) createProbe(ctx context.Context, s *service, config *container.Config,
	host *container.HostConfig) (string, error) {
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	config.Labels, config.Healthcheck = labels(c.run, s.id), &container.HealthConfig{Test: []string{"NONE"}}
	host.NetworkMode, host.CapDrop, host.SecurityOpt = "none", []string{"ALL"}, []string{"no-new-privileges"}
	made, err := c.engine.api.ContainerCreate(ctx, client.ContainerCreateOptions{Config: config, HostConfig: host})
	return made.ID, err
}

// runProbe runs a container to its end, and returns its output and exit status.
func (c *Compose) runProbe(ctx context.Context, id string) (output string, status int, err error) {
	attached, err := c.engine.api.ContainerAttach(ctx, id, client.ContainerAttachOptions{
		Stream: true, Stdout: true, Stderr: true,
	})
	if err != nil {
		return "", 0, err
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	if err := c.engine.boot(ctx, id); err != nil {
		return "", 0, err
	}
	var text bytes.Buffer
	stdcopy.StdCopy(&text, &text, attached.Reader)
	status, err = c.engine.wait(ctx, id)
	return strings.TrimSpace(text.String()), status, err
}

// checkClocks finds the running services whose server does not read the time through libfaketime.
func (c *Compose) checkClocks(ctx context.Context) error {
	return firstError(ctx, c.services, func(ctx context.Context, s *service) error {
		if c.NoClock(s.id) != "" {
			return nil
		}
		c.mu.Lock()
		processes := container.PidMode("container:" + s.container)
		c.mu.Unlock()
		id, err := c.createProbe(ctx, s,
			&container.Config{Image: c.sidecarImage, Cmd: []string{clockCheckCommand}},
			&container.HostConfig{PidMode: processes, CapAdd: []string{"SYS_PTRACE", "DAC_READ_SEARCH"}})
		why, status := "", 0
		if err == nil {
			defer c.engine.discard(ctx, id)
			why, status, err = c.runProbe(ctx, id)
		}
		if err != nil {
			why, status = engineMessage(err), 1
		}
		if status != 0 {
			why = "could not be checked for libfaketime: " + oneLine(why)
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		s.clock.why = why
		return nil
	})
}
