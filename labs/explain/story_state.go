package explain

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"faultlab/internal/spelling"
	"faultlab/internal/state"
	"faultlab/labs/inspect"
	"faultlab/nodes"
)

// This file turns the changes in the state of a design's nodes into steps.

const (
	maxStepChanges = 8 // of one call, in Step.Changes
	maxTextChanges = 2 // in Step.Text
)

// isNamedIn reports whether a text has one of the slice's names. Short numbers are too common to count.
func (s *slice) isNamedIn(text string) bool {
	return slices.ContainsFunc(s.names, func(name string) bool {
		return (len(name) > 2 || !isNumber(name)) && mentions(strings.ReplaceAll(text, `\n`, " "), name)
	})
}

// relevance rates a change by the data that it shares with the slice, and with the input of its call. It is 0 for
// [bookkeeping] and for placeholders, and at least [minor] if the change has a name of the slice.
func (s *slice) relevance(c state.Change, input []string) (score float64) {
	if bookkeeping.MatchString(c.Path) || strings.HasPrefix(c.After, "<") || c.Before+c.After == "{}" {
		return 0
	}
	before, after := difference(c.Before, c.After)
	if s.isNamedIn(shortPath(c.Path)) {
		score += minor + 1
		if mentions(shortPath(c.Path), s.key) {
			score += marginal
		}
	} else if strings.HasSuffix(c.Path, "]") && s.isNamedIn(before) != s.isNamedIn(after) {
		score += minor
	}
	if c.Before != "" && c.After != "" {
		score++
	}
	if strings.HasSuffix(c.Path, "]") { // an element is data, and a plain field is often a counter
		score++
	}
	if slices.ContainsFunc(input, func(word string) bool { return mentions(shortPath(c.Path)+" "+after, word) }) {
		score += 1.5
	}
	return score
}

// inputOf returns the data in the entries that a call applied or, if there are none, in its message.
func (s *slice) inputOf(c inspect.Step) (data []string) {
	if len(c.Applied) == 0 {
		return s.dataOf(c.Cause.Text)
	}
	for _, entry := range c.Applied[:min(len(c.Applied), maxStepChanges)] {
		_, command, _ := strings.Cut(entry, ": ")
		data = append(data, s.dataOf(command)...)
	}
	return data
}

// withBestChanges returns a call with its changes in the order of their relevance.
func (s *slice) withBestChanges(c inspect.Step) inspect.Step {
	whole := "" // a value that is now shown in one piece; its parts have not been removed
	paths := map[string]bool{}
	for _, change := range c.Changes {
		paths[change.Path] = true
	}
	c.Changes = slices.DeleteFunc(c.Changes, func(change state.Change) bool {
		if paths[strings.TrimSuffix(change.Path, shortPath(change.Path))+"ID"] { // a list comes or goes with its record
			return true
		}
		if change.Before == "" {
			whole = change.Path
		}
		part, below := strings.CutPrefix(change.Path, whole)
		return change.After == "" && below && strings.IndexAny(part, ".[") == 0
	})
	scores, input := map[string]float64{}, s.inputOf(c)
	for _, change := range c.Changes {
		scores[change.Path] = s.relevance(change, input)
	}
	slices.SortStableFunc(c.Changes, func(a, b state.Change) int { return cmp.Compare(scores[b.Path], scores[a.Path]) })
	return c
}

// withStates returns the steps with their Changes, and with a further step for each call that changed relevant state.
// Replicas that apply the same entries, or restart together, share a step.
func (s *slice) withStates(all []candidate, in incident) []candidate {
	var groups [][]inspect.Step
	commandOf := func(c inspect.Step) string { return entryParts.ReplaceAllString(c.Applied[0], "$1 $2") }
	writers := map[string]bool{} // the commands that change the key, by group and first word
	for _, c := range in.calls {
		if len(c.Applied) == 1 && s.changesKey(c) {
			writers[commandOf(c)] = true
		}
		if i := slices.IndexFunc(all, func(st candidate) bool {
			return st.At == c.Cause.At && slices.Contains(st.Lanes, c.Cause.Node)
		}); i >= 0 {
			all[i].Changes = append(all[i].Changes, changeLines(c)...)
		}
		if c.Cause.Kind == nodes.ActionBoot {
			c.Changes = notRestored(c, in.calls)
		}
		i := slices.IndexFunc(groups, func(g []inspect.Step) bool {
			return c.Cause.At-g[0].Cause.At < foldWithin && occasion(g[0]) == occasion(c) &&
				!slices.ContainsFunc(g, func(o inspect.Step) bool { return o.Cause.Node == c.Cause.Node })
		})
		if i < 0 {
			groups = append(groups, []inspect.Step{c})
		} else {
			groups[i] = append(groups[i], c)
		}
	}
	entries, applied := s.entryWeights(), map[string]bool{}
	sources := s.source(groups, in.reason)
	for i, g := range groups {
		c := s.stateStep(g, entries, in.appliers, sources[i])
		if own := g[0].Applied; len(own) == 1 && writers[commandOf(g[0])] && !slices.ContainsFunc(g, s.changesKey) {
			head, _, _ := strings.Cut(c.Text, "\n") // other commands of this kind do change the key
			c.Text, c.form = head+quoted("nothing changes under "+s.key), "unchanged"
			c.weight = 1.3 * entries[entryID(own[0])]
		}
		if c.weight > 0 {
			all = append(all, c)
			for _, entry := range g[0].Applied {
				applied[entryID(entry)] = true
			}
		}
	}
	for i, c := range all { // the step that applies an entry says more than its ordinary write
		if c.Kind != DiskStep {
			continue
		}
		if e := s.Event(c.Events[0]); applied[entryID(e.Text)] && s.syncState(e) == synced {
			all[i].weight *= 0.5
		} else if len(in.calls) > 0 && s.syncState(e) == syncedLater {
			all[i].weight *= 0.8
		}
	}
	return all
}

