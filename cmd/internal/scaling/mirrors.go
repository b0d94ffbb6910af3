package scaling

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// A reading is the number of requests that a mirror had at some time. It is zero until the mirror has replied.
type reading struct {
	at    time.Duration
	count int
}

// queryMirrors returns one reading for each mirror. The readings are filled in while the cluster runs.
func (l *load) queryMirrors() []reading {
	design := l.lab.Scaling
	readings := make([]reading, len(design.Mirrors))
	for i, id := range design.Mirrors {
		gateway, _ := l.topology.Member(id)
		var query func()
		query = func() {
			l.call("observer-"+id, gateway, design.MirrorQuery, func(reply any, ok bool) {
				if !ok {
					l.After(retryDelay, query)
					return
				}
				readings[i] = reading{l.Now(), design.Mirrored(reply)}
			})
		}
		query()
	}
	return readings
}

// measureMirrors sets p.Mirrored from the progress of the mirrors since the readings before.
func (l *load) measureMirrors(ctx context.Context, before []reading, p *Point) error {
	await := func(readings []reading) error {
		if err := l.await(ctx, adminTimeout, func() bool { return !slices.Contains(readings, reading{}) }); err != nil {
			return fmt.Errorf("query the mirrors: %w", err)
		}
		return nil
	}
	if err := await(before); err != nil {
		return err
	}
	after := l.queryMirrors()
	if err := await(after); err != nil {
		return err
	}
	for i, end := range after {
		rate := perSecond(end.count-before[i].count, end.at-before[i].at)
		if p.Mirrored == nil || rate < *p.Mirrored {
			p.Mirrored = &rate
		}
	}
	return nil
}
