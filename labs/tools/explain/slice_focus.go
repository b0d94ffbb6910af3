package explain

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
)

// This file chooses the operations and keys that a story follows.

const (
	maxFocus   = 4  // cited operations that are followed
	maxCited   = 12 // a violation that cites more operations only counts them
	maxRelated = 3  // other operations on the same data
	maxClues   = 8  // names in a reason; each costs a pass over the trace

	digits = "0123456789"
)

// focus returns the cited operations to follow, the most important first. A checker may cite many operations that only
// support its argument, so those whose times its reason gives are preferred.
func (x *index) focus(in incident) []*operation {
	var named, others []*operation
	isNamed := func(e *trace.Event) bool {
		return slices.ContainsFunc(in.times, func(at time.Duration) bool { return (at - e.At).Abs() < time.Millisecond })
	}
	for _, i := range slices.Backward(slices.Compact(slices.Sorted(slices.Values(in.cited)))) {
		op := x.byIndex[i]
		if op == nil {
			continue
		}
		op.timed = in.own || isNamed(op.invoke) || isNamed(op.last())
		switch {
		case len(in.evidence) > 0 && in.evidence[0].Index == i:
			named = slices.Insert(named, 0, op)
		case !op.timed:
			others = append(others, op)
		case op.ok():
			named = append(named, op)
		default: // it met a fault
			named = slices.Insert(named, min(1, len(named)), op)
		}
	}
	if len(named) < 2 || len(named)+len(others) < maxFocus {
		named = append(named, others...)
	}
	return named[:min(len(named), maxFocus)]
}

// clues returns those keys of a violation that are worth a search of the trace. Short keys and bare numbers match too
// much, and the names of nodes and clients are no clues.
func (x *index) clues(keys []string) (names []string) {
	for _, key := range keys {
		lane, _, _ := strings.Cut(key, ".") // of a retired identity, such as c3.1
		isLane := slices.Contains(x.Nodes, key) || slices.Contains(x.Clients, lane)
		if len(key) >= 3 && strings.Trim(key, digits+".-") != "" && !isLane && !slices.Contains(names, key) {
			names = append(names, key)
		}
	}
	return names[:min(len(names), maxClues)]
}

func isNumber(word string) bool { return strings.Trim(word, digits+".-") == "" }

// isPosition reports whether a key is a phrase with a number, such as "ledger entry 7". Each group may have such a position.
func isPosition(key string) bool {
	log, position, found := strings.CutLast(key, " ")
	return found && log != "" && isNumber(position)
}

// dataOf returns the distinct words of a text that may be keys, values or ids.
func (x *index) dataOf(text string) (data []string) {
	for _, word := range words(text) {
		isLane := slices.Contains(x.Nodes, word) || slices.Contains(x.Clients, word)
		if strings.ContainsAny(word, digits+"/") && !isLane && !slices.Contains(data, word) {
			data = append(data, word)
		}
	}
	return data
}

// addOperations follows the cited operations, their other attempts, and the operations that share the most data with
// them or with the keys of the violation.
func (s *slice) addOperations(keys []string) {
	users := map[string][]*operation{} // by word of the request
	for _, op := range s.index.ops {
		for _, word := range s.dataOf(op.invoke.Text) {
			users[word] = append(users[word], op)
		}
	}
	cited := slices.Clone(s.ops)
	follow := func(op *operation, share float64) {
		for _, word := range s.dataOf(op.invoke.Text) {
			if !slices.ContainsFunc(users[word], func(o *operation) bool { return o.invoke.Body != op.invoke.Body }) {
				s.names = append(s.names, word)
			}
		}
		if !slices.Contains(s.ops, op) {
			op.related = true
			s.ops = append(s.ops, op)
		}
		s.follow(op, share)
	}
	for _, op := range cited { // following one operation also finds the carriers of the others
		op.cited = true
	}
	for i, op := range cited {
		share := [maxFocus]float64{1, 1, 0.7, 0.5}[i]
		if len(cited) == maxFocus && op.ok() && !cited[1].ok() {
			share *= 0.7 // of many operations, the one that met a fault says most
		}
		follow(op, share)
	}
	share, again := 0.95, 0.85
	for _, op := range cited {
		if op.isStored() {
			share = 0.6 // the story already has a write
			for _, other := range s.matcher.attempts(s.matcher.fields(op)) {
				if other.invoke.Body == op.invoke.Body && other.invoke.ID < s.evident && !slices.Contains(s.ops, other) {
					follow(other, again)
					again *= 0.7
				}
			}
		}
	}
	added, core := 0, s.core()
	hasWrite := slices.ContainsFunc(cited, (*operation).isStored)
	for _, op := range s.related(cited, keys, users) {
		if added == maxRelated {
			break
		}
		identifies := func(key string) bool {
			return (!hasWrite || !isNumber(key)) && slices.Equal(users[key], []*operation{op})
		}
		if s.findsStored(op) || !s.hasWrites && s.matcher.signature(op).attempts == 1 {
			switch {
			case slices.ContainsFunc(keys, identifies):
				follow(op, share)
			case hasWrite:
				follow(op, share*nearness(core, op.invoke.At, op.last().At))
			default:
				follow(op, min(share, 0.62))
			}
			share *= 0.6
			added++
		}
	}
}

