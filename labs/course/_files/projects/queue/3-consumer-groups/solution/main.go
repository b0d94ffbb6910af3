// A replicated queue with consumer groups. The logs, the members and the cursors are one state machine, so a fencing
// check and the change that it guards are atomic.
package main

import (
	"cmp"
	"time"
)

const (
	wait           = 900 * time.Millisecond // a little shorter than the timeout of the clients
	sessionTimeout = 3 * time.Second
)

// A Command is an entry of the consensus log. Exactly one field is set.
type Command struct {
	Send   *Send     `json:",omitempty"`
	Read   *Read     `json:",omitempty"`
	Join   *Consumer `json:",omitempty"`
	Leave  *Consumer `json:",omitempty"`
	Poll   *Poll     `json:",omitempty"`
	Commit *Commit   `json:",omitempty"`
	Expire *Session  `json:",omitempty"`
}

// A Queue is the replicated state.
type Queue struct {
	shards Shards
	groups Groups
}

func (q Queue) apply(cmd Command) Body {
	switch {
	case cmd.Send != nil:
		return q.shards.Get(cmd.Send.Shard).Send(*cmd.Send)
	case cmd.Read != nil:
		return q.shards.Get(cmd.Read.Shard).Read(*cmd.Read)
	case cmd.Join != nil:
		return q.groups.Get(cmd.Join.Group).Join(cmd.Join.Member)
	case cmd.Leave != nil:
		return q.groups.Get(cmd.Leave.Group).Leave(cmd.Leave.Member)
	case cmd.Poll != nil:
		return q.groups.Get(cmd.Poll.Group).Poll(*cmd.Poll, q.shards.Get(cmd.Poll.Shard))
	case cmd.Commit != nil:
		return q.groups.Get(cmd.Commit.Group).Commit(*cmd.Commit)
	}
	q.groups.Get(cmd.Expire.Group).Expire(*cmd.Expire)
	return nil
}

// expireSessions proposes the removal of silent members. The clock is read here, and the decision goes through the log.
func expireSessions(replica *Replica[Command, Body], groups Groups) {
	since := map[Session]time.Time{} // when this node first saw each session
	for range time.Tick(250 * time.Millisecond) {
		var sessions []Session
		replica.View(func() { sessions = groups.Sessions() })
		current := map[Session]time.Time{}
		for _, s := range sessions {
			current[s] = cmp.Or(since[s], time.Now())
			if time.Since(current[s]) > sessionTimeout && replica.Leading() {
				replica.Submit(Command{Expire: &s}, wait) // after a timeout, the next round tries again
			}
		}
		since = current
	}
}

func main() {
	Serve(func(c *Cluster) {
		q := Queue{Shards{}, Groups{}}
		replica := Replicate(c, q.apply)
		go expireSessions(replica, q.groups)

		Handle(c, "send", func(_ string, r Send) (Body, error) { return replica.Submit(Command{Send: &r}, wait) })
		Handle(c, "read", func(_ string, r Read) (Body, error) { return replica.Submit(Command{Read: &r}, wait) })
		Handle(c, "join", func(_ string, r Consumer) (Body, error) { return replica.Submit(Command{Join: &r}, wait) })
		Handle(c, "leave", func(_ string, r Consumer) (Body, error) { return replica.Submit(Command{Leave: &r}, wait) })
		Handle(c, "poll", func(_ string, r Poll) (Body, error) { return replica.Submit(Command{Poll: &r}, wait) })
		Handle(c, "commit", func(_ string, r Commit) (Body, error) { return replica.Submit(Command{Commit: &r}, wait) })
	})
}
