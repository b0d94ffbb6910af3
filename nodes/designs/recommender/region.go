package recommender

import (
	"cmp"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const page = 400 // the maximum number of entries in a reply to Log

// NotShown is the reason for rejecting a click on an item that the named exposure did not show to the user.
const NotShown = "it was not shown to this user there"

// A region is the replicated state of one region: the log of its users' events. The profiles and the checksum are
// derived from the log by fold, and are not part of a snapshot.
type region struct {
	bug     string
	Entries []Entry

	folded int
	users  map[string]*profile
	sum    uint64
}

// A profile holds the clicks of one user.
type profile struct {
	clicks []click // all clicks, in log order
	recent []click // the last Recent clicks, ordered by event time
}

type click struct{ item, at, position int }

func earlier(a, b click) int {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.position, b.position))
}

// Do appends an exposure or a click to the log, or rejects it if it is invalid.
func (s *region) Do(env nodes.Env, request any) any {
	e := Entry{Position: len(s.Entries) + 1}
	switch b := request.(type) {
	case Seen:
		if b.AsOf >= e.Position || !b.possible() {
			return replicated.Refused{Why: "nobody can have been shown that"}
		}
		e.Seen = &b
	case Click:
		if x := s.shown(b.Seen); x == nil || x.User != b.User || !slices.Contains(x.Items, b.Item) {
			env.Reached("recommender: a click on what was not seen was refused")
			return replicated.Refused{Why: NotShown}
		}
		e.Click = &b
	}
	s.Entries = append(s.Entries, e)
	return Taken{e.Position}
}

// possible reports whether b is a well-formed recommendation. It must have Best+1 distinct, valid items. Its log
// position and table version must not be negative.
func (b Shown) possible() bool {
	for i, item := range b.Items {
		if item < 0 || item >= Items || slices.Contains(b.Items[:i], item) {
			return false
		}
	}
	return len(b.Items) == Best+1 && b.AsOf >= 0 && b.Table >= 0
}

// shown returns the exposure at a log position, or nil if there is no exposure at that position.
func (s *region) shown(position int) *Seen {
	if position < 1 || position > len(s.Entries) {
		return nil
	}
	return s.Entries[position-1].Seen
}

// Read answers the read-only requests Log and Tally.
func (s *region) Read(request any) (answer any, reads bool) {
	switch b := request.(type) {
	case Log:
		from := min(max(0, b.After), len(s.Entries))
		return Entries{s.Entries[from:min(from+page, len(s.Entries))], len(s.Entries)}, true
	case Tally:
		return s.tally(b), true
	}
	return nil, false
}

// fold updates the profiles and the checksum with the entries that were appended since its last call.
func (s *region) fold() {
	for ; s.folded < len(s.Entries); s.folded++ {
		e := &s.Entries[s.folded]
		s.note(e)
		b := e.Click
		if b == nil {
			continue
		}
		p := s.users[b.User]
		if p == nil {
			p = &profile{}
			s.users[b.User] = p
		}
		x := click{b.Item, b.AtMs, e.Position}
		p.clicks = append(p.clicks, x)
		p.recent = append(p.recent, x)
		if s.bug != lastWritten {
			slices.SortFunc(p.recent, earlier)
		}
		p.recent = p.recent[max(0, len(p.recent)-Recent):]
	}
}

// online returns a user's features for serving: the most recently clicked items, as of the end of the log.
func (s *region) online(user string) (items []int) {
	s.fold()
	if p := s.users[user]; p != nil && s.bug != missingOnline {
		for _, x := range p.recent {
			items = append(items, x.item)
		}
	}
	return items
}
