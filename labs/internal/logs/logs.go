// Package logs keeps the output of servers within a fixed size, and reads the lines back.
package logs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

const (
	defaultBudget = 8 << 20 // bytes that a Log keeps
	lineCost      = 48      // bytes that a line takes in addition to its text
	maxLine       = 4 << 10 // bytes of one line
	shapesPerRank = 16      // distinct lines of one second that have the same rank
)

// A Log keeps the lines of one server. The time of a failure is not known until the run is judged, so a full Log does not
// drop its oldest lines. It thins out its busiest seconds, starting with the lines that repeat most often. The zero Log is
// empty and ready to use.
type Log struct {
	budget  int // 0: defaultBudget
	size    int
	kept    []line
	limit   int           // lines of this rank and above are dropped; 0: none are
	dropped map[int64]int // by second
	earlier int           // lines dropped from the start, when thinning did not suffice

	second int64
	shapes map[uint64]tally // of the lines of that second
}

type line struct {
	at   time.Duration
	text string
	rank int // lines with a higher rank are dropped first
}

// A tally counts the similar log lines (those with the same [Shape]) within one second.
type tally struct{ rank, lines int }

// Add appends a line. at is the time since the start of the cluster.
func (l *Log) Add(at time.Duration, text string) {
	at = max(at, 0)
	if second := int64(at / time.Second); l.shapes == nil || second > l.second {
		l.second, l.shapes = second, map[uint64]tally{}
	}
	shape := Shape(text)
	t, seen := l.shapes[shape]
	if !seen {
		t.rank = len(l.shapes) / shapesPerRank
	}
	next := line{at: at, text: text, rank: max(t.rank, t.lines)}
	if l.limit > 0 && next.rank >= l.limit {
		l.dropped[int64(at/time.Second)]++
		return
	}
	t.lines++
	l.shapes[shape] = t
	if len(text) > maxLine {
		next.text = strings.ToValidUTF8(text[:maxLine], "") + "..."
	}
	l.kept, l.size = append(l.kept, next), l.size+next.cost()
	if l.budget == 0 {
		l.budget = defaultBudget
	}
	if l.size > l.budget {
		l.thin()
	}
}

func (l line) cost() int { return len(l.text) + lineCost }

// thin drops lines until a quarter of the budget is free.
func (l *Log) thin() {
	if l.limit == 0 {
		l.limit, l.dropped = len(l.kept), map[int64]int{}
	}
	full := func() bool { return l.size > l.budget/4*3 }
	for full() && l.limit > 1 {
		l.limit = l.limit * 3 / 4
		l.kept = slices.DeleteFunc(l.kept, func(k line) bool {
			if k.rank < l.limit {
				return false
			}
			l.size -= k.cost()
			l.dropped[int64(k.at/time.Second)]++
			return true
		})
	}
	n := 0
	for ; full(); n++ {
		l.size -= l.kept[n].cost()
	}
	l.kept, l.earlier = slices.Delete(l.kept, 0, n), l.earlier+n
}

// Lines returns the kept lines, each with its time in seconds. After each second from which lines were dropped, an
// extra line says how many were dropped.
func (l *Log) Lines() (lines []string) {
	if l.earlier > 0 {
		lines = append(lines, fmt.Sprintf("... at least %d earlier lines were not kept", l.earlier))
	}
	for i, k := range l.kept {
		lines = append(lines, Format(k.at, k.text))
		last := i+1 == len(l.kept) || l.kept[i+1].at/time.Second > k.at/time.Second
		if n := l.dropped[int64(k.at/time.Second)]; last && n > 0 {
			lines = append(lines, Format(k.at, fmt.Sprintf("... %d more lines of this second were not kept", n)))
		}
	}
	return lines
}

// Format returns a line as it is saved: the time in seconds, a space, and the text.
func Format(at time.Duration, text string) string {
	return fmt.Sprintf("%d.%06d %s", at/time.Second, at%time.Second/time.Microsecond, text)
}

// Parse is the inverse of Format. ok is false for a line without a time.
func Parse(line string) (at time.Duration, text string, ok bool) {
	stamp, text, _ := strings.Cut(line, " ")
	whole, fraction, _ := strings.Cut(stamp, ".")
	seconds, err := strconv.ParseUint(whole, 10, 31)
	micros, errMicros := strconv.ParseUint(fraction, 10, 31)
	if err != nil || errMicros != nil || len(fraction) != 6 {
		return 0, "", false
	}
	return time.Duration(seconds)*time.Second + time.Duration(micros)*time.Microsecond, text, true
}

// Shape returns a hash that is the same for lines that differ only in words with digits, such as times, ids and keys.
func Shape(text string) uint64 {
	const prime = 1099511628211 // of FNV-1a
	var hash uint64
	separator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(text, separator) {
		if strings.ContainsAny(word, "0123456789") {
			continue
		}
		for i := range len(word) {
			hash = (hash ^ uint64(word[i])) * prime
		}
	}
	return hash
}
