package rollout

import (
	"encoding/json"
	"time"

	"faultlab/nodes"
)

const (
	renewEvery = time.Second // interval between lease renewals during a rollout
	keepMost   = 16          // rollout states in a server's log before the log is compacted
)

// A follower is the part of a server that follows the controllers' rollout state. It syncs each new state to disk
// before the server uses or reports it.
type follower struct {
	log  nodes.Log
	kept int

	// The lease on the version being rolled out. It is valid only while the clock is before until and a timer has not
	// cleared held. Both are needed, because the clock may jump and the timer may fire late.
	until time.Time
	held  bool
	// awaited is true if a rollout has just started, and the server is waiting for its first lease.
	awaited bool
}

// recover restores the server's last rollout state from disk.
func (s *server) recover(env nodes.Env) {
	s.log = env.Disk().Log("picture")
	snapshot, _, records, err := s.log.Read()
	if s.kept = len(records); s.kept > 0 {
		snapshot = records[s.kept-1]
	}
	if err != nil { // the picture before the damage is old but valid; the next one replaces the whole log
		env.Logf("the rollout state on disk is damaged: %v", err)
		s.kept = keepMost
	}
	if snapshot == nil {
		return
	}
	var p Picture
	if err := json.Unmarshal(snapshot, &p); err != nil {
		panic("rollout: decode the rollout state on disk: " + err.Error()) // the log verifies checksums
	}
	s.adopt(env, p)
}

// take persists and adopts the rollout state p, and reports it to the controllers. It ignores a state that is not newer
// than the server's current one.
func (s *server) take(env nodes.Env, p Picture) {
	if p.Entry <= s.p.Entry {
		return
	}
	data, err := json.Marshal(p)
	if err != nil {
		panic(err) // cannot fail for plain data
	}
	n := s.log.Append(data)
	if s.kept++; s.kept > keepMost {
		s.log.Snapshot(n, data)
		s.kept = 0
	}
	env.Disk().Sync()
	env.Emit(Follows{p.Entry})
	if s.copies > 0 {
		s.report(env) // these shadow results belong to the old picture's version
	}
	s.adopt(env, p)
	s.report(env)
}

// adopt makes p the server's current rollout state. If p starts the rollout of another version, the server has no lease
// for that version yet, and requests one.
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

// follow long-polls the leader for the next rollout state, and repeats after every reply. After a timeout, it also
// tries to catch up from another server of the region.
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

// renew sends the leader a request for a new lease on the version being rolled out. It repeats every renewEvery until
// the rollout ends.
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

// grant starts a lease on the version that is being rolled out. The last argument is the time at which the server sent
// its lease request, and the lease is measured from that time. A quorum confirmed the leader after the request was
// sent. So the leader's reply reflects every rollback that was committed before then.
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

// leased reports whether the server holds a valid lease on the version being rolled out.
func (s *server) leased(env nodes.Env) bool { return s.held && env.Now().Before(s.until) }

// catchUp requests the rollout state from another server of the region. Successive calls go through the servers in
// turn, and send nothing on this server's own turn.
func (s *server) catchUp(env nodes.Env) {
	mates := s.layout.Servers(s.region)
	s.turn++
	if id := mates[s.turn%len(mates)]; id != env.ID() {
		env.Send(id, Catch{After: s.p.Entry})
	}
}

// told adopts a rollout state from another server, if it is newer. That grants no lease, because only the leader knows
// whether a rollout is still in progress.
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
