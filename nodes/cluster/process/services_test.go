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
	times   []time.Duration
	senders []nodes.ID
}

func (*recorder) Start(nodes.Env)                             {}
func (*recorder) Wake(nodes.Env, string)                      {}
func (r *recorder) Event(at time.Duration, _ nodes.ID, _ any) { r.times = append(r.times, at) }

func (r *recorder) Receive(env nodes.Env, m nodes.Message) {
	sender, _, _ := m.From.Request()
	r.senders = append(r.senders, sender)
	env.Emit(m.Body)
}

// startRecorded starts a shell script as the first n nodes, with a recorder as their service.
func startRecorded(t *testing.T, script string, n int) (*process.Cluster, *recorder) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "run")
	if err := os.WriteFile(path, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	r := &recorder{}
	c, err := process.Start(nodes.Spec{
		System: nodes.System{
			Name: "test", Bodies: []any{Note{}}, Services: map[string]func() nodes.Node{"recorder": func() nodes.Node { return r }},
		},
		Topology: nodes.Topology{Members: three.Members[:n]}, Program: []string{path}, Observer: r,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c, r
}

func TestAServiceSeesTheRealSenderOfARequest(t *testing.T) {
	const script = `read -r line
echo '{"dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
read -r line; echo '{"src":"n2","dest":"recorder","body":{"type":"note","msg_id":1}}'
read -r line
`
	c, r := startRecorded(t, script, 2)
	c.Call(nodes.Member{ID: "c1"}, "n1", Note{}, time.Minute, func(any, bool) {})
	for len(r.senders) == 0 && c.Now() < time.Minute {
		if err := c.Run(c.Now() + 10*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	if len(r.senders) != 1 || r.senders[0] != "n1" {
		t.Errorf("the service saw the senders %v, want n1", r.senders)
	}
}

func TestASlowStartDoesNotDelayTheEventsOfAService(t *testing.T) {
	const script = `note() { echo '{"src":"n1","dest":"recorder","body":{"type":"note","msg_id":1}}'; }
read -r line; sleep 0.3; note; sleep 0.3
echo '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
read -r line; note; echo '{"src":"n1","dest":"c1","body":{"type":"note","in_reply_to":1}}'
read -r line
`
	c, r := startRecorded(t, script, 1)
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
