package explain

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"faultlab/internal/plural"
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file finds the files that may have kept a node from recovering, and describes what had happened to them.

const (
	maxSuspects = 3 // files in one finding
	maxChanges  = 5 // of one file in a finding; consecutive writes count as one
)

// A suspect is a file that a restarted node may have found in a bad state.
type suspect struct {
	file   string
	open   *trace.Event // nil unless the trace shows that the process used the file
	damage []damage     // of the latest fault that hit the file
	life   *life        // the process that started after that fault; without damage, the process that used the file
	named  bool         // the last log lines have the file's name
	rank   int
}

// The ranks of suspects, from the weakest evidence to the strongest.
const (
	usedFile     = iota // the process opened it
	unusedDamage        // it is damaged, but the trace shows no use of it
	namedFile           // the process opened it, and its last lines name it
	usedDamage          // it is damaged, and the process opened it or its directory, or the trace has no opens
	namedDamage         // it is damaged, and the last lines name it
)

// suspects returns the files that a process may have found in a bad state, the likeliest first. lines are its last log lines.
func (s *slice) suspects(l *life, lines []*trace.Event) []suspect {
	files := damagedFiles(l)
	opens := map[string]*trace.Event{}
	for _, e := range l.opened {
		if opens[e.Name] = e; files[e.Name] == nil && e.Detail != tracetext.OpenedDirectory {
			files[e.Name] = &suspect{file: e.Name, life: l}
		}
	}
	var all []suspect
	for _, file := range slices.Sorted(maps.Keys(files)) {
		f := *files[file]
		f.open = opens[file]
		f.named = slices.ContainsFunc(lines, func(e *trace.Event) bool { return mentions(e.Text, path.Base(file)) })
		listed := opens[path.Dir(file)] != nil && slices.ContainsFunc(f.damage, damage.ofEntry)
		switch damaged := len(f.damage) > 0; {
		case damaged && f.named:
			f.rank = namedDamage
		case damaged && (f.open != nil || f.life == l && (listed || s.Source == trace.Containers)):
			f.rank = usedDamage
		case damaged && f.life == l:
			f.rank = unusedDamage
		case damaged:
			continue
		case f.named:
			f.rank = namedFile
		}
		all = append(all, f)
	}
	order := func(f suspect) trace.ID { return cmp.Or(f.open, l.start).ID }
	slices.SortStableFunc(all, func(a, b suspect) int { return cmp.Or(b.rank-a.rank, cmp.Compare(order(b), order(a))) })
	least := namedFile
	if len(all) > 0 && all[0].rank == namedDamage {
		least = usedDamage
	}
	if weak := slices.IndexFunc(all, func(f suspect) bool { return f.rank < least }); weak >= 0 {
		all = all[:max(weak, 1)]
	}
	return all
}

// damagedFiles returns the files that were damaged before a life, by name. Earlier damage counts until the node truncates
// or replaces the file, because a node may append to a torn log, and fail only at the next restart.
func damagedFiles(l *life) map[string]*suspect {
	files, replaced := map[string]*suspect{}, map[string]bool{}
	for at := l; at != nil; at = at.previous {
		for _, e := range at.files {
			if at != l && e.Kind == nodes.ActionFile {
				replaced[e.Name], replaced[strings.TrimPrefix(e.Detail, tracetext.RenamedTo)] = true, true
			}
		}
		for _, d := range at.damage {
			if files[d.file] == nil && !replaced[d.file] {
				files[d.file] = &suspect{file: d.file, life: at}
			}
			if f := files[d.file]; f != nil && f.life == at {
				f.damage = append(f.damage, d)
			}
		}
	}
	return files
}

// ofEntry reports whether the damage is to the file's entry in its directory, and not to its data.
func (d damage) ofEntry() bool {
	return d.what == tracetext.CreationUndone || d.what == tracetext.RemovalUndone
}

// describeFiles adds a paragraph about each of the first suspects to a finding.
func (s *slice) describeFiles(o *observation, suspects []suspect) {
	for _, f := range suspects[:min(len(suspects), maxSuspects)] {
		var sentences []string
		subject := f.file
		if f.open != nil {
			use := "opened " + f.file + strings.TrimPrefix(f.open.Detail, tracetext.Opened)
			if f.open.Detail == tracetext.NotFound {
				use = "looked for " + f.file + ", which did not exist"
			}
			sentences, subject = []string{sentence(s.name(f.life.node) + " had " + use + ".")}, "that file"
			o.events = append(o.events, f.open)
		}
		for _, d := range f.damage {
			if o.events = append(o.events, d.event); d.outage == nil {
				sentences = append(sentences, fmt.Sprintf("A disk fault at %s had damaged %s: %s.", moment(d.event.At), subject, d.what))
			} else {
				sentences = append(sentences, fmt.Sprintf("The power loss at %s had changed %s: %s.", moment(d.outage.At), subject, d.what))
				o.events = append(o.events, d.outage)
			}
		}
		o.text += "\n" + strings.Join(sentences, " ")
		if s.hasDisks() {
			s.describeChanges(o, f)
		}
	}
	if more := len(suspects) - maxSuspects; more > 0 {
		o.text += fmt.Sprintf("\n%s may be involved too.", plural.Count(more, "more file"))
	}
}

