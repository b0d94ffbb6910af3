package queue

import "faultlab/nodes"

// A census counts the live shards of a keyspace in a region, by the number of their group. It omits a group whose state
// is unknown. A leader takes one before a split, to enforce the limit on shards and to place the right half.
type census map[int]int

// takeCensus calls then with a census, unless this leadership ends first. It queries the groups that this node is not in.
// If there are none, it calls then at once.
func (l *leader) takeCensus(env nodes.Env, home string, then func(nodes.Env, census)) {
	var remote []string
	for _, group := range l.n.layout.groupsOf(l.Region) {
		if !l.n.votesIn(env, group) {
			remote = append(remote, group)
		}
	}
	l.n.askEach(env, remote, Describe{Home: home}, func(env nodes.Env, answers []any) {
		if l.m.lead != l {
			return
		}
		c := census{}
		for i, answer := range answers {
			if d, ok := answer.(Described); ok {
				c[l.n.layout.Group(remote[i]).Number] = countIf(d.Shards, func(s State) bool { return !s.Sealed })
			}
		}
		for _, m := range l.n.machines() {
			if m.Region == l.Region {
				c[m.Number] = countIf(m.lives, func(s *shard) bool { return s.home == home })
			}
		}
		then(env, c)
	})
}

func countIf[T any](all []T, counts func(T) bool) (n int) {
	for _, x := range all {
		if counts(x) {
			n++
		}
	}
	return n
}

func (c census) total() (n int) {
	for _, shards := range c {
		n += shards
	}
	return n
}

// idlest returns the number of the group with the fewest shards. Ties go to the next group after own. While there are
// more groups than shards, the search skips as many groups as there are shards, so that simultaneous splits in different
// groups pick different empty groups.
func (c census) idlest(own, groups int) int {
	skip := 1
	if groups > max(c.total(), GroupsPerRegion) {
		skip = c.total()
	}
	best := 0
	for k := range groups {
		number := (own-1+skip+k)%groups + 1
		if n, known := c[number]; known && (best == 0 || n < c[best]) {
			best = number
		}
	}
	return best
}
