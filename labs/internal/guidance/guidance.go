// Package guidance selects the runs whose fault schedules are worth mutating: those that reached something new. A set
// on one machine and the coordinator of a campaign use the same [Corpus].
package guidance

import (
	"cmp"
	"context"
	"hash/fnv"
	"math/big"
	"slices"

	"faultlab/internal/sites"
	"faultlab/nodes/coverage"
)

const (
	// Planned is the number of runs at the start of a set whose faults are chosen to exercise every guarantee.
	Planned = 10

	parentsMax   = 12
	mutationsMax = 6 // maximum number of successive mutations of one schedule
)

// A Lineage identifies a run of a set: its labs.Options.Vary, and then its seed. It is the Vary of the run's mutations.
type Lineage []uint64

// A Run lists the features that one run reached.
type Run struct {
	Lineage Lineage          `json:"lineage"`
	Pairs   []uint64         `json:"pairs,omitempty"` // see Pair
	Blocks  coverage.Reached `json:"blocks,omitempty"`
}

// Pair returns the hash of two probes that were reached consecutively.
func Pair(first, second string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(first + "\x00" + second))
	return h.Sum64()
}

// A Corpus holds the features of the runs so far. The zero value is empty.
type Corpus struct {
	Blocks    coverage.Reached
	Witnesses []Lineage // runs whose programs together have every package in Blocks

	pairs   map[uint64]bool
	parents []Lineage
}

// Unseen returns the runs without the features that the corpus has, and omits the runs that have no others.
func (c *Corpus) Unseen(runs ...Run) (unseen []Run) {
	for _, r := range runs {
		rest := Run{Lineage: r.Lineage, Blocks: coverage.Reached{}}
		rest.Pairs = slices.DeleteFunc(slices.Clone(r.Pairs), func(pair uint64) bool { return c.pairs[pair] })
		for id, bits := range r.Blocks {
			bits = new(big.Int).AndNot(cmp.Or(bits, new(big.Int)), cmp.Or(c.Blocks[id], new(big.Int)))
			if bits.Sign() != 0 || c.Blocks[id] == nil {
				rest.Blocks[id] = bits
			}
		}
		if len(rest.Pairs)+len(rest.Blocks) > 0 && len(r.Lineage) > 0 {
			unseen = append(unseen, rest)
		}
	}
	return unseen
}

// Add adds the next run in seed order. If the run reached something new, it becomes a parent.
func (c *Corpus) Add(run Run) {
	if c.pairs == nil {
		c.pairs, c.Blocks = map[uint64]bool{}, coverage.Reached{}
	}
	for _, r := range c.Unseen(run) {
		for _, pair := range r.Pairs {
			c.pairs[pair] = true
		}
		packages := len(c.Blocks)
		if news := c.Blocks.Add(r.Blocks) || len(r.Pairs) > 0; news && len(r.Lineage) <= mutationsMax {
			c.parents = append(c.parents, r.Lineage)
		}
		if len(c.Blocks) > packages {
			c.Witnesses = append(c.Witnesses, r.Lineage)
		}
	}
}

// Parents returns the runs to mutate next. Later calls of Add do not change the result.
func (c *Corpus) Parents() []Lineage { return c.parents[max(0, len(c.parents)-parentsMax):] }

// A Batch connects consecutive seeds to the corpus of their campaign.
type Batch struct {
	Parents []Lineage   `json:"parents,omitempty"` // from the campaign; without any, the batch finds its own
	Sites   sites.Table `json:"sites,omitempty"`   // from the campaign: the sites of earlier batches

	Guided bool  `json:"guided,omitempty"` // to the campaign: the options of the runs permit mutations
	Found  []Run `json:"found,omitempty"`  // to the campaign: the features of each run that were new in the batch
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
