package rollout

import (
	"encoding/json"
	"time"

	"faultlab/nodes"
)

const (
	renewEvery = time.Second // while a version is under way
	keepMost   = 16          // pictures on disk before the older ones go
)

// A follower keeps up with the log of the controllers. What it says it knows is on its disk first.
type follower struct {
	log  nodes.Log
	kept int

	// Until when the version under way may be used without asking again: both by this server's clock, which may jump, and
	// by its timer, which may go off late.
	until time.Time
	held  bool
	// awaited says that a version has just come under way, and the leader has yet to confirm it.
	awaited bool
}

// recover reads the last picture that this server had.
func (s *server) recover(env nodes.Env) {
	s.log = env.Disk().Log("picture")
	snapshot, _, records, err := s.log.Read()
	if s.kept = len(records); s.kept > 0 {
		snapshot = records[s.kept-1]
	}
	if err != nil { // what lies before the damage is older, and good; the next picture takes the place of all
		env.Logf("the rollout state on disk is damaged: %v", err)
		s.kept = keepMost
	}
	if snapshot == nil {
		return
	}
	var p Picture
	if err := json.Unmarshal(snapshot, &p); err != nil {
		panic("rollout: decode the rollout state on disk: " + err.Error()) // checksummed below us
	}
	s.adopt(env, p)
}

// take goes over to a picture if it is newer, and keeps it.
func (s *server) take(env nodes.Env, p Picture) {
	if p.Entry <= s.p.Entry {
		return
	}
	data, err := json.Marshal(p)
	if err != nil {
		panic(err) // plain values
	}
	n := s.log.Append(data)
	if s.kept++; s.kept > keepMost {
		s.log.Snapshot(n, data)
		s.kept = 0
	}
	env.Disk().Sync()
	env.Emit(Follows{p.Entry})
	if s.copies > 0 {
		s.report(env) // what was found is of the version that was under way until now
	}
	s.adopt(env, p)
	s.report(env)
}

// adopt has this server go by a picture. Of another version under way it knows nothing but that there is one.
func (s *server) adopt(env nodes.Env, p Picture) {
	before := s.p
	s.p = p
	if p.Trial != nil && (before.Trial == nil || before.Trial.Number != p.Trial.Number) {
		s.held, s.awaited = false, true
		env.After(0, "renew")
	}
	s.remember(env, before)
	s.begin()
	s.tryEarly()
}

// follow waits for the next picture.
func (s *server) follow(env nodes.Env) {
	asked := env.Now()
	s.n.Ask(env, Controllers, Follow{After: s.p.Entry, Wait: true}, func(env nodes.Env, answer any) {
		if p, ok := answer.(Picture); ok {
			s.take(env, p)
			s.grant(env, asked)
		}
		if answer == nil {
			s.catchUp(env)
		}
		env.After(0, "follow")
	})
}

// renew asks the leader whether the version under way is still that.
func (s *server) renew(env nodes.Env) {
	if s.p.Trial == nil {
		return
	}
	env.After(renewEvery, "renew")
	asked, entry := env.Now(), s.p.Entry
	s.n.Ask(env, Controllers, Follow{After: entry}, func(env nodes.Env, answer any) {
		switch b := answer.(type) {
		case Picture:
			s.take(env, b)
			s.grant(env, asked)
		case Current:
			if b.Entry == s.p.Entry {
				s.grant(env, asked)
			}
		default:
			s.catchUp(env)
		}
	})
}

// grant lets the version under way be used for a time from when the leader was asked: a quorum has confirmed since then that
// it led, so that no rollback was committed before.
func (s *server) grant(env nodes.Env, asked time.Time) {
	until := asked.Add(Lease)
	left := until.Sub(env.Now())
	if s.p.Trial == nil || left <= 0 || left > Lease {
		return
	}
	s.until, s.held, s.awaited = until, true, false
	env.After(left, "unproven")
	s.woken(env)
}

// leased says whether the version under way may be used now.
func (s *server) leased(env nodes.Env) bool { return s.held && env.Now().Before(s.until) }

// catchUp asks a neighbour what it knows.
func (s *server) catchUp(env nodes.Env) {
	mates := s.layout.Servers(s.region)
	s.turn++
	if id := mates[s.turn%len(mates)]; id != env.ID() {
		env.Send(id, Catch{After: s.p.Entry})
	}
}

// told hears what a neighbour knows. Whether a version under way still is, only the leader can say.
func (s *server) told(env nodes.Env, p Picture) {
	if s.bug == leaseFromMate && p.Entry >= s.p.Entry {
		s.take(env, p)
		s.grant(env, env.Now())
	}
	if p.Entry > s.p.Entry {
		env.Reached("rollout: a server caught up from a neighbour")
		s.take(env, p)
		s.woken(env)
	}
}
