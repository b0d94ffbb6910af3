package explain

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"faultlab/checker/history"
)

// This file finds the writes that a bad read observed or missed. It compares the values in the reply with the requests of
// other operations, and needs no model of the system.

// maxCompared is the number of earlier operations on a key that a read is compared with.
const maxCompared = 400

// An access is the part of a request or a reply that concerns one key.
type access struct {
	key    string
	fields []field // the other fields of the same JSON object
}

// arrayStep matches a step of a transaction in Maelstrom's form, such as ["append",1,7] or ["r",1,[5,7]].
var arrayStep = regexp.MustCompile(`\["(?:r|w|append)",([^][,]+),(\[[^][]*\]|[^][,]+)\]`)

// accesses returns the accesses of a request.
func (m *matcher) accesses(op *operation) []access { return m.accessesIn(op.invoke.Body) }

// accessesIn returns the accesses in a JSON text.
func (m *matcher) accessesIn(body string) (all []access) {
	if strings.Contains(body, `[["`) {
		body = arrayStep.ReplaceAllString(body, `{"key":$1,"value":$2}`)
	}
	for _, object := range objects(body) {
		keys, rest := m.splitKeys(object)
		for _, key := range keys {
			all = append(all, access{key, rest})
		}
	}
	return all
}

// splitKeys divides the fields of an object into keys and other fields. A field holds a key if the system describes its value
// as a key, or if its name says so.
func (m *matcher) splitKeys(object []field) (keys []string, rest []field) {
	transfer := slices.ContainsFunc(object, isAmount)
	for _, f := range object {
		named := f.name == "key" || f.name == "account" || transfer && (f.name == "from" || f.name == "to")
		if named || f.quoted && m.keys[f.value] {
			keys = append(keys, f.value)
		} else {
			rest = append(rest, f)
		}
	}
	return keys, rest
}

func isAmount(f field) bool { return f.name == "amount" }

