package project

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestAnOutageWithFewRequestsViolatesA1(t *testing.T) {
	s := Stage{Cluster: Groups("east"), Available: func(*history.Op) []string { return []string{"A"} }}
	for outcome, want := range map[history.Outcome]history.Verdict{history.OK: history.Pass, history.Unknown: history.Fail} {
		h := &history.History{Healed: 20 * time.Second, End: 20 * time.Second, Windows: []history.Window{
			{Kind: "kill", Down: []string{"n1"}, End: 7 * time.Second, Took: true},
			{Kind: "kill", Down: []string{"n2"}, Start: 8 * time.Second, End: 20 * time.Second, Took: true},
		}}
		// Ten requests count while n1 is down, and every second one has the outcome.
		for i := range 100 {
			at := time.Duration(i) * 200 * time.Millisecond
			op := history.Op{Index: i, Node: "n3", Call: at, Return: at + time.Millisecond, Outcome: history.OK, Phase: history.Safety}
			if at < 7*time.Second && i%2 == 0 {
				op.Outcome = outcome
			}
			h.Ops = append(h.Ops, op)
		}
		if r := s.available().Checker.Check(h); r.Verdict != want {
			t.Errorf("%s: %v (%s), want %v", outcome, r.Verdict, r.Reason, want)
		}
	}
}

func TestA1IgnoresRequestsThatCannotReachTheirNode(t *testing.T) {
	s := Stage{Cluster: Groups("east"), Available: func(*history.Op) []string { return []string{"A"} }}
	for name, c := range map[string]struct {
		cuts     []history.Link
		unserved string // the nodes whose requests time out
		want     history.Verdict
	}{
		"requests":       {[]history.Link{{From: "clients", To: "n2"}}, "n2", history.Pass},
		"replies":        {[]history.Link{{From: "n2", To: "clients"}}, "n2", history.Pass},
		"one client":     {[]history.Link{{From: "c2", To: "n2"}}, "n2", history.Pass},
		"another client": {[]history.Link{{From: "c3", To: "n2"}}, "n2", history.Fail},
		"another node":   {cut("clients", "n3"), "n2 n3", history.Fail},
		"whole majority": {cut("clients", "n2 n3"), "n2 n3", history.NotJudged},
	} {
		h := &history.History{Healed: 20 * time.Second, End: 20 * time.Second, Windows: []history.Window{
			{Kind: "partition", Cuts: append(cut("n1", "n2 n3"), c.cuts...), End: 20 * time.Second, Took: true},
		}}
		for i := range 200 {
			at, number := time.Duration(i)*100*time.Millisecond, strconv.Itoa(2+i%2)
			op := history.Op{
				Index: i, Client: "c" + number + ".1", Node: "n" + number, Call: at, Return: at + time.Millisecond,
				Outcome: history.OK, Phase: history.Safety,
			}
			if strings.Contains(c.unserved, op.Node) {
				op.Outcome = history.Unknown
			}
			h.Ops = append(h.Ops, op)
		}
		if r := s.available().Checker.Check(h); r.Verdict != c.want {
			t.Errorf("%s: %v (%s), want %v", name, r.Verdict, r.Reason, c.want)
		}
	}
}

type (
	commonRequest struct{}
	rareRequest   struct{}
)

func TestA1JudgesEachTypeOfRequest(t *testing.T) {
	for name, c := range map[string]struct {
		rare    [2]string // by fault: the rare requests, of which + is served and - is not
		pending bool
		want    history.Verdict
	}{
		"too few to judge":  {[2]string{"---"}, false, history.Pass},
		"sporadic failures": {[2]string{"--++++", "+++++-"}, false, history.Pass},
		"during one fault":  {[2]string{"----", "+++++++++"}, false, history.Fail},
		"during all faults": {[2]string{"--", "--"}, false, history.Fail},
		"pending work":      {[2]string{"--", "--"}, true, history.Pass},
	} {
		s := Stage{Cluster: Groups("east"), Available: func(*history.Op) []string { return []string{"A"} }}
		s.Pending = func(*history.History) func(*history.Op) bool {
			return func(*history.Op) bool { return c.pending }
		}
		h := &history.History{Healed: time.Minute, End: time.Minute, Windows: []history.Window{
			{Kind: "kill", Down: []string{"n1"}, End: 29 * time.Second, Took: true},
			{Kind: "kill", Down: []string{"n2"}, Start: 30 * time.Second, End: time.Minute, Took: true},
		}}
		for i := range 600 {
			at := time.Duration(i) * 100 * time.Millisecond
			op := history.Op{
				Index: i, Node: "n3", In: commonRequest{}, Call: at, Return: at + time.Millisecond,
				Outcome: history.OK, Phase: history.Safety,
			}
			// The rare requests start 5 s into a fault, and are 2.5 s apart.
			if rare, n := c.rare[i/300], i%300/25-2; i%25 == 0 && n >= 0 && n < len(rare) {
				op.In = rareRequest{}
				if rare[n] == '-' {
					op.Outcome = history.Failed
				}
			}
			h.Ops = append(h.Ops, op)
		}
		r := s.available().Checker.Check(h)
		if r.Verdict != c.want || r.Verdict == history.Fail && !strings.Contains(r.Reason, `"rare_request"`) {
			t.Errorf("%s: %v (%s), want %v", name, r.Verdict, r.Reason, c.want)
		}
	}
}

func TestARareRequestIsRepeatedOnlyWhileItsNodeServesOtherTypes(t *testing.T) {
	for serving, want := range map[bool]int{true: 4, false: 1} {
		r := Repeater{Attempts: 4}
		c := &labs.Client{}
		r.Done(c, &history.Op{Node: "n1", In: commonRequest{}}, false, serving)
		sent := 0
		for body := any(rareRequest{}); body != nil && sent <= want; body = r.Next(c, history.Safety) {
			r.Done(c, &history.Op{Node: "n1", In: body}, true, false)
			sent++
		}
		if sent != want {
			t.Errorf("serving %v: the request was sent %d times, want %d", serving, sent, want)
		}
	}
}
