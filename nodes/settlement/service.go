package settlement

import (
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const slowBy = 1500 * time.Millisecond

// A service is how the FX engine or a compliance service answers: at once, or late where it was told to be slow.
type service struct {
	be    string
	held  map[string]nodes.Message // by the names of their timers
	count int
}

func newService() service { return service{be: "up", held: map[string]nodes.Message{}} }

func (s *service) answer(plain nodes.Env, to nodes.ID, body any) {
	env := &replicated.Counted{Env: plain}
	defer s.checkAnswered(env)
	if s.be != "slow" {
		env.Send(to, body)
		return
	}
	s.count++
	timer := fmt.Sprint("slow ", s.count)
	s.checkHeld(timer, false)
	s.held[timer] = nodes.Message{To: to, Body: body}
	env.After(slowBy, timer)
}

// release sends an answer that was held back.
func (s *service) release(env nodes.Env, timer string) {
	s.checkHeld(timer, true)
	env.Send(s.held[timer].To, s.held[timer].Body)
	delete(s.held, timer)
}
