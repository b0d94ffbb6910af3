package analytics

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

const (
	// Buckets is the number of histogram buckets of each metric.
	Buckets = 8
	// Keeps is the number of windows that a region retains, including the open window.
	Keeps = 12
	// idWindows is the number of windows for which a region remembers a batch's ID. A client may resend a batch after a
	// long outage.
	idWindows = 360
)

// A region is the replicated state of a region's Raft group: its users' events, the noisy counts that it contributed to
// each query, and its audit trail.
type region struct {
	bug, name string
	index     uint64 // index of the last applied log entry

	Secret  []byte
	Keys    map[nodes.ID][][]byte // each node's public keys, oldest first
	Windows []*window             // the retained windows; the last one is open
	Number  int                   // number of batches accepted so far
	Batches map[string]int        // the window of each batch in the last idWindows windows, by batch ID
	Parts   map[string]*part      // this region's part of each answer, by query ID
	Trail   trail

	// Digests holds a hash of the contents of each batch in Batches, to detect a reused ID. An old snapshot lacks the
	// hashes, so they may affect only replies, never the counts.
	Digests map[string]uint64 `cbor:",omitempty"`
}

type window struct {
	Number  int
	Batches int
	Entry   int // index of the window's entry in the audit trail, once the window is closed
	Metrics map[string]*metric
}

type metric struct {
	Counts  []int
	Seen    map[uint64]bool // pseudonyms of the people counted; nil once the window is closed
	Reports []reports       // set only for a secret-shared metric
	Pair    *Pair           // the latest pair of nodes chosen to verify Reports
	Pairs   int             // number of pairs chosen so far
}

// reports holds the secret-shared reports of one batch.
type reports struct {
	ID   string
	Skip []int // indexes of the reports by people who had already reported
	Sealed
}

type part struct {
	Part
	About string
	Entry int // index of the part's entry in the audit trail
	Asked int // bug trail-is-updated only: how often the query was repeated
}

func newRegion(bug, name string) *region {
	return &region{
		bug: bug, name: name, Keys: map[nodes.ID][][]byte{}, Batches: map[string]int{}, Parts: map[string]*part{},
		Digests: map[string]uint64{},
		Windows: []*window{{Number: 1, Metrics: map[string]*metric{}}},
	}
}

// At records the index of the log entry that is about to be applied.
func (s *region) At(index uint64) { s.index = index }

// Do applies a request from the region's log, and returns the reply.
func (s *region) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Secret:
		if s.Secret == nil {
			s.Secret = b.Secret
			checkSecret("a region's secret", 32, s.Secret)
		}
	case Announce:
		s.Keys[b.Node] = b.Keys
	case Batch:
		return s.take(env, b)
	case Close:
		if w := s.open(); b.Window == w.Number || b.Early && w.Batches > 0 {
			if b.Lookup {
				return replicated.NotYet{Why: "the request must name the open window", Changed: uint64(w.Number)}
			}
			s.close(env, w)
		}
	case Pair:
		if m := s.metric(b.Window, b.Metric); m != nil && m.Pairs == b.Number {
			m.Pair = &b
			m.Pairs++
		}
	case Count:
		return s.count(env, b)
	}
	return replicated.Done{}
}

func (s *region) open() *window { return s.Windows[len(s.Windows)-1] }

// metric returns the data of a metric in a window, or nil if the window is not retained or has no data for the metric.
func (s *region) metric(number int, name string) *metric {
	i := number - s.Windows[0].Number
	if i < 0 || i >= len(s.Windows) {
		return nil
	}
	return s.Windows[i].Metrics[name]
}

// take adds a batch to the open window, and counts each person at most once per metric. For a retry, take returns the
// window in which the batch was first counted. A batch is refused if it reuses another batch's ID, or if it is
// encrypted to an old key.
func (s *region) take(env nodes.Env, b Batch) any {
	w := s.open()
	if at, known := s.Batches[b.ID]; known && !b.Looked {
		if first, has := s.Digests[b.ID]; has && first != b.digest() {
			return replicated.Refused{Why: WhyOther}
		}
		env.Reached("analytics: a batch came again")
		return Taken{at}
	}
	if b.Sealed != nil {
		for i, id := range b.Sealed.To {
			if keys := s.Keys[id]; len(keys) == 0 || string(keys[len(keys)-1]) != string(b.Sealed.Keys[i]) {
				env.Reached("analytics: a report was sealed to an old key")
				return replicated.Refused{Why: WhyOldKey}
			}
		}
	}
	s.Batches[b.ID] = w.Number
	if !b.Looked { // with the bug added-twice, the leader has changed the batch
		s.Digests[b.ID] = b.digest()
	}
	s.Number++
	w.Batches++
	var skip []int
	var m *metric
	for i, e := range b.Events {
		m = w.Metrics[e.Metric]
		if m == nil {
			m = &metric{Counts: make([]int, Buckets), Seen: map[uint64]bool{}}
			w.Metrics[e.Metric] = m
		}
		if m.Seen[e.Who] && !b.Looked {
			skip = append(skip, i)
			continue
		}
		m.Seen[e.Who] = true
		if b.Sealed == nil {
			m.Counts[e.Bucket]++
		}
	}
	if b.Sealed != nil {
		m.Reports = append(m.Reports, reports{b.ID, skip, *b.Sealed})
	}
	env.Emit(Counts{s.name, b.ID, w.Number, s.Number})
	return Taken{w.Number}
}

