package harness

import "slices"

// A Lineup holds the test commands chosen for one run. All of them come from the same test template.
type Lineup struct {
	First   *Command  // may be nil
	Drivers []Command // one singleton driver, or all parallel and serial drivers
	Anytime []Command
	Last    *Command // a finally or eventually command; may be nil
	// Instead is the "eventually" command to run if the "finally" command cannot run. It may be nil.
	Instead *Command
}

// choices are the alternatives that one template offers for each part of a Lineup.
type choices struct {
	first, last, anytime, eventually []Command
	drivers                          [][]Command
}

func choicesOf(commands []Command) choices {
	c := choices{
		first: with(commands, First), anytime: with(commands, Anytime), eventually: with(commands, Eventually),
		last: slices.Concat(with(commands, Finally), with(commands, Eventually)),
	}
	if repeated := with(commands, Parallel, Serial); len(repeated) > 0 {
		c.drivers = append(c.drivers, repeated)
	}
	for _, singleton := range with(commands, Singleton) {
		c.drivers = append(c.drivers, []Command{singleton})
	}
	return c
}

// width is the number of runs that are needed to use every choice at least once.
func (c choices) width() uint64 { return uint64(max(1, len(c.first), len(c.last), len(c.drivers))) }

// SeedsForAll returns how many consecutive seeds, starting at 1, are needed to run every command at least once.
func SeedsForAll(commands []Command) int {
	templates, widest := Templates(commands), uint64(0)
	for _, template := range templates {
		widest = max(widest, choicesOf(inTemplate(commands, template)).width())
	}
	return len(templates) * int(widest)
}

// LineupOf returns the commands of the run with that seed. Runs on containers are few, so the seeds do not pick at
// random. Consecutive seeds cycle through the templates and their commands, and combine them differently in each
// further round.
func LineupOf(commands []Command, seed uint64) (l Lineup) {
	templates := Templates(commands)
	if len(templates) == 0 {
		return l
	}
	n, turn := uint64(len(templates)), seed-1
	c := choicesOf(inTemplate(commands, templates[turn%n]))
	turn /= n
	position, round := turn%c.width(), turn/c.width()
	pick := func(all []Command, shift uint64) *Command {
		if len(all) == 0 {
			return nil
		}
		return &all[(position+shift)%uint64(len(all))]
	}
	l.Last, l.First = pick(c.last, round), pick(c.first, round/c.width())
	l.Anytime, l.Instead = c.anytime, pick(c.eventually, round)
	if len(c.drivers) > 0 {
		l.Drivers = c.drivers[(position+round/(c.width()*c.width()))%uint64(len(c.drivers))]
	}
	return l
}
