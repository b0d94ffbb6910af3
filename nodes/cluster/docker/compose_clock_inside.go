package docker

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"
)

// This file is the part of clock faults that runs in containers: in the sidecar, and in the check of a service's processes.

// The clock folder, below sidecarRoot, and its files.
const (
	clockFolder   = "clock"
	offsetFile    = "offset"
	libraryFile   = "libfaketime.so"
	sharedName    = "lab-clock"         // libfaketime's shared memory
	semaphoreName = "sem." + sharedName // and the POSIX semaphore that guards it
)

// driftStep is how often the offset of a drifting clock is updated.
const driftStep = 250 * time.Millisecond

// A clockRequest creates the clock folder, or sets the skew.
type clockRequest struct {
	Create  bool   `json:"create,omitempty"`
	Library []byte `json:"library,omitempty"` // libfaketime

	Offset   time.Duration `json:"offset_ns,omitempty"`
	DriftPPM int           `json:"drift_ppm,omitempty"`
}

// A clockFiles maintains the folder from which libfaketime in a service reads its clock offset.
type clockFiles struct {
	dir string

	mu     sync.Mutex
	opened func() bool // reports whether the offset file was opened since the last call; nil until the folder exists
	skew   clockRequest
	since  time.Time
}

// serve handles a request. It returns whether libfaketime has read the skew that the request replaces.
func (c *clockFiles) serve(r clockRequest) (seen bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.Create {
		return false, c.create(r.Library)
	}
	if c.opened == nil {
		return false, errors.New("the clock folder does not exist")
	}
	seen = c.opened() && (c.skew.Offset != 0 || c.skew.DriftPPM != 0)
	c.skew, c.since = r, time.Now()
	return seen, c.write()
}

// create creates the clock folder. If the folder exists, create resets everything except the clock offset. The service
// must not be running.
func (c *clockFiles) create(library []byte) (err error) {
	// These bytes are glibc's sem_t with the value 1 and the flag for a process-shared semaphore.
	semaphore := binary.NativeEndian.AppendUint32(binary.NativeEndian.AppendUint64(nil, 1), 128)
	err = errors.Join(
		os.MkdirAll(c.dir, 0o755), c.write(),
		os.WriteFile(filepath.Join(c.dir, libraryFile), library, 0o755),
		os.WriteFile(filepath.Join(c.dir, sharedName), make([]byte, 4096), 0o666),
		os.WriteFile(filepath.Join(c.dir, semaphoreName), append(semaphore, make([]byte, 20)...), 0o666),
	)
	if err != nil || c.opened != nil {
		return err
	}
	if c.opened, err = watchOpens(c.dir, offsetFile); err == nil {
		go c.drift()
	}
	return err
}

// drift updates the offset of a drifting clock for as long as the sidecar runs. libfaketime's own rate would count from
// the start of each process, so the processes of a service would disagree.
func (c *clockFiles) drift() {
	for range time.Tick(driftStep) {
		c.mu.Lock()
		if c.skew.DriftPPM != 0 {
			c.write() // the next step tries again
		}
		c.mu.Unlock()
	}
}

// write replaces the offset file atomically.
func (c *clockFiles) write() error {
	seconds := c.skew.Offset.Seconds()
	if c.skew.DriftPPM != 0 {
		seconds += time.Since(c.since).Seconds() * float64(c.skew.DriftPPM) / 1e6
	}
	next := filepath.Join(c.dir, "next")
	if err := os.WriteFile(next, fmt.Appendf(nil, "%+.6f\n", seconds), 0o644); err != nil {
		return err
	}
	return os.Rename(next, filepath.Join(c.dir, offsetFile))
}

// checkClock implements the node-clock-check command, which runs in the PID namespace of a service. It returns why
// libfaketime has no effect on the server, worded to follow the service's name, or "" if libfaketime works. The server
// is the process with the most resident memory.
func checkClock(proc string) (why string, err error) {
	entries, err := os.ReadDir(proc)
	if err != nil {
		return "", err
	}
	server, most := "", 0
	for _, e := range entries {
		var size, resident int
		pid, err := strconv.Atoi(e.Name())
		statm, _ := os.ReadFile(filepath.Join(proc, e.Name(), "statm")) // the process may have exited
		if fmt.Sscan(string(statm), &size, &resident); err == nil && pid != os.Getpid() && resident > most {
			server, most = filepath.Join(proc, e.Name()), resident
		}
	}
	if server == "" {
		return "", fs.ErrNotExist
	}
	name, _ := os.ReadFile(filepath.Join(server, "comm"))
	maps, err := os.ReadFile(filepath.Join(server, "maps"))
	if err != nil {
		return "", err
	}
	program, err := elf.Open(filepath.Join(server, "exe"))
	if err != nil {
		return "", err
	}
	defer program.Close()
	switch runs := "runs " + string(bytes.TrimSpace(name)); {
	case program.Section(".go.buildinfo") != nil || program.Section(".gopclntab") != nil:
		return runs + ", which is written in Go and reads the clock without the C library or libfaketime", nil
	case bytes.Contains(maps, []byte("libfaketime")):
		return "", nil
	case !slices.ContainsFunc(program.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }):
		return runs + ", which is linked statically, so it cannot load libfaketime", nil
	default:
		return runs + " without libfaketime: its start script must keep LD_PRELOAD, which sudo and su - remove", nil
	}
}