// digest returns a hash of the batch's contents. The hash distinguishes a retry from a different batch with the same
// ID. Snapshots store the hash, so its computation must not change.
func (b Batch) digest() uint64 {
	data, err := cbor.Marshal([]any{b.Events, b.Sealed})
	must(err)
	return pack.Hash(string(data))
}

// close closes the window w, records it in the audit trail, discards its pseudonyms, and opens the next window. It
// deletes the oldest window if the region then has more than Keeps windows.
func (s *region) close(env nodes.Env, w *window) {
	w.Entry = s.Trail.add(w.entry())
	for _, m := range w.Metrics {
		m.Seen = nil
	}
	s.Windows = append(s.Windows, &window{Number: w.Number + 1, Metrics: map[string]*metric{}})
	if len(s.Windows) > Keeps {
		s.Windows = slices.Delete(s.Windows, 0, 1)
		maps.DeleteFunc(s.Batches, func(_ string, at int) bool { return at <= w.Number-idWindows })
		maps.DeleteFunc(s.Digests, func(id string, _ uint64) bool { return s.Batches[id] == 0 })
	}
	env.Emit(Closed{s.name, w.Number, w.Batches})
}

// count computes and records this region's part of an answer: noisy counts, or a refusal if, for example, the cohort is
// too small. The first recorded part for a query is final. count records nothing and returns NotNow if the window is
// not closed yet, or if a secret-shared metric has no sum yet.
func (s *region) count(env nodes.Env, b Count) any {
	if p := s.Parts[b.ID]; p != nil && (s.bug != noiseAgain || p.Counts == nil) {
		if s.bug == updatesTrail {
			p.Asked++
			s.Trail.rewrite(p.Entry, p.entry(b.ID))
		}
		env.Reached("analytics: a question was asked again")
		return p.Part
	}
	if b.Window >= s.open().Number {
		return replicated.NotNow{Why: WhyOpen}
	}
	p := &part{About: b.About()}
	question := b.ID
	if s.bug == noiseAgain {
		question = fmt.Sprint(question, " at ", s.index)
	}
	m, noise := s.metric(b.Window, b.Metric), newSource(s.bug, s.Secret, question)
	counts, people := make([]int, Buckets), 0
	switch {
	case b.Window < s.Windows[0].Number:
		p.Why = WhyGone
	case m == nil:
	case m.Reports == nil:
		for i, n := range m.Counts {
			counts[i] = n
			people += n
		}
		counts = noise.counts(counts, b.Epsilon)
	case len(s.able(m)) < 2:
		env.Reached("analytics: the keys to a window were lost")
		p.Why = WhyLost
	case b.Shared == nil:
		return replicated.NotNow{Why: "nobody has added it up yet"}
	default:
		if counts, people = b.Shared.Counts, b.Shared.People; s.bug == countsCheats {
			people = b.Shared.Reports
		}
	}
	if p.Why == "" && !noise.enough(people) {
		p.Why = WhyTooFew
	}
	if p.Why == "" {
		p.Counts = counts
	}
	s.Parts[b.ID] = p
	p.Entry = s.Trail.add(p.entry(b.ID))
	return p.Part
}

// able returns the nodes that can decrypt their shares of all of m's reports, judging by the public keys that the nodes
// last announced.
func (s *region) able(m *metric) []nodes.ID {
	ids := slices.Clone(m.Reports[0].To)
	for _, r := range m.Reports {
		for i, id := range r.To {
			if !slices.ContainsFunc(s.Keys[id], func(key []byte) bool { return string(key) == string(r.Keys[i]) }) {
				ids = slices.DeleteFunc(ids, func(x nodes.ID) bool { return x == id })
			}
		}
	}
	return ids
}

func (w *window) entry() string {
	return fmt.Sprintf("window %d is closed, with %d batches", w.Number, w.Batches)
}

func (p *part) entry(id string) string {
	said := p.Why
	if p.Why == "" {
		said = fmt.Sprint(p.Counts)
	}
	if p.Asked > 0 {
		said += fmt.Sprint(", asked again: ", p.Asked)
	}
	return fmt.Sprintf("%s: %s: %s", id, p.About, said)
}

// Read serves the read-only requests [Keys] and [Proof].
func (s *region) Read(request any) (answer any, reads bool) {
	switch b := request.(type) {
	case Keys:
		newest := map[nodes.ID][]byte{}
		for id, keys := range s.Keys {
			newest[id] = keys[len(keys)-1]
		}
		if len(newest) < len(pairs) {
			return replicated.NotNow{Why: "a node has no key yet"}, true
		}
		return KeysOk{newest}, true
	case Proof:
		if b.Since < 0 || b.Since > s.Trail.Size {
			return replicated.Refused{Why: WhyInvalid}, true
		}
		if p := s.Parts[b.ID]; p != nil {
			return s.Trail.prove(p.entry(b.ID), p.Entry, b.Since), true
		}
		for _, w := range s.Windows[:len(s.Windows)-1] {
			if b.ID == windowID(w.Number) {
				return s.Trail.prove(w.entry(), w.Entry, b.Since), true
			}
		}
		if b.ID == "" || windowOf(b.ID) > s.open().Number+aheadMost {
			return replicated.Refused{Why: WhyInvalid}, true
		}
		return replicated.NotNow{Why: WhyNoEntry}, true
	}
	return nil, false
}
