package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"

	"faultlab/internal/gateway"
	"faultlab/nodes"
)

const takesStatus = "500, 502, 503, 504 or 429"

// httpForms ends with NoAnswer, as [adversary.misbehave] requires.
var httpForms = []string{gateway.ErrorBefore, gateway.ErrorAfter, gateway.CutBody, gateway.NoAnswer}

var httpFault = Kind{
	Name:   "http",
	Code:   "N3",
	About:  "plain HTTP/1 requests between simulated services get an error status, half a body, or no answer",
	Forms:  httpForms,
	OnlyGo: true, NeedsTraffic: true,
	Works: has[gateways],
	Lacks: lacksTCP,
	Options: []Option{
		{"status", takesStatus, func(f *Fault, text string) bool {
			f.Status, _ = number(text, 0, 999)
			return gateway.StatusText(f.Status) != ""
		}},
		{"per-mille", takesPerMille, func(f *Fault, text string) (ok bool) {
			f.PerMille, ok = number(text, 1, 1000)
			return ok
		}},
	},
	implies: func(set settings) (form string, only bool) {
		switch set.apply(Fault{}).Status {
		case 0:
			return "", false
		case 429:
			return gateway.ErrorBefore, false
		}
		return gateway.ErrorAfter, false
	},
	Check: func(f Fault) error {
		switch {
		case !slices.Contains(httpForms, f.Form):
			return errors.New(`set "form" to one of ` + strings.Join(httpForms, ", "))
		case f.Status != 0 && gateway.StatusText(f.Status) == "":
			return errors.New(`"status" must be ` + takesStatus)
		case f.PerMille < 0 || f.PerMille > 1000:
			return errors.New(`"per_mille" must be from 1 to 1000`)
		}
		return needNodes(f)
	},
	Draw:   drawHTTP,
	Inject: failRequests,
}

// gateways is a cluster that can intercept the HTTP requests to its nodes.
type gateways interface {
	Gateway(id nodes.ID) *gateway.Gateway
	Addresses() map[string]netip.Addr // by node
}

// drawHTTP aims at the declared dependencies, or else at all nodes. It never lets a 429 follow the effect, because a
// correct client may rely on that.
func drawHTTP(r *rand.Rand, g Ground, form string) Fault {
	if declared := g.services().Dependencies; len(declared) > 0 {
		g = g.among(declared)
	}
	f := Fault{Kind: "http", Form: cmp.Or(form, oneOf(r, httpForms)), Nodes: g.Topology.IDs()}
	f.PerMille = oneOf(r, []int{200, 500, 1000, 1000})
	switch {
	case len(f.Nodes) == 0:
		return Fault{}
	case f.Form == gateway.ErrorBefore:
		f.Status = oneOf(r, []int{429, 429, 502, 503, 504})
	case f.Form == gateway.ErrorAfter:
		f.Status = oneOf(r, []int{502, 503, 504})
	}
	return f
}

// aimAtHTTP returns an http fault unchanged, unless its targets have received only other protocols. The result is then a
// silent connection, which tests the callers' timeouts with any protocol.
func (t Target) aimAtHTTP(f Fault) Fault {
	c, able := t.Cluster.(gateways)
	if able && len(f.Nodes) > 0 && !slices.ContainsFunc(f.Nodes, func(id nodes.ID) bool { return !c.Gateway(id).Opaque() }) {
		f.Kind, f.Form, f.Outlast = halfOpen.Name, formOne, true
		f.Status, f.PerMille, f.SeeksTraffic = 0, 0, false
	}
	return f
}

func failRequests(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	c := t.Cluster.(gateways)
	addresses := c.Addresses()
	return t.hitTraffic(f, "requests", func(id nodes.ID, spared ...nodes.ID) (func() int, error) {
		fault := gateway.Fault{Form: f.Form, Status: cmp.Or(f.Status, 503), PerMille: cmp.Or(f.PerMille, 1000)}
		for _, caller := range others(t.Ground, spared) {
			fault.Callers = append(fault.Callers, addresses[string(caller)])
		}
		return c.Gateway(id).Inject(fault), nil
	}, func(w *Strike) string {
		w.Unread = only(w.Nodes, func(id nodes.ID) bool { return c.Gateway(id).Opaque() })
		if len(w.Unread) > 0 {
			return join(w.Unread) + gateway.NotPlain
		}
		return fmt.Sprintf("%s got no plain HTTP/1 request from a service that is not spared", join(w.Nodes))
	})
}