// addFurtherCited adds the requests and results of the cited operations that are not followed.
func (s *slice) addFurtherCited(evidence []history.Op) {
	for _, cited := range evidence[:min(len(evidence), maxCited)] {
		if op := s.byIndex[cited.Index]; op != nil {
			op.cited = true
			s.add(marginal, op.invoke, op.end, s.reply(op))
		}
	}
}

// related returns a few operations outside the slice, ordered by the data that they share with the violation's keys and
// the cited requests. A rare word counts more, and a tie goes to the operation nearest to the violation.
func (s *slice) related(cited []*operation, keys []string, users map[string][]*operation) (ops []*operation) {
	const most = 12
	scores := map[*operation]float64{}
	count := func(word string, weight float64) {
		for _, op := range users[word] {
			scores[op] += weight / float64(len(users[word]))
		}
	}
	for i, word := range s.dataOf(strings.Join(keys, " ")) {
		// A number in a reason may also be a count or an index. It is taken for a value only if no write is cited.
		isOther := func(op *operation) bool { return op.isStored() || strconv.Itoa(op.invoke.Op) == word }
		if !isNumber(word) {
			count(word, 8)
		} else if len(cited) > 0 && !slices.ContainsFunc(cited, isOther) && (s.matcher.raw || len(s.clues(keys)) == 0) {
			count(word, 2/float64(i+1))
		}
	}
	for _, op := range cited {
		for _, word := range s.dataOf(op.invoke.Text) {
			if !isNumber(word) {
				count(word, 1)
			} else if !op.isStored() && len(op.invoke.Keys) == 0 {
				for _, other := range s.sharingNumber(op, word, users[word]) {
					scores[other] += 1 / float64(len(users[word]))
				}
			}
		}
	}
	core := s.core()
	needsWrite := len(cited) > 0 && !s.own && !slices.ContainsFunc(cited, (*operation).isStored) &&
		!slices.ContainsFunc(keys, isPosition) // the write at that position is the one to follow
	for _, op := range slices.Backward(s.index.ops) {
		inTime := op.invoke.ID < s.evident || op.invoke.ID < s.horizon && scores[op] > minor
		if inTime && (scores[op] > 0 || needsWrite) && !slices.Contains(s.ops, op) {
			ops = append(ops, op)
			if !needsWrite {
				scores[op] *= nearness(core, op.invoke.At, op.last().At)
			}
		}
	}
	slices.SortStableFunc(ops, func(a, b *operation) int { return cmp.Compare(scores[b], scores[a]) })
	return ops[:min(len(ops), most)]
}

// sharingNumber returns those of the other operations whose request has a number of op in the same field, because an
// index and an amount are equal only by chance. It returns them all if no field of op has the number.
func (s *slice) sharingNumber(op *operation, number string, others []*operation) []*operation {
	fields := slices.DeleteFunc(s.matcher.fields(op), func(f field) bool { return f.value != number })
	if len(fields) == 0 {
		return others
	}
	return slices.DeleteFunc(slices.Clone(others), func(other *operation) bool {
		return !slices.ContainsFunc(s.matcher.fields(other), func(f field) bool { return slices.Contains(fields, f) })
	})
}

