package queue

import "faultlab/nodes"

// A load holds the send rates that a leader has measured for its shards. It is not replicated: a new leader starts from zero.
type load map[Shard]*rate

// A rate counts the records sent to a shard, in windows. A split or merge needs several consecutive hot or cold windows, which
// gives hysteresis: after one, the other takes at least that long. The two thresholds are far apart, so that the halves of a
// hot shard are not cold.
type rate struct {
	sends     int // in this window
	hot, cold int // consecutive windows
}

func (r *rate) perSecond() float64 { return float64(r.sends) / loadWindow.Seconds() }

// isHot reports whether the shard has been hot for long enough to be split.
func (r *rate) isHot(u *Tuning) bool { return r.hot >= int(u.SplitAfter/loadWindow) }

// isCold reports whether the shard has been cold for long enough to be merged.
func (r *rate) isCold(u *Tuning) bool { return r.cold >= int(u.MergeAfter/loadWindow) }

func (l load) of(s Shard) *rate {
	r := l[s]
	if r == nil {
		r = &rate{}
		l[s] = r
	}
	return r
}

// splitTick repeats unanswered requests to other groups. At the end of a window, it splits hot shards and merges cold ones.
func (l *leader) splitTick(env nodes.Env) {
	l.handOver(env)
	for _, s := range l.m.lives {
		if s.Merging != nil {
			l.askRight(env, s)
		}
	}
	if l.ticks%inTicks(loadWindow) > 0 {
		return
	}
	u, window := l.m.tuning, l.load
	l.load = load{}
	for _, s := range l.m.lives { // update all rates before any merge, which reads a local neighbour's rate at once
		r := window.of(s.Shard)
		now := l.load.of(s.Shard)
		if r.perSecond() > float64(u.SplitRate) {
			now.hot = r.hot + 1
		}
		if r.perSecond() < float64(u.MergeRate) {
			now.cold = r.cold + 1
		}
	}
	for _, s := range l.m.lives {
		now := l.load.of(s.Shard)
		switch {
		case s.Merging != nil || s.exhausted():
		case now.isHot(u) && s.size() > 1:
			l.splitHot(env, s)
		case now.isCold(u) && s.size() < firstSize && s.to < 1<<16-1:
			l.findRight(env, s, true)
		}
	}
}

// splitHot splits a hot shard, unless its keyspace has max-shards.
func (l *leader) splitHot(env nodes.Env, s *shard) {
	l.takeCensus(env, s.home, func(env nodes.Env, c census) {
		if c.total() < l.m.tuning.MaxShards {
			l.offer(env, l.halves(s, s.middle(), c))
			env.Reached("queue: a hot shard was split")
		}
	})
}