// keysOf returns the distinct keys of a request.
func (m *matcher) keysOf(op *operation) (keys []string) {
	for _, a := range m.accesses(op) {
		keys = append(keys, a.key)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// sharedKeys returns the keys of op that are among these.
func (m *matcher) sharedKeys(op *operation, keys []string) []string {
	return slices.DeleteFunc(m.keysOf(op), func(key string) bool { return !slices.Contains(keys, key) })
}

// storesNothing reports whether a request names keys without a number or a value to store there.
func (m *matcher) storesNothing(op *operation) bool {
	all := m.accesses(op)
	stores := func(a access) bool {
		return slices.ContainsFunc(a.fields, func(f field) bool { return f.isNumber() || isValue(f) })
	}
	return len(all) > 0 && !slices.ContainsFunc(all, stores)
}

// onlyReads reports whether an operation stores nothing and returns numbers. Such an operation changes no data, even if it
// passes through a log.
func (m *matcher) onlyReads(op *operation) bool {
	return op.ok() && m.storesNothing(op) && slices.ContainsFunc(replyFields(op), field.isNumber)
}

func replyFields(op *operation) []field { return slices.Concat(objects(op.last().Body)...) }

// replyOn returns the fields of a reply that may show the content of a key. If the reply names keys, those are the fields
// beside that key. covered is false if it names only other keys, as a scan does that ends before the key.
func (m *matcher) replyOn(op *operation, key string) (fields []field, covered bool) {
	all := m.accessesIn(op.last().Body)
	if len(all) == 0 {
		return replyFields(op), true
	}
	for _, a := range all {
		if a.key == key {
			fields, covered = append(fields, a.fields...), true
		}
	}
	return fields, covered
}

// earlier returns the last operations that started before the reply to a read was sent, did not fail, and match. The latest
// comes first.
func (x *index) earlier(read *operation, match func(*operation) bool) (ops []*operation) {
	answered := cmp.Or(x.reply(read), read.last()).ID
	for _, op := range slices.Backward(x.ops) {
		if op != read && op.invoke.ID < answered && op.last().Detail != string(history.Failed) && match(op) {
			if ops = append(ops, op); len(ops) == maxCompared {
				break
			}
		}
	}
	return ops
}

// A sighting says whether the reply to a read has the value that another operation wrote to a key.
type sighting struct {
	write      *operation
	key, value string
	seen       bool
	lacking    bool // the value is absent, and no later write can have replaced it
}

// A use is a field in a request that may write a key.
type use struct {
	op *operation
	field
	access []field // all fields of its access
}

// tookEffect reports whether a write is unconditional, or whether the values in a reply show that its condition held. A
// compare-and-set may report a failed comparison as a success of the operation.
func (u use) tookEffect(replied map[string]bool) bool {
	return isValue(u.field) || len(u.access) == 1 || slices.ContainsFunc(u.access, func(f field) bool { return replied[f.value] })
}

// uses divides the earlier operations on the key of a read into reads of the same type, and the fields of the
// others. The oldest come first.
func (s *slice) uses(read *operation, own access) (readers []*operation, uses []use) {
	onKey := func(op *operation) bool {
		return strings.Contains(op.invoke.Body, own.key) && slices.Contains(s.matcher.keysOf(op), own.key)
	}
	for _, op := range slices.Backward(s.earlier(read, onKey)) {
		for _, a := range s.matcher.accesses(op) {
			switch {
			case a.key != own.key || len(s.amounts(op)) > 0: // an amount is added, not stored
			case op.invoke.Type != read.invoke.Type || slices.ContainsFunc(a.fields, isValue):
				for _, f := range a.fields {
					uses = append(uses, use{op, f, a.fields})
				}
			case op.ok():
				readers = append(readers, op)
			}
		}
	}
	return append(readers, read), uses
}

// owners returns the uses whose values identify a write, by value. A value belongs to the first request that has it, because a
// later compare-and-set only expects it. If the reply mixes several keys, the value must be unique among all keys.
func (s *slice) owners(read *operation, uses []use) map[string]use {
	owners, counts := map[string]use{}, map[field]int{}
	for _, u := range uses {
		counts[u.field]++
	}
	apart := len(s.matcher.keysOf(read)) == 1 || len(s.matcher.accessesIn(read.last().Body)) > 0
	for _, u := range slices.Backward(uses) {
		if !u.isNumber() && !isValue(u.field) {
			continue
		}
		if delete(owners, u.value); counts[u.field] == 1 && (apart || s.matcher.isUnique(u.field)) {
			owners[u.value] = u
		}
	}
	return owners
}

// sightings compares a read with the writes to one of its keys, the oldest first. It returns nil if replies to such reads do
// not show written values, as with a counter, or if the reply may have the value of a write that cannot be identified.
func (s *slice) sightings(read *operation, own access) (all []sighting) {
	reply, covered := s.matcher.replyOn(read, own.key)
	stores := func(a access) bool { return a.key == own.key && slices.ContainsFunc(a.fields, isValue) }
	if !covered || slices.ContainsFunc(s.matcher.accesses(read), stores) { // its own write may hide the others
		return nil
	}
	readers, uses := s.uses(read, own)
	owners := s.owners(read, uses)
	shown, showing := map[string]bool{}, 0 // the names of the fields that replies show; the replies that show one
	for _, op := range readers {
		fields, _ := s.matcher.replyOn(op, own.key)
		fields = slices.DeleteFunc(fields, func(f field) bool { return owners[f.value].op == nil })
		for _, f := range fields {
			shown[owners[f.value].name] = true
		}
		showing += min(len(fields), 1)
	}
	if 3*showing < len(readers) {
		return nil
	}
	replied, anonymous := map[string]bool{}, false
	for _, f := range reply {
		replied[f.value] = true
	}
	for _, u := range uses {
		seen, owner := replied[u.value], owners[u.value]
		switch {
		case !shown[u.name] && !isValue(u.field) || !u.tookEffect(replied):
		case owner.op == u.op && owner.field == u.field:
			all = append(all, sighting{write: u.op, key: own.key, value: u.value, seen: seen})
		case seen && owner.op == nil:
			anonymous = true
		}
	}
	if anonymous && !slices.ContainsFunc(all, func(v sighting) bool { return v.seen }) {
		return nil
	}
	markLacking(all)
	return all
}

func isValue(f field) bool { return f.name == "value" }

// markLacking sets the field "lacking" in the sightings of one key. A reply with one value may come from a register, so only
// the writes that follow that value count. A reply with more values comes from a list, which may start anywhere.
func markLacking(all []sighting) {
	seen := slices.DeleteFunc(slices.Clone(all), func(v sighting) bool { return !v.seen })
	for i, v := range all {
		switch {
		case v.seen:
		case len(seen) == 0:
			all[i].lacking = true
		case len(seen) == 1:
			all[i].lacking = seen[0].write.ok() && seen[0].write.end.ID < v.write.invoke.ID
		default:
			all[i].lacking = seen[0].write.invoke.ID < v.write.invoke.ID
		}
	}
}

// A badRead holds the writes that explain the reply to a read. Either "lacks" or "transfers" is set.
type badRead struct {
	read *operation

	lacks *sighting // a value that the reply lacks
	has   *sighting // a value in the reply: another one of the same write, or the one that the write replaced; may be nil

	transfers []*operation // their amounts make up the difference between the next two numbers
	got, want int64
}

// isPartial reports whether the read saw only a part of a write.
func (b *badRead) isPartial() bool {
	return b.transfers != nil || b.has != nil && b.has.write == b.lacks.write
}

// writes returns the operations that the read saw in part or missed.
func (b *badRead) writes() []*operation {
	if b.transfers != nil {
		return b.transfers
	}
	return []*operation{b.lacks.write}
}

// addObserved sets s.badRead, and adds its writes to the operations that are explained. named holds the keys and numbers in
// the violation's reason.
func (s *slice) addObserved(named []string) {
	for _, read := range slices.Backward(s.ops) {
		if read.ok() && !read.end.IsCut() && s.badRead == nil {
			if s.badRead = s.wrongTotal(read, named); s.badRead == nil {
				s.badRead = s.wrongValues(read, named)
			}
		}
	}
	if s.badRead == nil {
		return
	}
	for _, op := range s.badRead.writes() {
		op.missed = true
		s.addOperation(op)
	}
	if first := s.badRead.writes()[0]; s.badRead.transfers != nil && first.last().ID < s.badRead.read.invoke.ID {
		keys := s.matcher.keysOf(first)
		rivals := s.earlier(first, func(op *operation) bool { // one of them may have overwritten a side of the transfer
			return op.last().ID > first.invoke.ID && len(s.matcher.sharedKeys(op, keys)) > 0 && len(s.amounts(op)) > 0
		})
		if len(rivals) > 0 {
			s.addOperation(rivals[0])
		}
	}
}

// addOperation adds an operation to those that are explained, unless it is there.
func (s *slice) addOperation(op *operation) {
	if !slices.Contains(s.ops, op) {
		op.related = true
		s.ops = append(s.ops, op)
		s.findCarriers(op)
	}
}

// wrongValues returns a write of which a read saw only some values. If there is none, and the violation cites no write, it
// returns an acknowledged write that the read missed. Otherwise it returns nil.
func (s *slice) wrongValues(read *operation, named []string) *badRead {
	var all []sighting
	accesses := s.matcher.accesses(read)
	for _, a := range accesses[:min(len(accesses), maxClues)] {
		all = append(all, s.sightings(read, a)...)
	}
	anyNamed := slices.ContainsFunc(all, func(v sighting) bool { return slices.Contains(named, v.key) })
	var missed *badRead
	for i, v := range all {
		if !v.lacking || anyNamed && !slices.Contains(named, v.key) {
			continue
		}
		if k := slices.IndexFunc(all, func(o sighting) bool { return o.seen && o.write == v.write && o.key != v.key }); k >= 0 {
			return &badRead{read: read, lacks: &all[i], has: &all[k]}
		}
		better := missed == nil || slices.Contains(named, v.value) && !slices.Contains(named, missed.lacks.value)
		if better && v.write.ok() && v.write.end.ID < read.invoke.ID {
			missed = &badRead{read: read, lacks: &all[i]}
		}
	}
	cites := func(op *operation) bool { return op != read && !s.matcher.onlyReads(op) }
	if missed == nil || slices.ContainsFunc(s.ops, cites) {
		return nil
	}
	seen := slices.DeleteFunc(slices.Clone(all), func(v sighting) bool { return !v.seen || v.key != missed.lacks.key })
	if len(seen) == 1 {
		missed.has = &seen[0]
	}
	return missed
}

// wrongTotal handles a violation that names a number or a sum in the reply, and next the number that was expected. It
// returns the transfers whose amounts make up the difference, or nil.
func (s *slice) wrongTotal(read *operation, named []string) *badRead {
	var body any
	if json.Unmarshal([]byte(read.end.Body), &body) != nil {
		return nil
	}
	totals := map[int64]bool{}
	addTotals(body, totals)
	var got *int64
	transfers := sync.OnceValue(func() []*operation { return s.transfersBefore(read) })
	for _, word := range named {
		n, err := strconv.ParseInt(word, 10, 64)
		switch {
		case err != nil:
		case totals[n] && got == nil:
			got = &n
		case !totals[n] && got != nil:
			if found := s.makingUp(max(n-*got, *got-n), transfers(), read); found != nil {
				return &badRead{read: read, transfers: found, got: *got, want: n}
			}
			got = nil
		}
	}
	return nil
}

// addTotals records each number in a JSON value, and the sum of each object and array. It returns the sum of the value.
func addTotals(value any, totals map[int64]bool) (sum int64) {
	switch v := value.(type) {
	case float64:
		sum = int64(v)
	case []any:
		for _, element := range v {
			sum += addTotals(element, totals)
		}
	case map[string]any:
		for _, element := range v {
			sum += addTotals(element, totals)
		}
	default:
		return 0
	}
	totals[sum] = true
	return sum
}

// amounts returns the numbers that a request moves between two keys. One object names the number and both keys.
func (s *slice) amounts(op *operation) (all []int64) {
	for _, object := range objects(op.invoke.Body) {
		keys, rest := s.matcher.splitKeys(object)
		for _, f := range rest {
			if n, err := strconv.ParseInt(f.value, 10, 64); err == nil && len(keys) > 1 && (isAmount(f) || isValue(f)) {
				all = append(all, n)
			}
		}
	}
	return all
}

// transfersBefore returns the last transfers on the keys of a read. The one that ended last comes first.
func (s *slice) transfersBefore(read *operation) []*operation {
	keys := s.matcher.keysOf(read) // none, if it reads everything
	all := s.earlier(read, func(op *operation) bool {
		return (len(keys) == 0 || len(s.matcher.sharedKeys(op, keys)) > 0) && len(s.amounts(op)) > 0
	})
	slices.SortStableFunc(all, func(a, b *operation) int { return byID(b.last(), a.last()) })
	return all[:min(len(all), maxScanned)]
}

// makingUp returns one or two transfers whose amounts make up a difference, or nil. It prefers the first transfers in the
// list, and those that no earlier read of the same keys can have seen whole.
func (s *slice) makingUp(difference int64, all []*operation, read *operation) []*operation {
	if len(all) == 0 {
		return nil
	}
	keys, fresh := s.matcher.keysOf(read), all
	if before := s.earlier(read, func(op *operation) bool {
		return op.ok() && op.end.ID < read.invoke.ID && op.end.Type == read.end.Type && slices.Equal(s.matcher.keysOf(op), keys)
	}); len(before) > 0 {
		fresh = slices.DeleteFunc(slices.Clone(all), func(op *operation) bool { return op.last().ID < before[0].invoke.ID })
	}
	matches := func(op *operation) bool { return slices.Contains(s.amounts(op), difference) }
	if i := slices.IndexFunc(fresh, matches); i >= 0 {
		return fresh[i : i+1]
	}
	for i, a := range fresh {
		for _, b := range fresh[:i] {
			if x, y := s.amounts(a)[0], s.amounts(b)[0]; x+y == difference || max(x-y, y-x) == difference {
				return []*operation{b, a}
			}
		}
	}
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i : i+1]
	}
	return nil
}