// isData reports whether a change is neither [bookkeeping] nor to the volatile state of a leader.
func isData(c state.Change) bool {
	return !bookkeeping.MatchString(c.Path) && !strings.Contains(c.Path, ".lead.")
}

// changesKey reports whether a call changes data whose path or first field has the slice's key.
func (s *slice) changesKey(c inspect.Step) bool {
	return slices.ContainsFunc(c.Changes, func(change state.Change) bool {
		return isData(change) && mentions(change.Path+firstField.FindString(change.After), s.key)
	})
}

// source returns the first change that brings together the most values which the violation's reason names, under
// the index of its group.
func (s *slice) source(groups [][]inspect.Step, reason string) map[int]state.Change {
	reason, _, _ = strings.Cut(spelling.WithoutClientNumbers(reason), "[") // most elements of a quoted list are right
	named := slices.DeleteFunc(words(reason), func(w string) bool { return w == "1" || slices.Contains(s.Clients, w) })
	values := func(text string) int {
		all := slices.Compact(slices.Sorted(slices.Values(words(fieldName.ReplaceAllString(text, " ")))))
		return len(slices.DeleteFunc(all, func(w string) bool { return !slices.Contains(named, w) }))
	}
	best, group, most := state.Change{}, 0, 1
	for i, g := range groups {
		for _, c := range g[0].Changes {
			if c.Before == "" || isReplaced(c) || !mentions(c.Path+" "+occasion(g[0]), s.key) || s.relevance(c, nil) < marginal {
				continue
			}
			if n := values(shortPath(c.Path) + " " + c.After); n > max(most, values(shortPath(c.Path)+" "+c.Before)) {
				best, group, most = c, i, n
			}
		}
	}
	return map[int]state.Change{group: best}
}

// isReplaced reports whether a position of a list holds a record with another name, as after an insertion.
func isReplaced(c state.Change) bool {
	was, is := firstField.FindString(c.Before), firstField.FindString(c.After)
	return strings.Contains(shortPath(c.Path), "[#") && was != "" && is != "" && was != is
}

func changeLines(c inspect.Step) (lines []string) {
	for _, line := range c.Lines(maxStepChanges) {
		lines = append(lines, c.Cause.Node+": "+line)
	}
	return lines
}

