package labs

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// Limits of one run. They hold for flags, regression files, assignments and saved runs alike.
const (
	maxNodes   = 1000
	maxClients = 100_000
	maxRate    = 1_000_000 // requests per second
	maxTime    = 24 * time.Hour
	maxCalm    = time.Hour

	maxEnd      = 2 * maxTime // of the times in a saved run, which include warm-up, recovery and final reads
	maxFileSize = 512 << 20   // bytes of a file that ReadFile reads
)

// Validate returns an *Invalid if a numeric option is negative or above its limit. The message starts with the name of
// the option, as in "nodes 5000: the limit is 1000".
func (o Options) Validate() error {
	return cmp.Or(
		within("nodes", o.Nodes, maxNodes), within("clients", o.Clients, maxClients), within("rate", o.Rate, maxRate),
		within("time", o.Time, maxTime), within("calm", o.Calm, maxCalm), o.checkKnobs(), o.load.validate(),
	)
}

// within returns an *Invalid unless the value is between 0 and the limit.
func within[T int | time.Duration](name string, value, limit T) error {
	switch {
	case value < 0:
		return &Invalid{fmt.Errorf("%s %v: it may not be negative", name, value)}
	case value > limit:
		return &Invalid{fmt.Errorf("%s %v: the limit is %v", name, value, limit)}
	}
	return nil
}

// validate returns an error if a numeric field of a saved run is outside its limits.
func (run *Run) validate() error {
	h := run.History
	err := cmp.Or(run.Options.Validate(), within("nodes", len(run.Topology.Members), maxNodes),
		within("healed_ns", h.Healed, maxEnd), within("end_ns", h.End, maxEnd))
	for _, w := range h.Windows {
		err = cmp.Or(err, within("start of a window", w.Start, maxEnd), within("end of a window", w.End, maxEnd))
	}
	for _, s := range h.Stalls {
		err = cmp.Or(err, within("start of a stall", s.Start, maxEnd), within("end of a stall", s.End, maxEnd))
	}
	for _, f := range run.Schedule {
		if f.Anytime {
			f.At = f.At.Abs()
		}
		err = cmp.Or(err, within("at_ns", f.At, maxEnd), within("for_ns", f.For, maxEnd))
	}
	return err
}

// validateTimes returns an error if an operation or event of the run saved in dir has a timestamp beyond the maximum
// length of a run. Tables and charts have a row for each interval of time, so rendering them would take hours.
func (run *Run) validateTimes(dir string) error {
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		if err := cmp.Or(within("call", op.Call, maxEnd), within("return", op.Return, maxEnd)); err != nil {
			return fmt.Errorf("%s: operation %d: %w", filepath.Join(dir, historyFile), i, err)
		}
	}
	for i, e := range run.History.Events {
		if e.At > maxEnd {
			return fmt.Errorf("%s: event %d: %w", filepath.Join(dir, eventsFile), i, within("at", e.At, maxEnd))
		}
	}
	return nil
}

// ReadFile is os.ReadFile for the files that this program saves in a store, such as run.json. It refuses a file above
// 512 MiB, and anything that is not a regular file, which might never end. Errors are of the type *fs.PathError.
func ReadFile(path string) ([]byte, error) {
	f, size, err := openRegular(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if size > maxFileSize {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fmt.Errorf("the file is larger than the limit of %d MiB", maxFileSize>>20)}
	}
	text := make([]byte, size)
	if _, err := io.ReadFull(f, text); err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return text, nil
}

// openRegular opens a regular file and returns its size. It checks the type first, because opening a pipe would block.
func openRegular(path string) (f *os.File, size int64, err error) {
	if info, err := os.Stat(path); err == nil {
		if size = info.Size(); !info.Mode().IsRegular() {
			return nil, 0, &fs.PathError{Op: "read", Path: path, Err: errors.New("it is not a regular file")}
		}
	}
	f, err = os.Open(path)
	return f, size, err
}
