package settlement

import (
	"fmt"
	"time"

	"faultlab/nodes"
)

const slowBy = 1500 * time.Millisecond

// A service sends the replies of the FX engine or a compliance service: at once, or delayed if it is set to be slow.
type service struct {
	be    string
	held  map[string]nodes.Message // by the names of their timers
	count int
}

func newService() service { return service{be: "up", held: map[string]nodes.Message{}} }

func (s *service) answer(env nodes.Env, to nodes.ID, body any) {
	if s.be != "slow" {
		env.Send(to, body)
		return
	}
	s.count++
	timer := fmt.Sprint("slow ", s.count)
	s.held[timer] = nodes.Message{To: to, Body: body}
	env.After(slowBy, timer)
}

// release sends an answer that was held back.
func (s *service) release(env nodes.Env, timer string) {
	env.Send(s.held[timer].To, s.held[timer].Body)
	delete(s.held, timer)
}