// namesByFate returns the slice's names in the order in which they may become its key. If the violation is a conflict
// between an acknowledged write and a later one, the earlier write comes first, because the later one only shows its fate.
func (s *slice) namesByFate() []string {
	if len(s.ops) < 2 {
		return s.names
	}
	later, earlier := s.ops[0], s.ops[1]
	bothWrite := !earlier.related && earlier.isStored() && later.isStored()
	if !bothWrite || !earlier.ok() || earlier.last().ID > later.invoke.ID {
		return s.names
	}
	own := slices.DeleteFunc(slices.Clone(s.names), func(name string) bool { return !mentions(earlier.invoke.Text, name) })
	return append(own, s.names...)
}

// addKeys adds the life of each key that the violation names, and sets s.key to the most specific one.
func (s *slice) addKeys(keys []string) {
	const fewTexts = 60
	core := s.core()
	clues := slices.DeleteFunc(s.clues(keys), s.isGroup)
	if len(clues) == 0 && len(s.ops) > 0 {
		clues = s.clues(s.ops[0].invoke.Keys)
	}
	counts := map[string]int{} // a reason repeats the key that it is about
	for _, key := range words(strings.Join(keys, " ")) {
		counts[key]++
	}
	slices.SortStableFunc(clues, func(a, b string) int { return counts[b] - counts[a] })
	for _, name := range s.namesByFate() { // those of the cited requests come first
		best := len(clues) == 0 || !isNumber(name) && !s.isGroup(name) && counts[name] >= counts[clues[0]]
		if best && counts[name] > 0 && (!isNumber(name) || s.matcher.raw) {
			s.key = cmp.Or(s.key, name)
		}
	}
	for _, name := range clues {
		found := s.mentioning(name)
		if isPosition(name) && slices.ContainsFunc(keys, s.isGroup) {
			found = slices.DeleteFunc(found, func(e *trace.Event) bool { return !slices.Contains(keys, e.Group) })
		}
		if len(found) == 0 {
			continue
		}
		if isPosition(name) {
			s.roles[found[0].ID] = violationRole
			s.add(major, found[0])
		}
		s.names = append(s.names, name)
		s.key = cmp.Or(s.key, name)
		texts, forms := map[string]bool{}, map[string]float64{}
		for _, e := range found {
			if !texts[e.Text] {
				forms[formOf(e)]++
			}
			texts[e.Text] = true
		}
		requests := slices.DeleteFunc(slices.Clone(s.index.ops), func(op *operation) bool { return !mentions(op.invoke.Text, name) })
		if len(texts) <= fewTexts && len(requests) <= maxRetries {
			s.addLife(found, func(e *trace.Event) float64 {
				if len(core) > 0 && len(s.ops) > 1 && !s.ops[1].related && e.ID < core[0].ID { // it precedes all the evidence
					return 0.45 + 0.45*nearness(core, e.At, e.At)
				}
				return 0.85
			})
			continue
		}
		// Of a busy key, the uncommon events and those near the violation matter most.
		found = within(found, 0, s.evident)
		slices.Reverse(found)
		s.addLife(found, func(e *trace.Event) float64 { return 0.62 * max(nearness(core, e.At, e.At), 0.9/forms[formOf(e)]) })
	}
	if len(s.ops) > 0 && len(clues) == 0 {
		for _, f := range slices.Concat(objects(s.ops[0].invoke.Body)...) {
			if f.name == "key" {
				s.key = cmp.Or(s.key, f.value)
			}
		}
	}
	inReason := slices.DeleteFunc(slices.Clone(s.names), func(name string) bool { return !slices.Contains(keys, name) })
	s.names = append(inReason, s.names...)
	if rest := slices.Concat(clues, s.names); len(rest) > 0 {
		s.key = cmp.Or(s.key, strings.TrimPrefix(rest[0], "key "))
		s.names = slices.Insert(s.names, 0, s.key)
	}
}

// addLastRead adds the last reply with the key, if the violation cites only a write.
func (s *slice) addLastRead(cited []int) {
	if len(cited) != 1 || len(s.ops) == 0 || !s.ops[0].isStored() {
		return
	}
	for _, op := range slices.Backward(s.index.ops) {
		if op.ok() && op.invoke.ID > s.evident && mentions(op.end.Text, s.key) {
			s.add(0.69*major, op.end, s.reply(op)) // below the core
			return
		}
	}
}
