package sim_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
)

func TestRecodeEnforcesMessageLimit(t *testing.T) {
	w := start(t, funcs{receive: func(env nodes.Env, m nodes.Message) {
		if env.ID() == "a1" {
			env.Send("a2", Say{Text: strings.Repeat("x", limits.MessageBytes)})
		}
	}}, nodes.Spec{Recode: true})
	w.call("c1", "a1", "go")
	if err := w.Run(time.Second); err == nil || !strings.Contains(err.Error(), "to a2, because the limit is") {
		t.Error(err)
	}
}
