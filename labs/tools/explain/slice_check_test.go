package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// bookings scripts 30 bookings, which n1 forwards to n2. Booking n gets seat n+5, but the last one gets seat 12 again.
// n3 becomes the leader after the 20th.
func bookings(result string) *script {
	s := &script{Recorder: trace.NewRecorder()}
	for n := 1; n <= 30; n++ {
		seat := n + 5
		if n == 30 {
			seat = 12
		}
		reply := s.start("n1", fmt.Sprintf(`{"type":"book","value":%d}`, n))
		s.send("n1", "n2", fmt.Sprintf(`{"type":"forward","value":%d}`, n))
		s.write("n2", "log", fmt.Sprintf(`{"type":"entry","index":%d,"seat":%d}`, n-3, seat), true)
		reply(fmt.Sprintf(result, seat))
		if n == 20 {
			s.do(trace.Emit, "n3", nodes.Action{Body: described{Leader: "n3"}})
		}
		s.now += time.Second
	}
	return s
}

// checkStory returns the story of a user's check that is false at the end of the script.
func (s *script) checkStory(message string, cited ...int) Story {
	t := s.trace()
	t.Source = trace.GoPrograms
	return tellIncident(t, incident{
		own: true, reason: message, keys: history.Phrasef("%s", message).Keys, times: []time.Duration{s.now}, cited: cited,
	})
}

func TestStoryOfACheckHasTheCitedRequestsTheirWayAndTheNewLeader(t *testing.T) {
	story := bookings(`{"type":"ok","seat":%d}`).checkStory("two guests share a seat", 6, 29)
	wantSteps(t, keyStory(story), "book: value:7", "n1 -> n2: forward: value:7", "index:4 seat:12", "ok: seat:12",
		"n3 is found to be the leader", "book: value:30", "n1 -> n2: forward: value:30", "index:27 seat:12", "ok: seat:12")
	wantNoStep(t, story, "index:7 ", "index:12 ", "value:12")
}

func TestNumberInAMessageSelectsOnlyOperationsThatHaveItUnderThatNameOrAsTheirResult(t *testing.T) {
	for _, result := range []string{`{"type":"ok","seat":%d}`, `{"type":"ok","got":%d}`} {
		story := bookings(result).checkStory("seat 12 was sold twice")
		wantSteps(t, keyStory(story), "book: value:7", ":12", "book: value:30", ":12")
		wantNoStep(t, story, "value:12", "index:12 ")
		if story.Key != "12" {
			t.Errorf("the key is %q", story.Key)
		}
	}
	wantNoStep(t, bookings(`{"type":"ok","seat":%d}`).checkStory("3 guests have no seat"), "book")
}

func TestStoryFollowsTheResultOfEachCitedOperation(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	for _, value := range []int{2, 3} {
		reply := s.start("n1", fmt.Sprintf(`{"type":"book","value":%d}`, value))
		s.do(nodes.ActionTimer, "n3", nodes.Action{})
		s.do(trace.Log, "n3", nodes.Action{Body: fmt.Sprintf("seat 12 is taken (%s)", strings.Repeat("x", value))})
		reply(`{"type":"ok","seat":12}`)
		s.now += time.Second
	}
	story := s.checkStory("2 guests share seat 12", 0, 1)
	wantSteps(t, keyStory(story), "taken (xx)", "taken (xxx)")
	if story.Key != "12" {
		t.Errorf("the key is %q", story.Key)
	}
}

func TestNoteSaysHowToCiteOnlyIfACheckOfTheClientCitesNothing(t *testing.T) {
	for _, c := range []struct {
		eventType string
		cited     []int
		want      bool
	}{{"client check", nil, true}, {"client check", []int{0}, false}, {"assertion", nil, false}} {
		h := &history.History{Events: []history.Event{{At: time.Second, Event: described{Type: c.eventType}}}}
		x := Explanation{Run: &labs.Run{History: h}}
		x.Violation.ID, x.Violation.Ops, x.Violation.Times = "E-4fk2xq", c.cited, []time.Duration{time.Second}
		x.noteMissingCitations()
		if (x.Notes != nil) != c.want {
			t.Errorf("%+v: the notes are %q", c, x.Notes)
		}
	}
}

func TestCheckSeesNoLaterOperation(t *testing.T) {
	s := bookings(`{"type":"ok","seat":%d}`)
	s.now -= 5 * time.Second
	wantNoStep(t, s.checkStory("seat 12 is wrong"), "value:30")
}

