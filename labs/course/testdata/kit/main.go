// This node tests the kit. Each group hands out consecutive numbers. An argument selects a bug.
package main

import (
	"math/rand"
	"os"
	"slices"
	"time"
)

type take struct {
	Group string
	Token int
	Nonce int64 // differs for each Submit, and needs all 63 bits
}

func main() { Serve(start) }

func start(c *Cluster) {
	bug := func(name string) bool { return slices.Contains(os.Args, name) }
	replies, nonces, previous := map[int]Body{}, map[int64]bool{}, 0
	var replica *Replica[take, Body]
	apply := func(t take) Body {
		if nonces[t.Nonce] || bug("panics") {
			panic("applied twice")
		}
		if bug("blocks") {
			replica.View(func() {})
		}
		nonces[t.Nonce] = true
		if replies[t.Token] == nil {
			replies[t.Token] = Body{"type": "take_ok", "number": len(replies) + 1, "previous": previous}
			previous = t.Token
		}
		return replies[t.Token]
	}
	replica = Replicate(c, apply)

	members := c.Groups[c.Group]
	Handle(c, "take", func(from string, t take) (Body, error) {
		t.Nonce = rand.Int63()
		switch {
		case t.Group != c.Group:
			return Ask[Body](c, t.Group, Body{"type": "take", "group": t.Group, "token": t.Token}, 900*time.Millisecond)
		case t.Token%5 == 0 && c.ID == members[len(members)-1]:
			return nil, &Error{Abort, "this member refuses a token that the others accept"}
		case bug("local"):
			return apply(t), nil
		}
		return replica.Submit(t, 900*time.Millisecond)
	})
	Handle(c, "status", func(string, Body) (reply Body, _ error) {
		leading := replica.Leading() || bug("all-lead")
		replica.View(func() { reply = Body{"type": "status_ok", "leading": leading, "count": len(replies)} })
		return reply, nil
	})
}
