package serve

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	mm "faultlab/nodes/designs/multimaster"
)

// wantReplicas checks the group, and the values of its first replicas.
func wantReplicas(t *testing.T, in *inside, group string, want ...string) {
	t.Helper()
	var got []string
	for _, r := range in.Replicas[:min(len(want), len(in.Replicas))] {
		got = append(got, fmt.Sprintf("%s: %s", r.Node, strings.Join(r.Values, ", ")))
	}
	if in.Group != group || !slices.Equal(got, want) {
		t.Fatalf("got group %s with %q, want %s with %q", in.Group, got, group, want)
	}
}

func TestReplicasShowAListAndItsEntries(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 1}, Start{Idle: true, Key: "A1/l0"})
	in := s.press("isolate a3", "request a1: append A1/l0", "step 3")
	wantReplicas(t, in, "A1", "a1: [1]", "a2: [1]", "a3: empty")
	if len(in.Log) != 1 || !strings.Contains(in.Log[0].Cells[0].Text, "append 1 to A1/l0") || in.Log[0].Cells[2].State != "missing" {
		t.Fatalf("the log is %+v", in.Log)
	}
	if in.Replicas[1].Differs || !in.Replicas[2].Differs || in.Log[0].Diverged {
		t.Errorf("a3 only lags, but the replicas are %+v with %+v", in.Replicas, in.Log)
	}
	in = s.press("kill a2", "raw a1")
	if in.Replicas[1].Role != "down" || !strings.Contains(strings.Join(in.Raw.Lines, ""), "cells[A1/l0]") {
		t.Errorf("a2 is %+v, and the state of a1 is %q", in.Replicas[1], in.Raw.Lines)
	}
}

func TestReplicasShowALostEntryBesideItsReplacement(t *testing.T) {
	s := startPlayground(t, queue.Lab(), labs.Options{Seed: 1, Bug: "ack-before-quorum"}, Start{Idle: true, Key: "A/mine"})
	in := s.press("isolate a1", "request a1: send A/mine", "step 2", "request a2: send A/mine", "step")
	wantReplicas(t, in, "A4", "a1: shard A/c000-ffff@1, no records", "a2: shard A/c000-ffff@1, offset 1: p1-by-hand/2")
	if len(in.Log) != 2 || !in.Log[0].Diverged {
		t.Fatalf("the log is %+v", in.Log)
	}
	lost, kept := in.Log[0].Cells[0], in.Log[1].Cells[1]
	if lost.State != "uncommitted" || !strings.Contains(lost.Text, "p1-by-hand/1") || !strings.Contains(kept.Text, "p1-by-hand/2") {
		t.Errorf("a1 has %+v, and a2 has %+v", lost, kept)
	}
	if len(in.Others) == 0 || in.Others[0].Values[0] != "mirror of A/c000-ffff@1" {
		t.Errorf("the other nodes are %+v", in.Others)
	}
}

func TestReplicasShowABalance(t *testing.T) {
	s := startPlayground(t, settlement.Lab(), labs.Options{Seed: 1}, Start{Idle: true, Key: "EU1/me/EUR"})
	in := s.press("isolate l2", "request l1: pay EU1/@issue/EUR EU1/me/EUR 100", "step")
	wantReplicas(t, in, "EU1", "l1: balance 100", "l2: balance 0", "l3: balance 100")
	if text, _, err := s.Command(t.Context(), "replicas EU1-0"); !strings.Contains(text, "l1 leader: posted") {
		t.Errorf("the payment is %q, %v", text, err)
	}
}

func TestSavedRunShowsTheViolatedKeyAndTheOwnerOfAMovedRange(t *testing.T) {
	lab := multimaster.Lab()
	saved := savedRun(t, lab, labs.Options{Seed: 1, Time: 15 * time.Second, Bug: "read-local-no-quorum", Nemesis: []string{"partition"}})
	s := startPlayground(t, lab, saved.Again(), Start{Saved: saved, At: saved.FailedAt()})
	in := s.press()
	var cited []mm.Op // a violation may first cite a search, which names no single key
	for _, op := range saved.Evidence(in.Violations[0].Result) {
		cited = append(cited, op.In.(mm.Txn).Ops...)
	}
	if !slices.ContainsFunc(cited, func(op mm.Op) bool { return op.Key == in.Key }) {
		t.Errorf("the key is %q, and the violating transactions have the steps %+v", in.Key, cited)
	}
	for _, e := range saved.History.Events {
		if owns, ok := e.Event.(mm.Owns); ok && owns.From != "" && !strings.HasPrefix(owns.Range, owns.Group) {
			s.press(fmt.Sprint("go ", e.At))
			if text, _, err := s.Command(t.Context(), "replicas "+owns.From); !strings.Contains(text, "in group "+owns.Group+"\n") {
				t.Errorf("after %+v: %s, %v", owns, text, err)
			}
			return
		}
	}
	t.Error("no range moved")
}

func TestPageOfEveryDesignAcceptsUnusualNames(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			s := startPlayground(t, lab, labs.Options{Seed: 1}, Start{})
			s.press("follow", "next", "kill "+s.hand.State().Nodes[0].ID, "next")
			for _, name := range []string{"/", "A/@", "\xff", `"><marquee>`} {
				if _, _, err := s.Command(t.Context(), "replicas "+name); err != nil {
					t.Fatal(err)
				}
				for _, button := range []string{"group " + name, "raw " + name, "raw"} {
					s.press(button)
					w := &strings.Builder{}
					err := templates()["hand"].ExecuteTemplate(w, "replicas", handBody{s.hand, s.hand.State()})
					if err != nil || strings.Contains(w.String(), "<marquee>") {
						t.Errorf("%q: %v in %s", button, err, w)
					}
				}
			}
		})
	}
}
