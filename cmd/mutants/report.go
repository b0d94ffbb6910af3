package main

import (
	"fmt"
	"strings"

	"faultlab/cmd/internal/mutation"
	"faultlab/cmd/mutants/mutant"
)

// note separates the description of a surviving mutant from remarks about it.
const note = "  # "

// why returns the reason why a run caught a mutant.
func why(r mutant.Result) string {
	if r.Limit != "" {
		return r.Limit
	}
	return strings.TrimSpace(strings.Join(r.Failed, ", ") + " " + r.Reason)
}

// report prints and returns the score of a subject. It lists each survivor, and lists separately those that changed no
// history.
func (m *measure) report(s subject, from sample, tried []*mutantResult) score {
	m.progress("")
	out := score{lab: s.lab}
	var changed, same, wrong []string
	var guarantees, checks, broken, limits, first, third, harmless, left int
	for _, t := range tried {
		caught := t.last.Caught()
		switch {
		case !t.done:
			left++
			continue
		case t.mark != nil && !caught:
			harmless++
			continue
		case t.mark != nil:
			wrong = append(wrong, fmt.Sprintf("%s: marked as harmless, but caught: %s: %s", t.mark.at, t.Site, why(t.last)))
		}
		out.drawn++
		switch {
		case caught:
			out.caught++
			switch {
			case t.last.Limit != "":
				limits++
			case t.last.Node && len(t.last.Failed) == 0:
				broken++
			case t.last.Guarantee:
				guarantees++
			default:
				checks++
			}
			if t.runs == 0 {
				first++
			}
			if t.runs < 3 {
				third++
			}
		case t.last.Lab != "":
			changed = append(changed, t.At()+note+"the lab itself crashed: "+mutation.OneLine(t.last.Lab))
		case t.same == t.runs:
			same = append(same, t.At())
		default:
			line := t.At()
			if len(t.unknown) > 0 {
				line += note + "unknown verdicts: " + strings.Join(t.unknown, ", ")
			}
			changed = append(changed, line)
		}
	}
	fmt.Fprintf(m.out, "\n%s: %d of %d caught, %.0f %%", s.lab, out.caught, out.drawn, out.percent())
	if harmless > 0 {
		fmt.Fprintf(m.out, ", excluding %d marked as harmless", harmless)
	}
	if left > 0 {
		fmt.Fprintf(m.out, "; interrupted, with %d not tried", left)
	}
	fmt.Fprintf(m.out, "\ncaught by a guarantee %d, by an implementation check %d, by a node's panic %d, by a time or memory limit %d\n",
		guarantees, checks, broken, limits)
	fmt.Fprintf(m.out, "caught by the first seed %d, within three seeds %d\n", first, third)
	fmt.Fprintf(m.out, "no run reached %d of %d mutation sites in %s, %.0f %%\n",
		len(from.unreached), from.places, strings.Join(s.folders, ", "), 100*float64(len(from.unreached))/float64(from.places))
	m.lines("wrongly marked as harmless", wrong)
	m.lines("survived", changed)
	m.lines("survived without changing any recorded history", same)
	if m.list {
		var lines []string
		for _, p := range from.unreached {
			line := fmt.Sprintf("%s:%d %s", p.File.Name, p.Line, p.Name)
			if len(lines) == 0 || lines[len(lines)-1] != line {
				lines = append(lines, line)
			}
		}
		m.lines("never reached", lines)
	}
	return out
}

func (m *measure) lines(title string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprintf(m.out, "%s: %d\n%s\n", title, len(lines), strings.Join(lines, "\n"))
	}
}
