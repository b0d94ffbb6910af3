package serve

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/labs/internal/protocol"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// parseForPlayground returns the order of a button that only a simulation has. Its field do is nil for other buttons.
// form has the text fields of the page.
func (h *hand) parseForPlayground(name string, args []string, form url.Values) (order, error) {
	pausing := func(do func(*playground) error) (order, error) {
		return order{do: func(*labs.Helm) error { h.speed = 0; return do(h.playground) }}, nil
	}
	inject := func(f nemesis.Fault) (order, error) {
		f.Kind = nemesis.Manual
		return order{acts: true, do: func(helm *labs.Helm) error { return helm.Strike(f) }}, nil
	}
	arg := strings.Join(args, " ")
	switch name {
	case "speed":
		percent, err := strconv.Atoi(arg)
		if err != nil || percent < 0 || percent > 5000 {
			return order{}, errors.New("the speed must be from 0 to 5000 percent of real time")
		}
		return order{do: func(*labs.Helm) error { h.speed = percent; return nil }}, nil
	case "next":
		return pausing(func(p *playground) error { return p.step(arg == "event") })
	case "step":
		by, err := inspect.ParseTime(cmp.Or(arg, "1s"))
		if err != nil {
			return order{}, fmt.Errorf("%q is not a time", arg)
		}
		return pausing(func(p *playground) error { return p.seek(p.cursor.Time() + by) })
	case "go":
		at, err := inspect.ParseTime(cmp.Or(arg, form.Get("time")))
		if err != nil || at < 0 {
			return order{}, errors.New("name a time since the start of the cluster, such as 6.5")
		}
		return pausing(func(p *playground) error { return p.seek(at) })
	case "bug":
		if arg == "none" {
			arg = ""
		}
		return pausing(func(p *playground) error { return p.switchBug(arg) })
	case "key":
		key := strings.TrimSpace(form.Get("key"))
		return order{do: func(*labs.Helm) error { h.playground.key, h.playground.group = key, ""; return nil }}, nil
	case "group":
		return order{do: func(*labs.Helm) error { h.playground.group = arg; return nil }}, nil
	case "raw":
		return order{do: func(*labs.Helm) error { h.playground.raw = nodes.ID(arg); return nil }}, nil
	case "follow":
		return pausing(func(p *playground) error { return p.follow(arg) })
	case "unfollow":
		return order{do: func(*labs.Helm) error { h.playground.trail = nil; return nil }}, nil
	case "idle":
		return inject(idleLoad)
	case "request":
		words := strings.NewReplacer("\r", "", "\n", " ", "\t", " ").Replace(strings.TrimSpace(form.Get("request")))
		if words == "" {
			return order{}, fmt.Errorf("type a request, such as %s", h.Requests[0])
		}
		f := nemesis.Fault{Kind: nemesis.Manual, Form: name, For: time.Millisecond, Nodes: []nodes.ID{nodes.ID(arg)}, Request: words}
		return order{acts: true, do: func(helm *labs.Helm) error {
			h.playground.tainted = strings.EqualFold(words, labs.AnyRequest) // it uses the workload's random numbers
			h.playground.sentBefore = len(helm.ManualOps())
			err := helm.Strike(f)
			if len(helm.ManualOps()) > h.playground.sentBefore {
				h.playground.selectKeyOfLastRequest()
			}
			return err
		}}, nil
	case "drop", "hold":
		f := nemesis.Fault{Form: name, Links: make([]nodes.Link, 1)}
		if _, err := fmt.Sscan(arg, &f.Links[0].From, &f.Links[0].To, &f.Message); err != nil {
			return order{}, fmt.Errorf("%s takes a sender, a receiver and the number of the message", name)
		}
		if name == "drop" {
			f.For = time.Millisecond
		}
		return inject(f)
	case "end":
		return order{do: h.end}, nil
	}
	return order{}, nil
}

// exampleRequests returns a lab's short commands, and the examples of its protocol in JSON. Those use a client name of
// their own, so that a node does not take them for retries of the load.
func exampleRequests(lab labs.Lab) []string {
	all := append(slices.Clip(lab.Help.ManualRequests), labs.AnyRequest)
	var greeting any // only the runtime sends it
	if t, err := lab.Topology(0); err == nil && lab.System.Greet != nil {
		greeting = lab.System.Greet(t, t.Members[0].ID)
	}
	rename := strings.NewReplacer(`"session":"c1`, `"session":"me`, `"member":"c4`, `"member":"me`, `/c3"`, `/me"`)
	for i, x := range labs.Exchanges(lab.Protocol) {
		if reflect.TypeOf(lab.Protocol[i].Request) != reflect.TypeOf(greeting) {
			all = append(all, rename.Replace(x.Ask))
		}
	}
	return all
}

// awaitReply runs until the person's latest request has ended, and returns the whole reply in JSON.
func (p *playground) awaitReply() (string, error) {
	const timeout = 10 * time.Second
	for to := p.cursor.Time() + timeout; p.cursor.Time() < min(to, p.end()); {
		if sent := p.cursor.ManualOps(); len(sent) > p.sentBefore {
			op := p.cursor.History().Ops[sent[len(sent)-1]]
			if op.Out != nil {
				return foldJSON(protocol.Encode(op.Out)), nil
			}
			if op.Return > 0 {
				break
			}
		}
		if err := p.seek(p.cursor.Time() + time.Millisecond); err != nil {
			return "", err
		}
	}
	return "no reply, so the outcome is unknown; another node may serve this request\n", nil
}
