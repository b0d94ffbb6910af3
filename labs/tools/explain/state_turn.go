package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/state"
	"faultlab/nodes"
)

// This file relates the transitions of a replay to the cited requests, and to each other.

// A turn is a transition that a story may show.
type turn struct {
	*transition
	entry    string // the one of its entries that the story shows: "entry 7: send c1/2"
	second   string // the next best of its entries, or ""
	own      bool   // the entry has a leading request; see [slice.leads]
	repeats  *turn  // an earlier turn that applied the same request or added the same elements, or nil
	repeated bool   // a later turn repeats it, and changes a fact again
	added    string // the new parts of its values
}

// command returns the entry without its index, or the input.
func (t *turn) command() string {
	_, command, _ := strings.Cut(t.entry, ": ")
	return cmp.Or(command, t.input.Type+t.input.Name)
}

// form returns the kind of the turn's command.
func (t *turn) form() string {
	kind, _, _ := strings.Cut(t.command(), " ")
	return kind
}

// names returns those of the violation's names that a turn changes: they are in a subject, or in the new part of a value.
// A name occurs as often as the violation repeats it.
func (t *turn) names(keys []string) []string {
	data := words(t.added)
	for _, c := range t.changes {
		data = append(data, slices.DeleteFunc(words(c.subject), isNumber)...)
	}
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !slices.Contains(data, key) })
}

// addsOrRemoves reports whether a turn creates or removes a fact about a name.
func (t *turn) addsOrRemoves(name string) bool {
	return !isNumber(name) && slices.ContainsFunc(t.changes, func(c update) bool {
		return (c.before == "" || c.after == "") && slices.Contains(words(c.subject), name)
	})
}

// item returns the first name in the subject of an update: the record, payment or key whose fact it is.
func (c update) item() string {
	all := words(c.subject)
	if i := slices.IndexFunc(all, func(w string) bool { return strings.ContainsAny(w, digits+"/") && !isNumber(w) }); i >= 0 {
		return all[i]
	}
	return ""
}

// createsOrRemoves reports whether an update creates or removes the fact of one of the items.
func (c update) createsOrRemoves(items []string) bool {
	return (c.before == "" || c.after == "") && slices.Contains(items, c.item())
}

// turns returns the transitions that change a fact, or apply or repeat a leading request, and the number of commands of
// each kind in the whole run. After the horizon, only the changes by leading requests count.
func (s *slice) turns(in incident) (turns []*turn, commands map[string]float64) {
	commands = map[string]float64{}
	carried := s.leadingEntries()
	isOwn := func(entry string) bool {
		return carried[entry] || slices.ContainsFunc(in.requests, func(name string) bool { return state.WordsOf(name).In(entry) })
	}
	first, seen := map[string]*turn{}, map[string]bool{}
	for i := range in.transitions {
		t := newTurn(&in.transitions[i], isOwn)
		commands[t.form()]++
		late, changes := t.at > s.Event(s.horizon).At, len(t.changes) > 0
		matters := changes || t.own || first[t.group+t.command()] != nil
		if !matters || late && !(t.own && changes) {
			continue
		}
		id := fmt.Sprint(t.group, t.index, t.entry, t.changes)
		if t.group != "" && seen[id] { // a replica applies its log again
			continue
		}
		seen[id] = true
		t.findRepeat(first, in.keys)
		turns = append(turns, t)
	}
	return turns, commands
}

func newTurn(of *transition, isOwn func(entry string) bool) *turn {
	t := &turn{transition: of}
	for _, c := range t.changes {
		_, after := difference(c.before, c.after)
		if _, _, added, _ := splitLists(c.before, c.after); added != nil {
			after = strings.Join(added, " ")
		}
		t.added += " " + after
	}
	t.entry = t.chooseEntry(isOwn, "")
	if len(t.changes) > 0 {
		t.second = t.chooseEntry(isOwn, t.entry)
	}
	t.own = isOwn(t.entry)
	return t
}

// findRepeat sets t.repeats, or notes in first what should occur only once: the new elements of a list, a leading request,
// and a command that creates the fact about a name of the violation. Only the first repetition with a change counts.
func (t *turn) findRepeat(first map[string]*turn, keys []string) {
	note := func(effect string, once bool) {
		switch earlier := first[effect]; {
		case earlier == nil && once:
			first[effect] = t
		case earlier != nil && earlier.index != t.index && !earlier.repeated && (t.entry == "" || earlier.entry != t.entry):
			t.repeats = earlier
		}
	}
	creates := func(key string) bool { return t.addsOrRemoves(key) && mentions(t.command(), key) }
	if t.entry != "" {
		note(t.group+t.command(), len(t.changes) > 0 && (t.own || slices.ContainsFunc(keys, creates)))
	}
	for _, c := range t.changes {
		if _, _, added, _ := splitLists(c.before, c.after); len(added) > 0 {
			note(fmt.Sprint(t.group, c.subject, added), true)
		}
	}
	if t.repeats != nil && len(t.changes) > 0 {
		t.repeats.repeated = true
	}
}

// chooseEntry returns the entry of a turn that shares the most data with its changes. A cited request counts as one
// more word, and a routine entry as one less. Of equal entries, it returns the last. It skips the entry "except", and
// then also routine entries.
func (t *turn) chooseEntry(isOwn func(string) bool, except string) (best string) {
	data := words(t.added)
	for _, c := range t.changes {
		data = append(data, words(c.subject)...)
	}
	most := -1
	for _, e := range t.entries {
		entry, n := entryID(e.Text), 0
		if except != "" && (entry == except || e.Routine) {
			continue
		}
		_, command, _ := strings.Cut(entry, ": ")
		for _, word := range data {
			if strings.ContainsAny(word, digits) && mentions(command, word) {
				n++
			}
		}
		if isOwn(entry) {
			n++
		} else if e.Routine {
			n--
		}
		if n >= most {
			best, most = entry, n
		}
	}
	return best
}

// entryID returns the description of a log entry from its index on, without the group and the term before it.
func entryID(text string) string {
	head, _, _ := strings.Cut(text, ": ")
	return strings.TrimSpace(text[strings.LastIndex(head, ",")+1:])
}

// leadingEntries returns the log entries that contain a leading request, by [entryID].
func (s *slice) leadingEntries() map[string]bool {
	entries := map[string]bool{}
	for _, op := range s.ops {
		for _, e := range op.carriers {
			parts := strings.Split(e.Text, nodes.BatchSeparator)
			for _, part := range parts {
				if e.Kind == nodes.ActionWrite && s.leads(op) && (len(parts) == 1 || s.isNamedIn(part)) {
					entries[entryID(part)] = true
				}
			}
		}
	}
	return entries
}
