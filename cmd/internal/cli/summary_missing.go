package cli

import (
	"fmt"
	"path/filepath"
	"sort"

	"faultlab/internal/plural"
	"faultlab/labs"
)

// A seedRange is the seeds from first up to, but not including, end.
type seedRange struct{ first, end uint64 }

func (r seedRange) String() string {
	if r.end == r.first+1 {
		return fmt.Sprintf("seed %d", r.first)
	}
	return fmt.Sprintf("seeds %d to %d", r.first, r.end-1)
}

func (r seedRange) cover(other seedRange) seedRange {
	return seedRange{min(r.first, other.first), max(r.end, other.end)}
}

func (s savedSet) seeds() seedRange { return seedRange{s.Seed, s.Seed + uint64(s.Seeds)} }

func wholeRange(s *labs.Share) seedRange { return seedRange{s.Seed, s.Seed + uint64(s.Seeds)} }

// expectedSeeds returns the seed range that the multi-seed runs must cover together. If neither a saved run nor the
// command line states the full range, known is false and the range spans only the seeds of the saved runs.
func expectedSeeds(sets []savedSet, stated labs.Share) (all seedRange, known bool) {
	all = sets[0].seeds()
	if stated.Seeds > 0 {
		all, known = all.cover(wholeRange(&stated)), true
	}
	for _, s := range sets {
		if all = all.cover(s.seeds()); s.Share != nil {
			all, known = all.cover(wholeRange(s.Share)), true
		}
	}
	return all, known
}

// missingSeeds describes each gap that the multi-seed runs leave in the range "all", and each multi-seed run that did
// not finish. sets must be sorted by seed and must not overlap.
func missingSeeds(sets []savedSet, all seedRange) (missing []string) {
	next := all.first
	gap := func(end uint64) {
		if r := (seedRange{next, end}); next < end {
			missing = append(missing, "missing: "+withParts(sets, r))
		}
	}
	for _, s := range sets {
		gap(s.Seed)
		next = s.seeds().end
		if done := s.Sum.Runs - s.Sum.Interrupted; done < s.Seeds {
			missing = append(missing, fmt.Sprintf("incomplete: %s has %d of %s in %s",
				withParts(sets, s.seeds()), done, plural.Count(s.Seeds, "run"), filepath.Dir(s.path)))
		}
	}
	gap(all.end)
	return missing
}

// withParts formats a range of seeds. If a saved multi-seed run records how --part split the seeds, the text also names
// the parts that contain the range.
func withParts(sets []savedSet, r seedRange) string {
	for _, s := range sets {
		share := s.Share
		if share == nil || wholeRange(share).cover(r) != wholeRange(share) {
			continue
		}
		partOf := func(seed uint64) int {
			return sort.Search(share.Of, func(n int) bool { return share.Seed+uint64(portion(share.Seeds, n, share.Of)) > seed })
		}
		first, last := partOf(r.first), partOf(r.end-1)
		if first == last {
			return fmt.Sprintf("part %d/%d (%s)", first, share.Of, r)
		}
		return fmt.Sprintf("parts %d/%d to %d/%d (%s)", first, share.Of, last, share.Of, r)
	}
	return r.String()
}
