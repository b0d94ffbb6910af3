package nemesis

import (
	"bytes"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func cuedPlan(t *testing.T, faults string) Schedule {
	t.Helper()
	s, err := ReadPlan(strings.NewReader("format: 1\nfaults: [" + faults + "]"))
	if err != nil {
		t.Fatal(err)
	}
	return s.Linked(nine())
}

// playEvents plays s for 10 s. Each event is "TIME ack NODE", "TIME read NODE", "TIME sync NODE",
// "TIME applied NODE POSITION" or "TIME TYPE FROM TO...". Writes take 100 ms.
func playEvents(t *testing.T, s Schedule, events []string) (played Schedule, calls []string) {
	t.Helper()
	c := newFake()
	target := c.target()
	target.Ground.Services = &Services{}
	target.Ground.Groups = [][]nodes.ID{{"a1", "a2", "a3"}}
	target.Phase = 10 * time.Second
	if err := s.Validate(target.Ground, target.Phase); err != nil {
		t.Fatal(err)
	}
	p := Play(t.Context(), target, s, 0, func(int, Window) {})
	for _, event := range events {
		words := strings.Fields(event)
		at, _ := time.ParseDuration(words[0])
		c.run(at)
		switch name, id := words[1], nodes.ID(words[2]); name {
		case "ack":
			p.Acknowledged(id, at-100*time.Millisecond)
		case "read":
			p.Reading(id)
		case "applied":
			position, _ := strconv.ParseInt(words[3], 10, 64)
			p.Applied(id, position)
		case "sync":
			c.take(Taken{Name: name, From: id, To: id})
		default:
			for _, to := range words[3:] {
				c.take(Taken{Name: name, From: id, To: nodes.ID(to)})
			}
		}
	}
	c.run(target.Phase)
	if err := p.HealAll(t.Context()); err != nil || c.harmless() != "" {
		t.Fatal(err, c.harmless())
	}
	return p.Played(), c.lines
}

func TestCuesMoveFaultsAndTheRecordReplays(t *testing.T) {
	for _, test := range []struct{ name, faults, events, want string }{
		{"later times move",
			"{kind: pause, nodes: [a1], at: 1s, for: 1s, when: 2 Acks}, {kind: kill, nodes: [a2], at: 3s, for: 1s}",
			"2s ack a1, 4s ack a2", "4s pause a1 for 1s; 6s kill a2 for 1s"},
		{"a timeout", "{kind: pause, nodes: [a1], at: 1s, for: 1s, until: ack or 3s}", "", "1s pause a1 for 3s"},
		{"a new write at another node, and then a read at the target",
			"{kind: partition, nodes: [a1], at: 1s, for: 1s, until: [ack, read]}",
			"1050ms ack a2, 2s ack a1, 3s read a1, 4s ack a2, 5s read a2, 6s read a1", "1s partition a1 for 5s"},
		{"a stall holds back later faults",
			"{kind: pause, nodes: [a1], at: 1s, for: 1s}, {kind: kill, nodes: [a1], at: 3s, for: 1s, when: ack}",
			"", "1s pause a1 for 1s"},
		{"a node that lags holds back a fault", "{kind: kill, nodes: [a1], at: 1s, for: 1s, when: [2s, caught-up]}",
			"1s applied a1 9, 1s applied a2 3, 3s applied a1 20, 4s applied a2 8, 5s applied a2 9", "5s kill a1 for 1s"},
		{"no node reports a position", "{kind: kill, nodes: [a1], at: 1s, for: 1s, when: [2s, caught-up]}",
			"", "2s kill a1 for 1s"},
		{"only events at the exchanged target count",
			"{kind: pause, nodes: [a1], at: 1s, for: 1s, when: fsync, until: fsync at target, assume: actor=a1}, " +
				"{kind: kill, nodes: [a3], at: 3s, for: 1s, when: 2 fsyncs at target, assume: same}",
			"1s sync a3, 2s sync a1, 3s sync a3, 4s sync a1, 5s sync a3, 6s sync a1", "1s pause a3 for 2s; 6s kill a1 for 1s"},
		{"the phase ends during a wait",
			"{kind: pause, nodes: [a1], at: 1s, for: 3s, until: fsync}, {kind: kill, nodes: [a2], at: 2s, for: 1s, when: ack}",
			"3s sync a3", "1s pause a1 for 9s"},
		{"the actor changes places",
			"{kind: kill, nodes: [a1], at: 1s, for: 1s, when: fsync, assume: actor=a1}, " +
				"{kind: pause, nodes: [a3], at: 3s, for: 1s, assume: same}, {kind: pause, nodes: [a3], at: 5s, for: 1s}",
			"1s sync a3", "1s kill a3 for 1s; 3s pause a1 for 1s; 5s pause a3 for 1s"},
		{"the actor is in another quorum", "{kind: kill, nodes: [a1], at: 1s, for: 1s, when: fsync, assume: actor=a1}",
			"2s sync b1", "2s kill a1 for 1s"},
		{"a candidate leads only after a reply",
			"{kind: partition, nodes: [a1], at: 1s, for: 1s, when: [new-leader, 2 messages], assume: leader=a1}",
			"1s x a3 a1 a2, 2s x a2 a1 a3, 3s y a1 a2, 3s z a2 a1 a3, 4s y a1 a2, 5s y a3 a2", "5s partition a2 for 1s"},
		{"a candidate counts once, and a lost message does not count",
			"{kind: partition, nodes: [a1], at: 0s, for: 1s, until: [2 candidates, message]}",
			"1s x a2 a1 a3, 2s x a2 a1 a3, 3s x a3 a1 a2, 4s x a1 a2, 5s x a2 a3", "0s partition a1 for 5s"},
	} {
		t.Run(test.name, func(t *testing.T) {
			events := strings.FieldsFunc(test.events, func(r rune) bool { return r == ',' })
			played, calls := playEvents(t, cuedPlan(t, test.faults), events)
			var faults []string
			for _, f := range played {
				faults = append(faults, f.String())
			}
			if got := strings.Join(faults, "; "); got != test.want {
				t.Errorf("played %s, want %s", got, test.want)
			}
			var file bytes.Buffer
			if err := WriteYAML(&file, played.Unlinked(nine())); err != nil {
				t.Fatal(err)
			}
			saved, err := ReadPlan(&file)
			if err != nil {
				t.Fatal(err)
			}
			again, callsAgain := playEvents(t, saved.Linked(nine()), events)
			if !reflect.DeepEqual(calls, callsAgain) || !reflect.DeepEqual(played, again) {
				t.Errorf("the run had %q and %v, and its replay %q and %v", calls, played, callsAgain, again)
			}
		})
	}
}

func TestValidateRejectsInvalidCues(t *testing.T) {
	for fields, want := range map[string]string{
		"kind: kill, when: election":                  "is not a cue",
		"kind: kill, until: [ack, 0 acks]":            "is not a cue",
		"kind: kill, until: ack or -1s":               "is not a cue",
		"kind: kill, when: caught-up at target":       "is not a cue",
		"kind: kill, assume: leader=z9":               "cannot assume",
		"kind: kill, assume: follower=a1":             "cannot assume",
		"kind: kill, when: ack, step: any":            `cannot have a "step"`,
		"kind: restart-all, form: in-turn, when: ack": "fixed duration",
	} {
		err := cuedPlan(t, "{nodes: [a1], at: 1s, for: 5s, "+fields+"}").Validate(nine(), time.Minute)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}
