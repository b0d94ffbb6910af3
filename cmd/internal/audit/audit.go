// Package audit exports the log of a settlement ledger, and verifies exports and receipts.
package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"faultlab/internal/atomicfile"
	"faultlab/nodes/designs/settlement"
)

// The findings of an audit.
var (
	ErrInvalid    = errors.New("does not verify")
	ErrIncomplete = errors.New("the export is incomplete")
)

const segmentSize = settlement.SegmentSize

// A Job is one audit of a shard.
type Job struct {
	Address, Shard string // without an address, only the files are verified, and the shard is optional
	Export         string // the folder for the segments, or ""
	Compact        bool
	Receipt        string // the file of a receipt, or ""
}

// Run performs the audit, and prints the result of each step. It sends no request unless the files verify.
func (j Job) Run(ctx context.Context, out io.Writer) error {
	v, err := j.verifyFiles(out)
	if err != nil {
		return err
	}
	if j.Address == "" {
		if j.Export != "" && len(v.segments) == 0 {
			return fmt.Errorf("%s has no file %s.NUMBER.json; a new export needs an address and a shard",
				j.Export, cmp.Or(j.Shard, "SHARD"))
		}
		return j.reportFiles(v, out)
	}
	log, err := j.currentLog(ctx)
	if err != nil && len(v.sizes) > 0 {
		if gap := j.reportFiles(v, out); gap != nil { // the ledger may still have those entries
			fmt.Fprintln(out, gap)
		}
		return fmt.Errorf("%w\nthe files verify, but the ledger is unavailable; omit the address to check only files", err)
	}
	if err != nil {
		return err
	}
	if size := v.sizes[j.Shard]; size > log.Head.Size {
		return fmt.Errorf("a saved tree head of %d entries %w: the log has only %d", size, ErrInvalid, log.Head.Size)
	}
	if j.Export != "" {
		if err := j.export(ctx, v.claims, log.Head.Size, out); err != nil {
			return err
		}
	}
	if j.Compact {
		if err := j.call(ctx, settlement.Compact{Shard: j.Shard}, new(settlement.Done)); err != nil {
			return err
		}
	}
	log, err = j.currentLog(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s has compacted %d of its %d entries\n", j.Shard, log.Base, log.Head.Size)
	e := v.receipt
	if e == nil {
		return nil
	}
	if _, err := j.prove(ctx, v.claims, e.Index, *e); err != nil {
		return fmt.Errorf("%s: %w", j.Receipt, err)
	}
	kept := "retained"
	if e.Index < log.Base {
		kept = "compacted"
	}
	fmt.Fprintf(out, "the receipt for the %s entry %d verifies: %s\n", kept, e.Index, outcome(e))
	return nil
}

// export stores all full segments, and confirms them once they are durable.
func (j Job) export(ctx context.Context, known claims, logSize uint64, out io.Writer) error {
	if err := os.MkdirAll(j.Export, 0o777); err != nil {
		return err
	}
	var size, missing uint64
	for ; size+segmentSize <= logSize; size += segmentSize {
		path := filepath.Join(j.Export, fmt.Sprintf("%s.%d.json", j.Shard, size/segmentSize))
		switch err := j.store(ctx, known, path, size); {
		case errors.Is(err, ErrIncomplete):
			missing += segmentSize
		case err != nil:
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	if err := errors.Join(syncDir(j.Export), syncDir(filepath.Join(j.Export, ".."))); err != nil {
		return err
	}
	if err := j.call(ctx, settlement.ConfirmExport{Shard: j.Shard, Size: size}, new(settlement.Done)); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s holds %d verified entries of %s\n", j.Export, size-missing, j.Shard)
	if missing > 0 {
		return fmt.Errorf("%w: %d entries were already compacted", ErrIncomplete, missing)
	}
	return nil
}

// store verifies and syncs the file of the segment that starts at first. It fetches the segment if there is no file.
func (j Job) store(ctx context.Context, known claims, path string, first uint64) error {
	var s segment
	err := readJSON(path, fields{"entries": &s.Entries})
	isNew := errors.Is(err, fs.ErrNotExist)
	if isNew {
		s.Entries, err = j.fetch(ctx, first)
	}
	if err != nil {
		return err
	}
	if len(s.Entries) != segmentSize {
		return fmt.Errorf("a segment of %d entries %w", len(s.Entries), ErrInvalid)
	}
	s.Proof, err = j.prove(ctx, known, first, s.Entries...)
	if err == nil && isNew {
		err = atomicfile.Write(path, func(w io.Writer) error { return json.NewEncoder(w).Encode(s) })
	}
	if err != nil {
		return err
	}
	return syncFile(path)
}

// prove gets and verifies a new proof for one entry or one full segment.
func (j Job) prove(ctx context.Context, known claims, first uint64, entries ...settlement.Entry) (settlement.Proof, error) {
	var p settlement.Proof
	if err := j.call(ctx, settlement.GetProof{Shard: j.Shard, Index: first}, &p); err != nil {
		return p, err
	}
	if err := verify(p, j.Shard, first, entries...); err != nil {
		return p, fmt.Errorf("with a new proof from %s, %w", j.Address, err)
	}
	return p, known.add(j.Address, p, entries[0])
}

// syncDir makes the names in a folder durable. On Windows that is neither possible nor necessary.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	return syncFile(path)
}

func syncFile(path string) error {
	access := os.O_RDONLY
	if runtime.GOOS == "windows" { // which syncs only a file that is open for writing
		access = os.O_RDWR
	}
	file, err := os.OpenFile(path, access, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
