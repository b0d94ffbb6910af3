package labs

import (
	"context"
	"time"
)

// awaitStops extends the fault phase until every generated graceful stop has ended, and by the time for which such
// stops have delayed the schedule; see nemesis.Fault.UntilExit. It returns the new phases.
func (e *engine) awaitStops(ctx context.Context, p phases) (phases, error) {
	const poll = 10 * time.Millisecond
	for planned := p.safety; ; {
		stopping, delay := e.injector.player.Stopping()
		now, to := e.cluster.Now(), planned+delay
		if stopping {
			to = max(to, now+poll)
		}
		if now < p.safety || now >= to { // the phase was ended early, or it is over
			return p, nil
		}
		p = p.shortenedBy(p.safety - to)
		if err := e.runUntil(ctx, to, p.calm); err != nil {
			return p, err
		}
	}
}
