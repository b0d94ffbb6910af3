package explain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/tracetext"
	"faultlab/labs"
	"faultlab/labs/internal/logs"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// A server scripts the life of the node n1, whose state is in the file /data/MANIFEST.
type server struct{ *script }

const (
	manifest  = "/data/MANIFEST"
	sizeReset = "size reset from 12 to 0 bytes"
)

func newServer() server {
	s := server{&script{Recorder: trace.NewRecorder()}}
	s.do(nodes.ActionBoot, "n1", nodes.Action{Detail: nodes.New.String()})
	return s
}

func (s server) log(lines ...string) {
	for _, line := range lines {
		s.do(trace.Log, "n1", nodes.Action{Body: line})
	}
}

func (s server) file(name, what string) {
	s.do(nodes.ActionFile, "n1", nodes.Action{Name: name, Detail: what})
}

// replace writes a temporary file, and renames it to the manifest.
func (s server) replace(sync bool) {
	id := s.do(nodes.ActionWrite, "n1", nodes.Action{Name: "/data/tmp", Detail: "12 bytes at offset 0"})
	if sync {
		request := s.do(nodes.ActionSync, "n1", nodes.Action{Name: "/data/tmp"})
		s.do(nodes.ActionSynced, "n1", nodes.Action{Name: "/data/tmp", Cause: request, Ref: id})
	}
	s.file("/data/tmp", tracetext.RenamedTo+manifest)
}

// outage crashes the node, and restarts it after a second. Each loss has the form "PATH: what".
func (s server) outage(how string, losses ...string) {
	s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: how})
	for _, loss := range losses {
		s.log(tracetext.PowerLossNote + loss)
	}
	s.boot()
}

func (s server) boot() {
	s.now += time.Second
	s.do(nodes.ActionBoot, "n1", nodes.Action{Detail: nodes.Restart.String()})
}

func (s server) exit(lines ...string) {
	s.log(lines...)
	s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "exited with status 1"})
	s.log(tracetext.ExitNote + "status 1")
}

// tell ends the run ten seconds later.
func (s server) tell(in incident) Story {
	h := &history.History{Members: []history.Member{{ID: "n1"}}, End: s.now + 10*time.Second}
	return tellIncident(s.Finish(trace.GoPrograms, nodes.System{}, h), in)
}

// wantFirstFinding checks that the first finding has the parts in this order, and none of those that start with "!".
func wantFirstFinding(t *testing.T, story Story, parts ...string) {
	t.Helper()
	if len(story.Findings) == 0 || len(parts) == 0 {
		if len(story.Findings) > 0 || len(parts) > 0 {
			t.Errorf("the findings are %+v, want %q", story.Findings, parts)
		}
		return
	}
	text := story.Findings[0].Text
	rest := text
	for _, part := range parts {
		ok := false
		if absent, negated := strings.CutPrefix(part, "!"); negated {
			ok = !strings.Contains(text, absent)
		} else {
			_, rest, ok = strings.Cut(rest, part)
		}
		if !ok {
			t.Fatalf("want %q in:\n%s", part, text)
		}
	}
}

func TestFailedRecoveryNamesExitDamageAndMissingFsync(t *testing.T) {
	for _, test := range []struct {
		name string
		play func(server)
		want []string
	}{
		{"file not synced before its rename", func(s server) {
			s.log("warning: no TLS")
			s.replace(true)
			s.replace(false)
			s.outage("power loss", "/data/pid: "+sizeReset, manifest+": "+sizeReset)
			s.file(manifest, tracetext.OpenedFile(0))
			s.exit("loading", "warning: no TLS", "manifest corrupted", "closing the port", "closing the files", "bye")
		}, []string{"n1 could not restart", "exited with status 1", "\n  manifest corrupted\n", "bye", "opened /data/MANIFEST (size 0)", sizeReset,
			"No fsync of the file had followed", "tmp: write of 12 bytes", "tmp: renamed to", "!pid", "!TLS", "!tmp: fsync", "!loading"}},
		{"directory not synced", func(s server) {
			s.replace(true)
			s.outage("power loss", manifest+": "+tracetext.CreationUndone)
			s.file(manifest, tracetext.NotFound)
			s.exit()
		}, []string{"It logged nothing", "looked for /data/MANIFEST", tracetext.CreationUndone, "No fsync of the directory /data", "tmp: fsync\n"}},
		{"written during start-up", func(s server) {
			s.outage("power loss", manifest+": "+sizeReset)
			s.exit("manifest corrupted")
		}, []string{"manifest corrupted", manifest + ": " + sizeReset, "during start-up, and no fsync"}},
		{"fsync in progress", func(s server) {
			s.do(nodes.ActionWrite, "n1", nodes.Action{Name: manifest})
			s.do(nodes.ActionSync, "n1", nodes.Action{Name: manifest})
			s.outage("power loss", manifest+": "+sizeReset)
			s.exit("MANIFEST is short")
		}, []string{"The last fsync of the file had not completed", "!opened"}},
		{"kill during a rewrite", func(s server) {
			s.file(manifest, "truncated to 0 bytes")
			s.outage(nodes.Killed)
			s.file(manifest, tracetext.OpenedFile(0))
			s.exit("unexpected EOF")
		}, []string{"unexpected EOF", "(size 0)", "MANIFEST: truncated to 0 bytes", "!power loss", "!fsync"}},
		{"disk fault", func(s server) {
			s.replace(true)
			s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: nodes.Killed})
			s.file(manifest, tracetext.Damaged+"a bit is flipped")
			s.boot()
			s.file(manifest, tracetext.OpenedFile(12))
			s.exit("bad checksum")
		}, []string{"A disk fault", "a bit is flipped", "!fsync"}},
		{"damage shows at the second restart", func(s server) {
			s.replace(false)
			s.outage("power loss", manifest+": "+sizeReset)
			s.do(nodes.ActionWrite, "n1", nodes.Action{Name: manifest})
			s.outage(nodes.Killed)
			s.file(manifest, tracetext.OpenedFile(5))
			s.exit("no header")
		}, []string{"no header", "The power loss at 0.004 s", sizeReset}},
		{"earlier damage was repaired", func(s server) {
			s.outage("power loss", manifest+": "+sizeReset)
			s.replace(true)
			s.outage(nodes.Killed)
			s.file(manifest, tracetext.OpenedFile(12))
			s.exit("port in use")
		}, []string{"port in use", "!power loss"}},
		{"crash loop", func(s server) {
			s.outage(nodes.Killed)
			s.exit("first error")
			for range 3 {
				s.boot()
				s.exit("second error")
			}
		}, []string{"3 later starts failed too", "first error", "!second error"}},
		{"exit without a restart", func(s server) { s.exit("disk full") }, []string{"although no fault had killed it", "disk full"}},
		{"no exit, and no progress", func(s server) {
			s.replace(false)
			s.outage("power loss", manifest+": "+sizeReset)
			s.file(manifest, tracetext.OpenedFile(0))
			s.log("waiting for a leader")
		}, []string{"with damaged files", "No operation succeeded", "waiting for a leader", sizeReset}},
		{"second start succeeds", func(s server) {
			s.outage(nodes.Killed)
			s.exit("port in use")
			s.boot()
		}, nil},
		{"damaged file is not used", func(s server) { s.outage("power loss", "/data/pid: "+sizeReset) }, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newServer()
			test.play(s)
			wantFirstFinding(t, s.tell(incident{progress: true}), test.want...)
		})
	}
}

