package logs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func size(lines []string) int { return len(strings.Join(lines, "\n")) }

func TestAQuietServerKeepsEveryLine(t *testing.T) {
	var l Log
	l.Add(-time.Second, "starting")
	l.Add(1500*time.Millisecond, "ready")
	l.Add(1500*time.Millisecond, "ready")
	if got, want := l.Lines(), []string{"0.000000 starting", "1.500000 ready", "1.500000 ready"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRepeatedLinesDoNotPushOutRareOnes(t *testing.T) {
	l := Log{budget: 64 << 10}
	const total = 60_000
	for i := range total {
		at := time.Duration(i) * time.Millisecond
		if l.Add(at, fmt.Sprintf("12:00:%d GET /key/k%d took %dus", i, i, i)); i == 5_900 {
			l.Add(at, "promoted to primary")
		}
	}
	lines := l.Lines()
	if !slices.Contains(lines, "5.900000 promoted to primary") {
		t.Error("the rare line was dropped")
	}
	counted, seconds := 0, map[time.Duration]bool{}
	for _, line := range lines {
		at, text, _ := Parse(line)
		n := 1
		if _, err := fmt.Sscanf(text, "... %d more", &n); err != nil {
			seconds[at/time.Second] = true
		}
		counted += n
	}
	if counted != total+1 || len(seconds) != 60 || size(lines) > l.budget {
		t.Errorf("%d bytes account for %d lines in %d seconds", size(lines), counted, len(seconds))
	}
}

func TestDistinctAndLongLinesStayWithinTheBudget(t *testing.T) {
	l := Log{budget: 64 << 10}
	for i := range 5000 {
		word := strings.Map(func(r rune) rune { return r - '0' + 'a' }, fmt.Sprint(i))
		l.Add(time.Duration(i)*10*time.Millisecond, strings.Repeat(word+" é", 1+i%3*1000))
	}
	lines := l.Lines()
	if size(lines) > l.budget || !strings.Contains(lines[0], "earlier lines were not kept") {
		t.Errorf("%d bytes, starting with %.80q", size(lines), lines[0])
	}
}

func TestParseReadsWhatFormatWrites(t *testing.T) {
	if at, text, ok := Parse(Format(61*time.Second+7*time.Microsecond, " a b")); !ok || text != " a b" || at != 61000007000 {
		t.Errorf("got %s %q %t", at, text, ok)
	}
	for _, line := range []string{"", "... 3 earlier lines", "1.5 x", "-1.000000 x", "99999999999999.000000 x"} {
		if _, _, ok := Parse(line); ok {
			t.Errorf("%q has a time", line)
		}
	}
}

func TestTailKeepsItsLastLines(t *testing.T) {
	l := &Tail{}
	for i := range tailLines + 3 {
		l.Add(time.Duration(i)*time.Millisecond, "line")
	}
	lines := l.Lines()
	if len(lines) != tailLines+1 || lines[0] != "... 3 earlier lines were not kept" || lines[1] != "0.003000 line" || lines[tailLines] != "4.002000 line" {
		t.Errorf("%d lines: %q, %q, ..., %q", len(lines), lines[0], lines[1], lines[len(lines)-1])
	}
}
