package nodes

import (
	"testing"
	"time"
)

var (
	batch   = IntKnob("batch", 64, 1, 5000, "requests in a batch")
	timeout = DurationKnob("timeout", time.Second, 50*time.Millisecond, 2*time.Minute, "time before a retry")
)

func TestAKnobReadsValuesWithinItsRange(t *testing.T) {
	for _, c := range []struct {
		knob       Knob
		text, want string
	}{
		{batch, "1", "1"},
		{batch, "5_000", "5000"},
		{batch, "0", `batch must be a whole number from 1 to 5000, not "0"`},
		{batch, "5001", `batch must be a whole number from 1 to 5000, not "5001"`},
		{batch, "2s", `batch must be a whole number from 1 to 5000, not "2s"`},
		{timeout, "50 MS", "50ms"},
		{timeout, "1.5s", "1.5s"},
		{timeout, "120s", "2m0s"},
		{timeout, "100", `timeout must be a duration from 50ms to 2m0s, not "100"`},
		{timeout, "49ms", `timeout must be a duration from 50ms to 2m0s, not "49ms"`},
	} {
		v, err := c.knob.Parse(c.text)
		got := c.knob.Format(v)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s=%s: got %s, want %s", c.knob.Name, c.text, got, c.want)
		}
	}
}

func TestAKnobHasItsDefaultUnlessTheTopologySetsIt(t *testing.T) {
	s := System{Name: "store", Knobs: []Knob{batch, timeout}}
	top, err := s.Tuned(Topology{Knobs: map[string]int64{"batch": 2}}, map[string]string{"timeout": "3s"})
	if err != nil || batch.Int(top) != 64 || timeout.Duration(top) != 3*time.Second {
		t.Errorf("knobs %v, error %v", top.Knobs, err)
	}
	for _, values := range []map[string]string{{"colour": "red"}, {"batch": "0"}} {
		if _, err := s.Tuned(Topology{}, values); err == nil {
			t.Errorf("%v was accepted", values)
		}
	}
}
