//go:build unix

package process_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
)

type Note struct{}

// A recorder is a service that emits each request, and an observer that records the times of the events.
type recorder struct {
	deaf
	times []time.Duration
}

func (*recorder) Start(nodes.Env)                             {}
func (*recorder) Wake(nodes.Env, string)                      {}
func (*recorder) Receive(env nodes.Env, m nodes.Message)      { env.Emit(m.Body) }
func (r *recorder) Event(at time.Duration, _ nodes.ID, _ any) { r.times = append(r.times, at) }

func TestASlowStartDoesNotDelayTheEventsOfAService(t *testing.T) {
	const script = `note() { echo '{"src":"n1","dest":"recorder","body":{"type":"note","msg_id":1}}'; }
read -r line; sleep 0.3; note; sleep 0.3
echo '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
read -r line; note; echo '{"src":"n1","dest":"c1","body":{"type":"note","in_reply_to":1}}'
read -r line
`
	path := filepath.Join(t.TempDir(), "run")
	if err := os.WriteFile(path, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	r := &recorder{}
	c, err := process.Start(nodes.Spec{
		System: nodes.System{
			Name: "test", Bodies: []any{Note{}}, Services: map[string]func() nodes.Node{"recorder": func() nodes.Node { return r }},
		},
		Topology: nodes.Topology{Members: three.Members[:1]}, Program: []string{path}, Observer: r,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var replied time.Duration
	c.Call(nodes.Member{ID: "c1"}, "n1", Note{}, time.Minute, func(any, bool) { replied = c.Now() })
	for (replied == 0 || len(r.times) < 2) && c.Now() < time.Minute {
		if err := c.Run(c.Now() + 10*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	if len(r.times) != 2 || r.times[0] != 0 || r.times[1] > replied+time.Millisecond {
		t.Errorf("the events have the times %v, and the reply that followed them %v", r.times, replied)
	}
}
