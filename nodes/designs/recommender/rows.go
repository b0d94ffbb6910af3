package recommender

import (
	"slices"
	"strconv"

	"faultlab/nodes/pack"
)

// A Sum is a checksum of training rows, in hexadecimal.
type Sum string

// offline returns a user's features for training, which are the user's most recently clicked items. It uses only the
// clicks that were in the log when the recommendation e was computed. The result therefore equals the features that
// region.online returned at that time.
func (s *region) offline(e *Seen) (items []int) {
	p := s.users[e.User]
	if p == nil {
		return nil
	}
	var known []click
	for _, x := range p.clicks {
		if x.position <= e.AsOf || s.bug == joinByTime && x.at <= e.AtMs {
			known = append(known, x)
		}
	}
	slices.SortFunc(known, earlier)
	for _, x := range known[max(0, len(known)-Recent):] {
		items = append(items, x.item)
	}
	return items
}

// clicked returns the set of clicks at log positions <= last. Each key is a pair: the log position of the exposure, and
// the clicked item.
func (s *region) clicked(last int) map[[2]int]bool {
	all := map[[2]int]bool{}
	for i := range s.Entries[:last] {
		if b := s.Entries[i].Click; b != nil {
			all[[2]int{b.Seen, b.Item}] = true
		}
	}
	return all
}

// rows returns one training row for each exposure (a recommendation that was shown to a user) at a log
// position <= last. It skips an exposure if the given tables do not include the exposure's popularity table.
func (s *region) rows(last int, tables []Table) (all []row) {
	s.fold()
	clicked := s.clicked(last)
	for i := range s.Entries[:last] {
		e := s.Entries[i].Seen
		if e == nil || e.Table >= len(tables) {
			continue
		}
		r := row{recent: s.offline(e), items: e.Items}
		for _, item := range e.Items {
			r.steps = append(r.steps, tables[e.Table].step(item))
			r.clicked = append(r.clicked, clicked[[2]int{i + 1, item}])
		}
		all = append(all, r)
	}
	return all
}

// sumOf returns the checksum of rows.
func sumOf(rows []row) Sum {
	sum := uint64(len(rows))
	add := func(n int) { sum = pack.Mix(sum ^ uint64(n)) }
	for _, r := range rows {
		add(len(r.recent))
		for _, item := range r.recent {
			add(item)
		}
		for j, item := range r.items {
			add(item)
			add(r.steps[j])
			if r.clicked[j] {
				add(-1)
			}
		}
	}
	return Sum(strconv.FormatUint(sum, 16))
}

// table returns the number of clicks on each item. It counts the clicks at log positions <= last.
func (s *region) table(last int) Table {
	t := make(Table, Items)
	for i := range s.Entries[:last] {
		if b := s.Entries[i].Click; b != nil {
			t[b.Item]++
		}
	}
	return t
}
