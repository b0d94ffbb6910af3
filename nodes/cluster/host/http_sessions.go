package host

import (
	"crypto/rand"
	"reflect"
	"sync"
)

// A sessionPool lends sessions to HTTP requests that name none. A node would otherwise take all such requests for
// retries of the first one. Nodes remember each session, so the pool creates one only when all others are in use.
type sessionPool struct {
	mu   sync.Mutex
	idle []session // the least recently used one is first
}

type session struct {
	name   string
	number uint64 // of its last request
}

// lend returns the request with a session and a new number, if it has those fields and names no session. The caller
// calls release when it no longer waits for the reply.
func (p *sessionPool) lend(request any) (named any, release func()) {
	v := reflect.New(reflect.TypeOf(request)).Elem()
	v.Set(reflect.ValueOf(request))
	name, number := v.FieldByName("Session"), v.FieldByName("Number")
	if name.Kind() != reflect.String || !name.IsZero() || !number.CanUint() {
		return request, func() {}
	}
	s := p.take()
	s.number++
	name.SetString(s.name)
	number.SetUint(s.number)
	return v.Interface(), func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if !number.OverflowUint(s.number + 1) {
			p.idle = append(p.idle, s)
		}
	}
}

func (p *sessionPool) take() session {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return session{name: "http-" + rand.Text()}
	}
	s := p.idle[0]
	p.idle = p.idle[1:]
	return s
}