func TestStoryOfALostRequestHasTheReplyToTheCheckAndNoReportOfANode(t *testing.T) {
	s := bookings(`{"type":"ok","seat":%d}`)
	s.send("n3", nodes.Request("checks", 1), `{"type":"list","seats":[6,7]}`)
	s.do(trace.Emit, "n1", nodes.Action{Body: described{Type: "client check", Text: "is false: seat 34 is lost"}})
	story := s.checkStory("seat 34 is lost", 28)
	wantSteps(t, keyStory(story), "book: value:29", "n3 -> the check: list")
	wantNoStep(t, story, "n1 reports")
}

func TestMarkNeedsItsLabelOnlyIfItIsANumber(t *testing.T) {
	for text, want := range map[string]bool{
		`{"job":98}`: true, `job_id=98`: true, `GET /jobs/98`: true, `{"jobs":[7,98]}`: true, `{\"job\":98}`: true,
		`{"index":98,"job":7}`: false, `{"jobless":98}`: false, `{"job":980}`: false, `{"job":98.5}`: false,
	} {
		if got := (mark{"job", "98"}).in(text); got != want {
			t.Errorf("job 98 in %s: %t", text, got)
		}
	}
	if !(mark{"user", "u98"}).in(`{"name":"u98"}`) {
		t.Error("the name u98 needs a label")
	}
}

func TestStoryStaysWithTheNodeAndGroupThatTheViolationNames(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	inGroup := func(kind trace.Kind, node nodes.ID, d nodes.Description) {
		s.do(kind, node, nodes.Action{Name: d.Group, Body: described(d)})
	}
	for _, group := range []string{"G1", "G2"} {
		inGroup(trace.Emit, "n1", nodes.Description{Group: group, Leader: "n1"})
	}
	s.now = 7 * time.Second
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: "killed"})
	wipe := history.Window{Kind: "wipe", Nodes: []string{"n2"}, Start: s.now, End: 8 * time.Second, Took: true}
	s.now = wipe.End
	s.do(nodes.ActionBoot, "n2", nodes.Action{Detail: nodes.Replaced.String()})
	inGroup(nodes.ActionWrite, "n2", nodes.Description{Group: "G1", Type: "vote", Text: "the named one"})
	inGroup(nodes.ActionWrite, "n2", nodes.Description{Group: "G2", Type: "start", Text: "another group"})
	inGroup(nodes.ActionWrite, "n3", nodes.Description{Group: "G1", Type: "entry", Text: "another node"})

	story := tellIncident(s.trace(), incident{
		keys: []string{"n2", "G1"}, times: []time.Duration{wipe.Start}, faults: []Fault{{Window: wipe, Kept: true, Need: Untested}},
	})
	wantSteps(t, story, "n2 goes down", "the named one")
	wantNoStep(t, story, "another")
	if story.Node != "n2" {
		t.Errorf("the node is %q", story.Node)
	}
}

type described nodes.Description

func (d described) Describe() nodes.Description { return nodes.Description(d) }

func TestFindingReportsATornTailOnlyIfTheNodeAppendsAfterItAndReadsItAgain(t *testing.T) {
	for _, c := range []struct {
		name               string
		truncates, restart bool
		offset             int
		want               bool
	}{
		{"appends", false, true, 7, true},
		{"truncates", true, true, 7, false},
		{"overwrites", false, true, 0, false},
		{"never starts again", false, false, 7, false},
	} {
		s := newServer()
		write := s.do(nodes.ActionWrite, "n1", nodes.Action{Name: "/data/wal", Detail: "12 bytes at offset 0"})
		s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "power loss"})
		s.do(nodes.ActionLost, "n1", nodes.Action{Name: "/data/wal", Cause: write, Detail: "not synced, and torn"})
		s.boot()
		s.file("/data/wal", "opened (size 7)")
		if c.truncates {
			s.file("/data/wal", "truncated to 0 bytes")
		}
		s.do(nodes.ActionWrite, "n1", nodes.Action{Name: "/data/wal", Detail: fmt.Sprint("12 bytes at offset ", c.offset)})
		if c.restart {
			s.outage("killed")
			s.file("/data/wal", "opened (size 19)")
		}
		s.log("serving")
		findings := s.tell(incident{}).Findings
		if got := len(findings) > 0 && strings.Contains(findings[0].Text, "kept the torn bytes"); got != c.want {
			t.Errorf("a node that %s has the findings %+v", c.name, findings)
		}
	}
}
