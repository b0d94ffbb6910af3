package queue

import (
	"encoding/hex"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// GroupsPerRegion is the least number of consensus groups in each region, and the initial number of shards in a keyspace.
// Any further groups get their shards from splits.
const GroupsPerRegion = 4

// A Group is one consensus group. "B2" is group 2 of region B: it holds shards of keyspace B, and mirrors of the shards in A2
// and C2. A shard is in the group with the same number in every region, also after it has moved or its keyspace was promoted.
type Group struct {
	Name   string
	Region string // "" for the directory
	Number int    // from 1; 0 for the directory
	Voters []nodes.ID
}

// Directory is the name of the group that records which region serves each keyspace. It has one voter in each region.
const Directory = "D"

// A Layout lists the regions and the consensus groups of a topology.
type Layout struct {
	Regions []string
	Groups  []Group // by region, and the directory at the end
	byName  map[string]*Group
	tuning  Tuning

	perRegion int // groups
}

// NewLayout returns the layout for a topology. Each group has three voters in its region. The knob placement decides which.
func NewLayout(t nodes.Topology) *Layout {
	l := &Layout{Regions: t.Regions(), byName: map[string]*Group{}, tuning: TuningOf(t)}
	rule := placementOf(t)
	l.perRegion = rule.groups(t)
	directory := Group{Name: Directory}
	for _, region := range l.Regions {
		members := t.In(region)
		directory.Voters = append(directory.Voters, members[0])
		for i := range l.perRegion {
			g := Group{Name: name(region, i+1), Region: region, Number: i + 1, Voters: rule.voters(members, i)}
			l.Groups = append(l.Groups, g)
		}
	}
	l.Groups = append(l.Groups, directory)
	for i := range l.Groups {
		l.byName[l.Groups[i].Name] = &l.Groups[i]
	}
	return l
}

// Group returns the group of that name, or nil.
func (l *Layout) Group(name string) *Group { return l.byName[name] }

// groupsOf returns the names of a region's groups, in the order of their numbers.
func (l *Layout) groupsOf(region string) []string {
	names := make([]string, l.perRegion)
	for i := range names {
		names[i] = name(region, i+1)
	}
	return names
}

// name returns the name of a group of a region.
func name(region string, number int) string { return region + strconv.Itoa(number) }

// numberOf hashes a name to the number of the group that stores it within a region.
func numberOf(name string) int { return int(pack.Mix(pack.Hash(name))%GroupsPerRegion) + 1 }

// firstSize is the number of hashes in an initial shard.
const firstSize = 1 << 16 / GroupsPerRegion

// First returns the initial shards of a keyspace. The shard at index i is in group i+1.
func First(home string) []Shard {
	all := make([]Shard, 0, GroupsPerRegion)
	for i := range GroupsPerRegion {
		all = append(all, Shard{span{home, uint16(i * firstSize), uint16((i+1)*firstSize - 1)}.String(), 1})
	}
	return all
}

// HashOf returns the hash that selects a key's shard.
func HashOf(key string) uint16 { return uint16(pack.Mix(pack.Hash(key)) >> 48) }

// A span is an inclusive range of hashes in a keyspace. Its String is the Range of a shard.
type span struct {
	home     string
	from, to uint16
}

func (s span) String() string {
	var text [10]byte
	text[0], text[5] = '/', '-'
	hex.Encode(text[1:], []byte{byte(s.from >> 8), byte(s.from)})
	hex.Encode(text[6:], []byte{byte(s.to >> 8), byte(s.to)})
	return s.home + string(text[:])
}

func (s span) size() int { return int(s.to) - int(s.from) + 1 }

// middle returns the last hash of the left half.
func (s span) middle() uint16 { return s.from + (s.to-s.from)/2 }

func (s span) holds(home string, hash uint16) bool {
	return s.home == home && s.from <= hash && hash <= s.to
}

// spanOf parses a range. ok is false unless text is in the format of String.
func spanOf(text string) (s span, ok bool) {
	home, rest, _ := strings.Cut(text, "/")
	from, to, _ := strings.Cut(rest, "-")
	if len(from) != 4 || len(to) != 4 {
		return span{}, false
	}
	a, err := strconv.ParseUint(from, 16, 16)
	b, err2 := strconv.ParseUint(to, 16, 16)
	s = span{home, uint16(a), uint16(b)}
	return s, err == nil && err2 == nil && a <= b && rest == strings.ToLower(rest)
}

// Home returns the shard's keyspace, or "" if its range is malformed.
func (s Shard) Home() string {
	at, _ := spanOf(s.Range)
	return at.home
}

// Span returns the first and the last hash of a shard's keys. ok is false if its range is malformed.
func (s Shard) Span() (from, to uint16, ok bool) {
	at, ok := spanOf(s.Range)
	return at.from, at.to, ok
}

// String returns the shard in a form such as A/0000-3fff@1.
func (s Shard) String() string { return s.Range + "@" + strconv.FormatUint(s.Epoch, 10) }

func (s *Shard) pack(p *pack.Pack) {
	p.Text(&s.Range)
	p.Number(&s.Epoch)
}

// compare orders the shards of a lineage, parents before children, since epochs rise along it.
func (s Shard) compare(o Shard) int {
	if s.Epoch != o.Epoch {
		if s.Epoch < o.Epoch {
			return -1
		}
		return 1
	}
	return strings.Compare(s.Range, o.Range)
}
