package controlplane

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A recorder is the environment of am1. It counts the rejections sent to clients and delivers no message.
type recorder struct {
	nodes.Env
	rejected int
}

func (*recorder) ID() nodes.ID   { return "am1" }
func (*recorder) Now() time.Time { return time.Time{} }
func (*recorder) Emit(any)       {}
func (*recorder) Reached(string) {}

func (r *recorder) Send(_ nodes.ID, body any) {
	if _, rejects := body.(replicated.NotNow); rejects {
		r.rejected++
	}
}

func TestADeadMachineThatLeftAServiceDoesNotSuppressReplies(t *testing.T) {
	dead := []nodes.ID{"am2"}
	for _, c := range []struct {
		plan     Plan
		rejected int
	}{
		{Plan{Leaving: dead}, 2},
		{Plan{Replicas: dead}, 0}, // another gateway may reach the replica
	} {
		env, m := &recorder{}, newMachine("", nil, NewLayout(yard()), "A", 0)
		m.plans["A/s3"] = &c.plan
		for range 2 { // the first call waits for am2, and the second one skips it
			m.see(env, &job{Pass: Pass{Call: &Call{Service: "A/s3", Units: 1}}, client: "c1"})
			for range silentTicks + 1 {
				m.tickJobs(env)
			}
		}
		if env.rejected != c.rejected {
			t.Errorf("replicas %v, leaving %v: %d calls were rejected, want %d",
				c.plan.Replicas, c.plan.Leaving, env.rejected, c.rejected)
		}
	}
}
