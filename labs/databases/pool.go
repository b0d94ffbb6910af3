package databases

import (
	"io"
	"sync"
	"time"
)

// A pool holds idle connections.
type pool[C io.Closer] struct {
	mu    sync.Mutex
	free  []C
	err   error     // of the last failed dial
	again time.Time // no dial is attempted before this time
}

// dialAgain is the delay after a failed dial. Without it, clients would slow down a starting server: PostgreSQL forks a process
// for each connection, even to reject it.
const dialAgain = 100 * time.Millisecond

// take returns an idle connection, or dials a new one.
func (p *pool[C]) take(dial func() (C, error)) (c C, err error) {
	p.mu.Lock()
	if n := len(p.free); n > 0 {
		c = p.free[n-1]
		p.free = p.free[:n-1]
		p.mu.Unlock()
		return c, nil
	}
	if time.Now().Before(p.again) {
		defer p.mu.Unlock()
		return c, p.err
	}
	p.mu.Unlock()
	if c, err = dial(); err != nil {
		p.mu.Lock()
		p.err, p.again = err, time.Now().Add(dialAgain)
		p.mu.Unlock()
	}
	return c, err
}

// give returns a connection to the pool. If the parameter "sound" is false, it closes the connection instead.
func (p *pool[C]) give(c C, sound bool) {
	if !sound {
		c.Close()
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free = append(p.free, c)
}
