// Package guidance has what the batches of a campaign share with its coordinator: call sites and code coverage.
package guidance

import (
	"cmp"
	"context"
	"math/big"

	"faultlab/internal/coverage"
	"faultlab/internal/sites"
)

// Planned is the number of runs at the start of a set whose faults are chosen to exercise every guarantee.
const Planned = 10

// A Lineage identifies a run of a set: its labs.Options.Vary, and then its seed.
type Lineage []uint64

// A Run lists the code blocks that one run reached.
type Run struct {
	Lineage Lineage          `json:"lineage"`
	Blocks  coverage.Reached `json:"blocks,omitempty"`
}

// A Corpus holds the code blocks of the runs so far. The zero value is empty.
type Corpus struct {
	Blocks    coverage.Reached
	Witnesses []Lineage // runs whose programs together have every package in Blocks
}

// Unseen returns the runs without the code blocks that the corpus has, and omits the runs that have no others.
func (c *Corpus) Unseen(runs ...Run) (unseen []Run) {
	for _, r := range runs {
		rest := Run{Lineage: r.Lineage, Blocks: coverage.Reached{}}
		for id, bits := range r.Blocks {
			bits = new(big.Int).AndNot(cmp.Or(bits, new(big.Int)), cmp.Or(c.Blocks[id], new(big.Int)))
			if bits.Sign() != 0 || c.Blocks[id] == nil {
				rest.Blocks[id] = bits
			}
		}
		if len(rest.Blocks) > 0 && len(r.Lineage) > 0 {
			unseen = append(unseen, rest)
		}
	}
	return unseen
}

// Add adds the next run in seed order.
func (c *Corpus) Add(run Run) {
	if c.Blocks == nil {
		c.Blocks = coverage.Reached{}
	}
	for _, r := range c.Unseen(run) {
		packages := len(c.Blocks)
		c.Blocks.Add(r.Blocks)
		if len(c.Blocks) > packages {
			c.Witnesses = append(c.Witnesses, r.Lineage)
		}
	}
}

// A Batch connects consecutive seeds to the corpus of their campaign.
type Batch struct {
	Sites sites.Table `json:"sites,omitempty"` // from the campaign: the sites of earlier batches

	Guided bool  `json:"guided,omitempty"` // to the campaign: some runs sweep, so later batches need Sites
	Found  []Run `json:"found,omitempty"`  // to the campaign: the code blocks of each run that were new in the batch

	corpus Corpus
}

// Add adds the coverage of the next run in seed order, which may be nil.
func (b *Batch) Add(lineage Lineage, covered *coverage.Profile) {
	if covered != nil {
		run := Run{lineage, covered.Reached}
		b.Found = append(b.Found, b.corpus.Unseen(run)...)
		b.corpus.Add(run)
	}
}

type batchKey struct{}

// WithBatch returns a context in which labs.DoSet runs its seeds as the batch b.
func WithBatch(ctx context.Context, b *Batch) context.Context {
	return context.WithValue(ctx, batchKey{}, b)
}

// BatchOf returns the batch of [WithBatch], or nil.
func BatchOf(ctx context.Context) *Batch {
	b, _ := ctx.Value(batchKey{}).(*Batch)
	return b
}