// describeChanges adds to a finding the last changes that a node made to a file before it went down. If a power loss has
// hit the file, it also says which fsync was missing.
func (s *slice) describeChanges(o *observation, f suspect) {
	if len(f.damage) > 0 && !slices.ContainsFunc(f.damage, func(d damage) bool { return d.outage != nil }) {
		return // a disk fault does not depend on the writes
	}
	changes := slices.DeleteFunc(lastChanges(f.life.previous, f.file), func(c change) bool {
		return s.hasGap(c.At, f.life.start.At) // later operations may be missing
	})
	for _, d := range f.damage {
		if d.outage != nil {
			o.text += " " + missingSync(d, changes)
		}
	}
	if len(changes) > 0 {
		o.text += fmt.Sprintf(" The last operations of %s on the file were:", s.name(f.life.node))
	}
	for _, c := range changes {
		o.text += quoted(c.text())
		if c.Kind != nodes.ActionSynced && c.Kind != nodes.ActionSync {
			o.events = append(o.events, c.Event)
		}
	}
}

// A change is an operation on a file. It may stand for a series of writes, of which it is the last.
type change struct {
	*trace.Event
	writes int
	since  time.Duration // of the first write
}

// lastChanges returns the last operations on a file up to the end of a life, in the order of time. It follows the file
// through renames. Of an fsync it has the end, or the start if there was no end.
func lastChanges(l *life, file string) (changes []change) {
	completed := map[trace.ID]bool{} // the starts of fsyncs
	defer func() { slices.Reverse(changes) }()
	for ; l != nil; l = l.previous {
		for _, e := range slices.Backward(l.files) {
			if e.Kind == nodes.ActionFile && e.Detail == tracetext.RenamedTo+file {
				file = e.Name // earlier events with the other name are about the file that was replaced
			} else if e.Name == file && len(changes) > 0 && strings.HasPrefix(e.Detail, tracetext.RenamedTo) {
				return changes // this was an earlier file of that name
			}
			last := len(changes) - 1
			switch {
			case e.Name != file || completed[e.ID]:
			case e.Kind == nodes.ActionWrite && last >= 0 && changes[last].writes > 0:
				changes[last].writes++
				changes[last].since = e.At
			case len(changes) == maxChanges:
				return changes
			case e.Kind == nodes.ActionWrite:
				changes = append(changes, change{e, 1, e.At})
			default:
				changes = append(changes, change{Event: e})
			}
			if e.Kind == nodes.ActionSynced {
				completed[e.Cause] = true
			}
		}
	}
	return changes
}

// text returns a line about a change: "1.200 s log: truncated to 0 bytes".
func (c change) text() string {
	what := c.Detail
	switch c.Kind {
	case nodes.ActionSynced:
		what = "fsync"
	case nodes.ActionSync:
		what = "fsync started, but not completed"
	case nodes.ActionWrite:
		if what = cmp.Or(c.Detail, clip(c.Text, maxLabel)); c.writes > 1 {
			what = fmt.Sprintf("the last of %d writes since %s, %s", c.writes, moment(c.since), what)
		} else {
			what = "write of " + what
		}
	}
	return fmt.Sprintf("%s %s: %s", moment(c.At), path.Base(c.Name), what)
}

// missingSync returns a sentence about the fsync that would have prevented a power loss from damaging a file.
func missingSync(d damage, changes []change) string {
	if d.ofEntry() {
		return fmt.Sprintf("No fsync of the directory %s had made the change durable.", path.Dir(d.file))
	}
	if len(changes) == 0 {
		return "No fsync had made its last change durable. That change is not in the trace, and may be from start-up."
	}
	if slices.ContainsFunc(changes, func(c change) bool { return strings.HasSuffix(c.Detail, tracetext.FsyncFailed) }) {
		return "An fsync of the file had failed."
	}
	for _, c := range slices.Backward(changes) {
		if c.Kind == nodes.ActionSync {
			return "The last fsync of the file had not completed."
		} else if c.Kind == nodes.ActionWrite {
			return "No fsync of the file had completed after its last write."
		} else if c.Kind == nodes.ActionSynced {
			break
		}
	}
	return "No fsync had made its last change durable."
}
