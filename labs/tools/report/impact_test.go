package report

import (
	"strings"
	"testing"
	"time"

	"faultlab/labs"
)

func TestAPageListsLostWritesAndOutages(t *testing.T) {
	r := fake(20)
	if strings.Contains(write(t, r, Options{}), `id="impact"`) {
		t.Error("a run without an impact has the section")
	}
	r.Impact = &labs.Impact{
		Losses:  &labs.Losses{Acknowledged: 900, Lost: maxLostWrites + 2, Writes: make([]labs.LostWrite, maxLostWrites+2)},
		Outages: []labs.Outage{{Fault: "kill of n1", Unavailable: 4200 * time.Millisecond, Unrecovered: true}},
	}
	r.Impact.Losses.Writes[0] = labs.LostWrite{Op: 7, Write: "add 17", Node: "<n1>", Fault: "during kill of n1"}
	page := write(t, r, Options{})
	wellFormed(t, page)
	for _, want := range []string{
		"502 of 900 acknowledged", "add 17", "&lt;n1&gt;", "during kill of n1", "lists 2 more", "over 4.2 s, until the end",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestDenseRunListsItsLongestOutagesOnce(t *testing.T) {
	r := fake(20)
	r.Impact = &labs.Impact{}
	for i := range time.Duration(maxOutages + 2) {
		end := (i + 1) * time.Minute
		for n, fault := range []string{"first of n1", "second of n1", "third of n1"} {
			length := (i + 1) * time.Second >> n
			o := labs.Outage{Fault: fault, At: end - length, Unavailable: length, End: end}
			r.Impact.Outages = append(r.Impact.Outages, o)
		}
	}
	page := write(t, r, Options{})
	wellFormed(t, page)
	for text, want := range map[string]int{
		"first of n1, and 2 further faults": maxOutages, "second of n1": 0, "(6 in all) has 2.0 s or less": 1,
	} {
		if got := strings.Count(page, text); got != want {
			t.Errorf("the page has %q %d times, want %d", text, got, want)
		}
	}
}
