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
	"faultlab/labs/tools/trace"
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
			"No fsync of the file had completed", "tmp: write of 12 bytes", "tmp: renamed to", "!pid", "!TLS", "!tmp: fsync", "!loading"}},
		{"directory not synced", func(s server) {
			s.replace(true)
			s.outage("power loss", manifest+": "+tracetext.CreationUndone)
			s.file(manifest, tracetext.NotFound)
			s.exit()
		}, []string{"no log line", "looked for /data/MANIFEST", tracetext.CreationUndone, "No fsync of the directory /data", "tmp: fsync\n"}},
		{"written during start-up", func(s server) {
			s.outage("power loss", manifest+": "+sizeReset)
			s.exit("manifest corrupted")
		}, []string{"manifest corrupted", manifest + ": " + sizeReset, "not in the trace, and may be from start-up"}},
		{"fsync in progress", func(s server) {
			s.do(nodes.ActionWrite, "n1", nodes.Action{Name: manifest})
			s.do(nodes.ActionSync, "n1", nodes.Action{Name: manifest})
			s.outage("power loss", manifest+": "+sizeReset)
			s.exit("MANIFEST is short")
		}, []string{"The last fsync of the file had not completed", "!opened"}},
		{"fsync failed", func(s server) {
			s.do(nodes.ActionWrite, "n1", nodes.Action{Name: manifest})
			s.file(manifest, tracetext.FsyncFailed)
			s.outage("power loss", manifest+": "+sizeReset)
			s.exit("MANIFEST is short")
		}, []string{"An fsync of the file had failed", "!No fsync"}},
		{"server writes about a power loss after a kill", func(s server) {
			s.outage(nodes.Killed)
			s.exit("power loss: suspected: no clean shutdown")
		}, []string{"It logged:\n  power loss: suspected", "!The power loss"}},
		{"server writes about a real power loss", func(s server) {
			s.outage("power loss")
			s.exit("power loss: suspected: no clean shutdown")
		}, []string{"It logged:\n  power loss: suspected", "!The power loss"}},
		{"lab writes to the log after the exit", func(s server) {
			s.exit("disk full")
			s.log("bit-flip: /data/log: byte 7")
		}, []string{"disk full", "!bit-flip"}},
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
		{"exit after a message", func(s server) {
			s.outage(nodes.Killed)
			s.send("n1", "n2", `{"type":"hello"}`)
			s.exit("out of range")
		}, []string{"and sent messages, but", "out of range", "!could not restart"}},
		{"exit without a restart", func(s server) { s.exit("disk full") }, []string{"n1 exited with status 1.", "disk full"}},
		{"no exit, and no progress", func(s server) {
			s.replace(false)
			s.outage("power loss", manifest+": "+sizeReset)
			s.file(manifest, tracetext.OpenedFile(0))
			s.log("waiting for a leader")
		}, []string{"with damaged files", "No operation succeeded", "waiting for a leader", sizeReset}},
		{"server imitates the note of an exit", func(s server) { s.log(tracetext.ExitNote + "status 1") }, nil},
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

func TestFailedRecoveryClaimsNothingAboutGapInTrace(t *testing.T) {
	s := newServer()
	s.From = 20 * time.Second
	s.outage(nodes.Killed)
	s.file(manifest, "created")
	s.replace(true) // only the rename is recorded
	s.now += 30 * time.Second
	s.outage("power loss", manifest+": "+sizeReset)
	s.exit("MANIFEST is short")
	wantFirstFinding(t, s.tell(incident{progress: true}), "not in the trace", "!last operations")

	s = newServer()
	s.From = 5 * time.Second
	s.outage("power loss", manifest+": "+sizeReset)
	s.file(manifest, tracetext.OpenedFile(0))
	wantFirstFinding(t, s.tell(incident{progress: true}), "with damaged files", "!No operation succeeded")
}

func TestPowerLossNoteOfWebAssemblyNodeComesAtItsBoot(t *testing.T) {
	s := newServer()
	s.outage(tracetext.PowerLoss)
	boot := s.now
	s.Record(nodes.Action{At: boot, Kind: trace.Log, Node: "n1", Body: tracetext.PowerLossNote + manifest + ": " + sizeReset})
	s.exit("power loss: suspected: no clean shutdown")
	h := &history.History{Members: []history.Member{{ID: "n1"}}, End: s.now}
	wantFirstFinding(t, tellExit(s.Finish(trace.Simulator, nodes.System{}, h)),
		"It logged:\n  power loss: suspected", "had changed "+manifest, "!changed suspected")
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

	silent := trace.FromLogs(trace.Containers, nodes.System{}, h, slices.Delete(slices.Clone(lines), 3, 4))
	wantFirstFinding(t, tellExit(silent), "could not restart. At 2.950 s it exited", "!It started")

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
		run := &labs.Run{LogPatterns: map[uint64]bool{}, History: &history.History{}}
		run.Options.Time = time.Minute
		run.Topology.Members = []nodes.Member{{ID: "n1"}}
		for _, line := range lines {
			run.LogPatterns[logs.Pattern(line)] = true
		}
		if crashed {
			run.Broken = []*nodes.Broken{{}}
		}
		return run
	}
	short := replay(false, "term 7")
	short.Options.Time = time.Second
	// The trace has only the starts of these lines.
	long := []string{`{"msg":"config","peers":"` + strings.Repeat("1,", trace.MaxBody) + `","mode":"safe"}`, strings.Repeat("2 ", trace.MaxBody) + "keys"}
	lines := append([]string{"term 1", "dropped 3 entries", "dropped 4 entries", tracetext.LabNote + "a note"}, long...)
	common := []string{"loading", "voting", "leading", "serving"}
	lines = append(lines, common...)
	for _, test := range []struct {
		name    string
		replays []*labs.Run
		want    []string
	}{
		{"unique line", []*labs.Run{replay(false, "term 7"), replay(false, append(common, long...)...), replay(true, "dropped 9 entries")},
			[]string{"none of 2 passing replays.", "n1: dropped 3 entries (2 such lines)", "!term", "!lab:"}},
		{"many lines", []*labs.Run{replay(false)}, []string{"not in the one", furtherLines + "\n  ", "n1: term 1", "!more)"}},
		{"shorter replay", []*labs.Run{short, replay(false)}, []string{"of which 1 had less time or fewer faults"}},
		{"all lines occur", []*labs.Run{short, replay(false, "dropped 9 entries"), replay(false, append(common, long...)...)}, nil},
		{"no passing replay", []*labs.Run{replay(true), {}, {Stopped: true, LogPatterns: map[uint64]bool{}}}, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			s, passing := newServer(), &passingLogs{}
			s.log(lines...)
			s.do(trace.Log, "client", nodes.Action{Body: "connection refused"})
			for _, run := range test.replays {
				passing.add(run, "")
			}
			wantFirstFinding(t, s.tell(incident{passing: passing, run: replay(true, append(lines, "connection refused")...)}), test.want...)
		})
	}
}

func TestBriefFindingOmitsFurtherLogLines(t *testing.T) {
	const first = "These:\n  one"
	if short, long := (Finding{Text: first}).Brief(), (Finding{Text: first + furtherLines + "\n  two"}).Brief(); short != first ||
		long != first+"\n  (the page has more)" {
		t.Errorf("got %q and %q", short, long)
	}
}