// notRestored returns the values that a node had before a restart and lacks after it, unless it soon has them again.
func notRestored(boot inspect.Step, calls []inspect.Step) []state.Change {
	restored := map[[2]string]bool{}
	for _, c := range calls {
		if c.Cause.Node == boot.Cause.Node && c.Cause.At > boot.Cause.At {
			for _, change := range c.Changes {
				restored[[2]string{change.Path, change.After}] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(boot.Changes), func(c state.Change) bool {
		return c.Before == "" || restored[[2]string{c.Path, c.Before}]
	})
}

// occasion names the input of a call.
func occasion(c inspect.Step) string {
	switch {
	case len(c.Applied) > 0:
		return strings.Join(c.Applied, nodes.BatchSeparator)
	case c.Cause.Kind == nodes.ActionBoot:
		return "the restart"
	case c.Cause.Kind == nodes.ActionTimer:
		return "the timer " + c.Cause.Name
	}
	return c.Cause.Type + " from " + name(c.Cause.Peer)
}

// stateStep returns the step for calls with the same input. Its weight is 0 if they have no bearing on the slice.
// source is their result of [slice.source], or zero.
func (s *slice) stateStep(calls []inspect.Step, entries map[string]float64, appliers map[string][]call, source state.Change) candidate {
	first := calls[0]
	c := candidate{Step: Step{At: first.Cause.At, Kind: NodeStep, Changes: changeLines(first)}}
	last := c.At
	for _, call := range calls {
		c.Lanes, last = append(c.Lanes, call.Cause.Node), call.Cause.At
	}
	slices.Sort(c.Lanes)
	changes, lines := s.foldChanges(calls, source)
	if len(changes) > 0 && s.relevance(changes[0], nil) >= minor {
		c.weight = minor
		if !slices.ContainsFunc(s.ops, func(op *operation) bool { return !op.related && op.isStored() }) {
			c.weight = 0.8 * major // the violation cites no write, so any change of its key may matter
		}
		if changes[0].After == "" && (first.Cause.Kind != nodes.ActionReceive || len(first.Applied) > 0) {
			c.weight = 1.1 * major * nearness(s.core(), c.At, c.At) // data disappears, and no message says so
		}
	}
	during := func(op *operation) bool { return !op.related && op.invoke.At <= c.At && c.At <= op.last().At }
	if len(first.Applied) > 0 && s.changesKey(first) && entries[entryID(first.Applied[0])] < 0.8*major && slices.ContainsFunc(s.ops, during) {
		c.weight = max(c.weight, 1.1*major) // another command changes the key during a cited operation
	}
	if source.Path != "" {
		c.weight = 0.95 * essential
	}
	if field, n := mostRemoved(first.Changes); n > maxStepChanges || n > 0 && len(first.Applied) == 0 {
		lines += quoted(fmt.Sprintf("on %s, %s loses %s", first.Cause.Node, field, count(n, "element")))
		c.weight = max(c.weight, 1.1*major*nearness(s.core(), c.At, c.At))
	}
	if c.At > s.Event(s.evident).At {
		c.weight *= 0.7
	}
	c.Label = occasion(first)
	c.Text = "On " + s.list(c.Lanes) + spread(c.At, last) + ", after " + c.Label + ":"
	if len(first.Applied) > 0 {
		entry := slices.MaxFunc(first.Applied, func(a, b string) int { return cmp.Compare(entries[entryID(a)], entries[entryID(b)]) })
		group, _, _ := strings.Cut(entry, ",")
		c.weight = max(c.weight, 1.1*entries[entryID(entry)])
		c.Label, c.data = entryID(entry), words(entry)
		_, c.request, _ = strings.Cut(entry, ": ")
		when, more := spread(c.At, last), 0
		for _, a := range appliers[entry] { // the changes of these replicas are not known
			if a.at >= c.At && a.at < c.At+foldWithin && !slices.Contains(c.Lanes, a.node) {
				more++
				when = fmt.Sprintf(" (and %d more by %.3f)", more, max(last, a.at).Seconds())
			}
		}
		c.Text = strings.Join(c.Lanes, ",") + when + verb(c.Lanes, " applies ", " apply ")
		if n := len(first.Applied); n > 1 {
			c.Text += fmt.Sprintf("%d entries, with ", n)
			c.weight /= math.Pow(float64(n), 0.15)
		}
		c.Text += group + " " + s.shortened(s.withoutRequests(c.Label))
	}
	if len(changes) > 0 && mentions(shortPath(changes[0].Path), s.key) {
		c.weight *= 1.15
	}
	c.form = "state " + wording(c.Label)
	c.Label, c.Text = clip(c.Label, maxLabel), sentence(c.Text)+lines
	return c
}

// mostRemoved returns the map or slice of a replicated state that has lost the most elements, and their number.
func mostRemoved(changes []state.Change) (field string, n int) {
	counts := map[string]int{}
	for _, c := range changes {
		name, _, _ := strings.Cut(shortPath(c.Path), "[")
		switch {
		case !strings.Contains(c.Path, "].state.") || !strings.HasSuffix(c.Path, "]") || !isData(c):
		case c.After == "":
			counts[name]++
		case c.Before == "": // the element may only have moved
			counts[name]--
		}
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if counts[name] > n {
			field, n = name, counts[name]
		}
	}
	return field, n
}

// foldChanges returns the most relevant changes of calls with the same input, and a line for each. A line names its
// nodes unless all calls made that change.
func (s *slice) foldChanges(calls []inspect.Step, source state.Change) (best []state.Change, lines string) {
	lanes, scores, input := map[state.Change][]string{}, map[state.Change]float64{}, s.inputOf(calls[0])
	var all []state.Change
	byText := map[string]state.Change{} // replicas may differ in fields that a line does not show
	for _, call := range calls {
		for _, c := range call.Changes {
			text := c.Path + s.changeText("", c)
			c = cmp.Or(byText[text], c)
			byText[text] = c
			if lanes[c] == nil {
				all = append(all, c)
				scores[c] = s.relevance(c, input)
			}
			lanes[c] = append(lanes[c], call.Cause.Node)
		}
	}
	scores[source] += essential
	all = slices.DeleteFunc(all, func(c state.Change) bool { return scores[c] < marginal })
	shared := func(c state.Change) float64 { return scores[c] * float64(len(calls)+len(lanes[c])) }
	slices.SortStableFunc(all, func(a, b state.Change) int { return cmp.Compare(shared(b), shared(a)) })
	for _, c := range all {
		repeats := func(o state.Change) bool {
			list, _, inList := strings.Cut(shortPath(c.Path), "#")
			neighbor := inList && strings.HasPrefix(shortPath(o.Path), list) && slices.Equal(lanes[o], lanes[c])
			return neighbor || o.Before == c.Before && o.After == c.After
		}
		weak := len(best) > 0 && (scores[c] < minor || !isData(c) || shared(c) < 0.8*shared(best[0]))
		if len(best) == maxTextChanges || slices.ContainsFunc(best, repeats) || weak {
			continue
		}
		best = append(best, c)
		where := ""
		if len(lanes[c]) < len(calls) {
			where = "on " + list(lanes[c]) + ", "
		}
		lines += quoted(s.changeText(where, c))
	}
	return best, lines
}

// changeText returns a change in about one line of a terminal, after a prefix.
func (s *slice) changeText(prefix string, c state.Change) string {
	const width, least = 64, 24
	prefix += shortPath(c.Path)
	if name := firstField.FindString(c.Before); name != "" && name == firstField.FindString(c.After) && strings.Contains(prefix, "[#") {
		prefix += " (" + name[1:] + ")"
	}
	room := max(width-len(prefix), least)
	switch {
	case c.Before == "" || isReplaced(c):
		return prefix + " = " + clip(c.After, room)
	case c.After == "" && !strings.HasSuffix(c.Path, "]"):
		return prefix + ": " + clip(c.Before, room-len("-> unset")) + " -> unset"
	case c.After == "":
		return prefix + ": " + s.valueText(c.Before, room-len("-> removed")) + " -> removed"
	}
	before, after := difference(c.Before, c.After)
	was, is := strings.Fields(before), strings.Fields(after)
	for len(before)+len(after) > room-4 && min(len(was), len(is)) > 1 && was[0] == is[0] { // a list grows at its end
		was, is = was[1:], is[1:]
		before, after = "…"+strings.Join(was, " "), "…"+strings.Join(is, " ")
	}
	if len(before)+len(after) > room+least/3 {
		room += width - least/2 // a second line
	}
	before = clip(before, max(room/2-2, room-3-len(after)))
	return prefix + ": " + before + " -> " + clip(after, max(room/2-2, room-3-len(before)))
}

// valueText returns at most n characters of a value. It keeps a name of the slice, if the value has one.
func (s *slice) valueText(value string, n int) string {
	if short := clip(value, n); s.isNamedIn(short) || !s.isNamedIn(value) {
		return short
	}
	fields := strings.Fields(value)
	return clip(fields[0]+" … "+fields[max(0, slices.IndexFunc(fields, s.isNamedIn))]+" …", n)
}

var (
	lastElement = regexp.MustCompile(`\w+(\[[^]]*\])+[^[\]]*$`)
	entryParts  = regexp.MustCompile(`^([^,]*),.*?: (\S*).*`)
	fieldName   = regexp.MustCompile(`\w+[:[]|#\d+`) // or a position
	fieldStart  = regexp.MustCompile(` \w+:`)
	// bookkeeping matches the paths of Raft's own state, of waiting clients, and of copies of the last command.
	bookkeeping = regexp.MustCompile(`\]\.(log\.|(state\.)?index$)|\.(last\[|writing\b|waiting\[)`)
	firstField  = regexp.MustCompile(`^\{\w+:\pL[^ {}]*`) // if it is a name
	checksum    = regexp.MustCompile(`:\d{17,}$`)
)

// shortPath returns a path from its last map or slice on.
func shortPath(path string) string { return cmp.Or(lastElement.FindString(path), path) }

// difference returns two structs without the fields that they share, and without checksums if other fields differ. It
// returns other values unchanged.
func difference(before, after string) (string, string) {
	if !strings.HasPrefix(before, "{") || !strings.HasPrefix(after, "{") {
		return before, after
	}
	fields := func(value string) []string {
		return strings.Split(fieldStart.ReplaceAllString(" "+strings.TrimSuffix(value[1:], "}"), "\n$0"), "\n ")
	}
	only := func(own, other []string) string {
		return strings.Join(slices.DeleteFunc(own, func(f string) bool {
			return strings.TrimSpace(f) == "" || slices.Contains(other, f) || checksum.MatchString(f)
		}), " ")
	}
	was, is := only(fields(before), fields(after)), only(fields(after), fields(before))
	if was == is {
		return before, after
	}
	return cmp.Or(was, "unset"), cmp.Or(is, "unset")
}
