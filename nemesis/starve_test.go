package nemesis

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// played returns what the faults of a plan do to a fake, one action after another.
func played(t *testing.T, faults string) (actions string, windows []Window) {
	t.Helper()
	s, err := ReadPlan(strings.NewReader("format: 1\nfaults: " + faults))
	if err != nil {
		t.Fatal(err)
	}
	var text bytes.Buffer
	if err := WriteYAML(&text, s); err != nil {
		t.Fatal(err)
	}
	if again, err := ReadPlan(&text); err != nil || !reflect.DeepEqual(again, s) {
		t.Fatalf("%v was read back as %v: %v", s, again, err)
	}
	c := newComposed()
	windows = c.play(t, services("a b c"), s)
	return strings.Join(c.lines, "; "), windows
}

func TestAStarvedServiceIsKilledAfterTwoThirdsOfTheFault(t *testing.T) {
	const fault = "[{kind: starve, nodes: [a], at: 1s, for: 3s, starvation: {steps: 80, delay: 30ms, kill: KILL}}]"
	for kill, want := range map[string]string{
		"true":  "1s starve a 80 30ms; 3s kill a; 4s relieve a; 4s boot a",
		"false": "1s starve a 80 30ms; 4s relieve a",
	} {
		got, windows := played(t, strings.Replace(fault, "KILL", kill, 1))
		if down := len(windows[0].Strike.Down) == 1; got != want || down != (kill == "true") {
			t.Errorf("kill: %s did %q, with the window %+v", kill, got, windows[0])
		}
	}
}

func TestAStarvationCountsAgainstAQuorum(t *testing.T) {
	g := sentinel()
	f := Fault{Kind: "starve", Nodes: members("s1"), Starvation: &nodes.Starvation{Steps: 1, Delay: time.Millisecond}}
	if !tolerable(g, f) || fits(g, f, Fault{Kind: "wipe", Nodes: members("s2")}) {
		t.Error("a starved member and a wiped one must exceed a group of three")
	}
}

func TestAnInvalidStarvationIsRefused(t *testing.T) {
	for _, s := range []*nodes.Starvation{nil, {Delay: time.Second}, {Steps: 9}, {Steps: 9, Delay: time.Hour}} {
		f := Fault{Kind: "starve", Nodes: members("a"), For: time.Second, Starvation: s}
		if (Schedule{f}).Validate(services("a"), time.Minute) == nil {
			t.Errorf("%+v was accepted", s)
		}
	}
}

func TestAServiceThatIgnoresItsStopSignalIsKilledWhenTheFaultEnds(t *testing.T) {
	got, _ := played(t, "[{kind: kill, nodes: [b], at: 1s, for: 2s, graceful: true}]")
	if want := "1s stop b; 3s kill b; 3s boot b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
