package explain

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// putTrace returns the trace of two requests, of which n1 syncs the second only if sync is set.
func putTrace(sync bool) *trace.Trace {
	const second = `{"type":"put","session":"s1","key":"k2","value":"v200"}`
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	reply := s.call("n1", second)
	if !sync {
		s.do(trace.Probe, "n1", nodes.Action{Body: "a probe is no difference"})
		s.now -= tick
	}
	s.write("n1", "log", second, sync)
	reply()
	return s.Finish(trace.Simulator, nodes.System{}, &history.History{})
}

func keyTexts(steps []Step) (texts string) {
	for _, step := range steps {
		if step.Key {
			texts += step.Text + "\n"
		}
	}
	return texts
}

func TestAContrastShowsTheFirstStepThatDiffers(t *testing.T) {
	if c := contrast(putTrace(true), putTrace(true)); c != nil {
		t.Errorf("equal traces differ: %+v", c)
	}
	c := contrast(putTrace(false), putTrace(true))
	if c == nil || c.Node != "n1" {
		t.Fatalf("the contrast is %+v", c)
	}
	wantSteps(t, Story{Steps: c.Before}, "-> n1: put: key:k2")
	if with := keyTexts(c.With); !strings.Contains(with, "n1 writes to log without an fsync") {
		t.Errorf("with the bug:\n%s", with)
	}
	if without := keyTexts(c.Without); !strings.Contains(without, "n1 writes to log and fsyncs") {
		t.Errorf("without the bug:\n%s", without)
	}
}

func TestBodiesWithTheSameTextShowTheirDifference(t *testing.T) {
	const bare, full = `{"id":1,"legs":[{"n":1}]}`, `{"id":1,"legs":[{"n":1,"window":7}]}`
	if got := bodyDifference(full, bare); !strings.HasSuffix(got, "has window 7") {
		t.Errorf("the fuller body has the note %q", got)
	}
	if got := bodyDifference(bare, full); got != "" {
		t.Errorf("the other body has the note %q", got)
	}
}
