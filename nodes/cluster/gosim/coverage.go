package gosim

import (
	"encoding/binary"
	"math/big"

	"faultlab/internal/coverage"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file reads Go's coverage counters from the memory of a program. The layouts are those of package internal/coverage
// in Go 1.27. A program may have overwritten anything, so invalid data is skipped.

// Limits on the coverage data that is read from a program's memory.
const (
	maxCovered        = 1 << 14 // packages
	maxCoverageMemory = 1 << 26 // bytes of a program's counters, and of all metadata of a cluster
)

// covered accumulates the code coverage of a cluster's processes.
type covered struct {
	profile  coverage.Profile
	packages map[string]*coveredPackage // by hash; nil for invalid metadata
	decoded  int                        // bytes of metadata
}

// Coverage returns the code that the services have run so far, or nil if their programs have no coverage counters.
func (c *Cluster) Coverage() *coverage.Profile {
	for _, m := range c.machines[:len(c.services)] {
		if m.process != nil {
			c.covered.read(m.process)
		}
	}
	if len(c.covered.profile.Reached) == 0 {
		return nil
	}
	snapshot := &coverage.Profile{}
	snapshot.Merge(&c.covered.profile)
	return snapshot
}

// read adds the coverage counters of a process to c.
func (c *covered) read(p *kernel.Process) {
	const header = 3 // words before the counters of a function: their number, the package from 1, and the function
	shared := p.Real.Shared
	if shared == nil { // the real process has failed
		return
	}
	packages := c.list(p, shared.CoverageMeta)
	memory := readMemory(p, shared.Counters, shared.CountersEnd-shared.Counters)
	word := func(i int) int { return int(binary.LittleEndian.Uint32(memory[4*i:])) }
	reached := make([]big.Int, len(packages))
	for i, words := 0, len(memory)/4; i+header <= words; {
		if word(i) == 0 { // a function that has not run
			i++
			continue
		}
		blocks, slot, function, counters := word(i), word(i+1)-1, word(i+2), i+header
		if i = counters + blocks; i > words || slot < 0 || slot >= len(packages) {
			continue
		}
		first, exists := packages[slot].firstBlock(function, blocks)
		for b := 0; exists && b < blocks; b++ {
			if word(counters+b) != 0 {
				reached[slot].SetBit(&reached[slot], first+b, 1)
			}
		}
	}
	for slot, pkg := range packages {
		if pkg != nil {
			c.profile.Add(&pkg.Package, &reached[slot])
		}
	}
}

// list returns the instrumented packages that a process has initialized. address points to a []rtcov.CovMetaBlob in the
// process's memory. A package that is invalid or repeated is nil.
func (c *covered) list(p *kernel.Process, address uint64) (packages []*coveredPackage) {
	const sliceSize, entrySize, lengthAt, hashAt, hashSize = 16, 64, 8, 12, 16
	le := binary.LittleEndian
	slice := readMemory(p, address, sliceSize)
	if slice == nil || le.Uint64(slice[lengthAt:]) > maxCovered {
		return nil
	}
	if c.packages == nil {
		c.packages = map[string]*coveredPackage{}
	}
	entries := readMemory(p, le.Uint64(slice), le.Uint64(slice[lengthAt:])*entrySize)
	listed := map[string]bool{}
	for ; len(entries) > 0; entries = entries[entrySize:] {
		hash, size := string(entries[hashAt:hashAt+hashSize]), le.Uint32(entries[lengthAt:])
		pkg, known := c.packages[hash]
		if !known && c.decoded+int(size) <= maxCoverageMemory {
			pkg = decodePackage(hash, readMemory(p, le.Uint64(entries), uint64(size)))
			c.packages[hash], c.decoded = pkg, c.decoded+int(size)+entrySize
		}
		if listed[hash] { // read would allocate its blocks again
			pkg = nil
		}
		listed[hash] = true
		packages = append(packages, pkg)
	}
	return packages
}

// readMemory returns a copy of a process's memory, or nil if it cannot be read.
func readMemory(p *kernel.Process, address, size uint64) []byte {
	if size > maxCoverageMemory {
		return nil
	}
	data := make([]byte, size)
	if p.Real.Read(address, data) != nil {
		return nil
	}
	return data
}
