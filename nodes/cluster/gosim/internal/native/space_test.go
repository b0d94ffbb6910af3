//go:build linux && (amd64 || arm64)

package native

import (
	"math/rand/v2"
	"testing"
)

func TestAddressSpaceMatchesPageTableModel(t *testing.T) {
	const pageCount = 40
	address := func(page int) uint64 { return lowestAddress + uint64(page)*pageSize }
	random := rand.New(rand.NewPCG(1, 2))
	s, live := &space{users: 1}, 0
	var pages [pageCount]region // zero if the page is free
	for range 5000 {
		from := random.IntN(pageCount)
		to := min(from+1+random.IntN(6), pageCount)
		r := region{start: address(from), end: address(to), protection: random.Uint64N(2)}
		if random.IntN(3) == 0 {
			s.remove(r.start, r.end)
			clear(pages[from:to])
		} else {
			if random.IntN(2) == 0 {
				r.source = &source{release: func() { live-- }}
				live++
			}
			s.add(r)
			for page := from; page < to; page++ {
				pages[page] = r.part(address(page), address(page+1))
			}
		}
		s.dropSources()

		sources := map[*source]bool{nil: true}
		highest := -1 // of two free pages in a row
		for page, want := range pages {
			got, mapped := s.at(address(page))
			if mapped {
				got = got.part(address(page), address(page+1))
			}
			if got != want {
				t.Fatalf("page %d is %+v, want %+v", page, got, want)
			}
			sources[want.source] = true
			if page > 0 && want.end == 0 && pages[page-1].end == 0 {
				highest = page - 1
			}
		}
		if live != len(sources)-1 {
			t.Fatalf("%d sources are not released, and %d are mapped", live, len(sources)-1)
		}
		start, found := s.findFree(2*pageSize, address(pageCount))
		if found != (highest >= 0) || found && start != address(highest) {
			t.Fatalf("found %#x (%t), want page %d", start, found, highest)
		}
		for i := 1; i < len(s.regions); i++ {
			if s.regions[i].continues(s.regions[i-1]) {
				t.Fatalf("%+v and %+v are not merged", s.regions[i-1], s.regions[i])
			}
		}
	}
	if s.leave(); live != 0 {
		t.Errorf("%d sources outlive the space", live)
	}
}