func TestFailedRecoveryOfContainerComesFromItsLog(t *testing.T) {
	const ms = time.Millisecond
	h := &history.History{Members: []history.Member{{ID: "n1"}}, End: 10 * time.Second}
	h.Windows = []history.Window{{Kind: "power-loss", Start: 1000 * ms, End: 3000 * ms, Down: []string{"n1"}, Took: true}}
	lines := []trace.Line{
		{At: 0, Text: "ready"}, {At: 1010 * ms, Text: "a late line"},
		{At: 1100 * ms, Text: tracetext.PowerLossNote + manifest + ": " + sizeReset},
		{At: 2900 * ms, Text: "manifest corrupted"}, {At: 2950 * ms, Text: tracetext.ExitNote + "status 2"},
	}
	for i := range lines {
		lines[i].Node = "n1"
	}
	story := tellIncident(trace.FromLogs(trace.Containers, nodes.System{}, h, lines), incident{progress: true})
	wantFirstFinding(t, story, "could not restart", "status 2", "manifest corrupted", manifest+": "+sizeReset, "!late line", "!opened")

	h.Windows[0].Kind, h.Windows[0].Form = "disk", "bit-flip"
	lines[2].Text = tracetext.LabNote + "bit-flip: " + manifest + ": byte 7"
	story = tellExit(trace.FromLogs(trace.Containers, nodes.System{}, h, lines))
	wantFirstFinding(t, story, "could not restart", "A disk fault", manifest, "byte 7")

	lines = append(lines, trace.Line{At: 3100 * ms, Node: "n1", Text: "ready"})
	wantFirstFinding(t, tellExit(trace.FromLogs(trace.Containers, nodes.System{}, h, lines)))
}

func TestTracebackIsOneStepWithItsLines(t *testing.T) {
	s := newServer()
	s.outage(nodes.Killed)
	s.log("Traceback (most recent call last):", `File "node.py", line 3, in load`, "KeyError: 'next'")
	s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "crashed"})
	broken := &nodes.Broken{Node: "n1", At: s.now, What: "exited with status 1; advice"}
	story := s.tell(incident{broken: broken, crashes: []*nodes.Broken{broken}})
	wantFirstFinding(t, story, "could not restart", "status 1", "KeyError", "!advice")
	const want = "n1 logs:\n  Traceback (most recent call last):\n    File \"node.py\", line 3, in load\n  KeyError: 'next'"
	if !slices.ContainsFunc(story.Steps, func(st Step) bool { return st.Text == want }) {
		t.Errorf("the steps are %+v", story.Steps)
	}
}

func TestLogLinesOfNoPassingReplayAreReported(t *testing.T) {
	replay := func(crashed bool, lines ...string) *labs.Run {
		run := &labs.Run{LogPatterns: map[uint64]bool{}}
		for _, line := range lines {
			run.LogPatterns[logs.Pattern(line)] = true
		}
		if crashed {
			run.Broken = []*nodes.Broken{{}}
		}
		return run
	}
	for _, test := range []struct {
		name    string
		replays []*labs.Run
		want    []string
	}{
		{"unique line", []*labs.Run{replay(false, "term 7"), replay(false), replay(true, "dropped 9 entries")},
			[]string{"none of 2 passing replays", "n1: dropped 3 entries (2 such lines)", "!term", "!lab:"}},
		{"all lines occur", []*labs.Run{replay(false, "term 7"), replay(false, "dropped 9 entries")}, nil},
		{"no passing replay", []*labs.Run{replay(true), {}, {Stopped: true, LogPatterns: map[uint64]bool{}}}, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			s, passing := newServer(), &passingLogs{}
			s.log("term 1", "dropped 3 entries", "dropped 4 entries", tracetext.LabNote+"a note")
			s.do(trace.Log, "client", nodes.Action{Body: "connection refused"})
			for _, run := range test.replays {
				passing.add(run, "")
			}
			wantFirstFinding(t, s.tell(incident{passing: passing, members: []nodes.ID{"n1"}}), test.want...)
		})
	}
}
