package labs

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file sends the requests that a person types in the playground; see nemesis.Manual.

// AnyRequest is the request in words that every workload accepts: the one that it would generate next.
const AnyRequest = "any"

// A ManualWorkload is a Workload that makes requests from a person's words, such as "read A1/l1". It adds what the
// checkers rely on, such as a unique value. Done is called for these requests too.
type ManualWorkload interface {
	// Manual returns the request, of which only Body and Deadline are used. words has at least one word. If the error
	// and the Body are both nil, another client must send the request. Unless it returns a Body, Manual must
	// change nothing.
	Manual(c *Client, words []string) (Request, error)
}

// requestByHand makes a client of a node's region send one request to that node, without retries. If no suitable client
// is free, a busy one sends the request next. It returns why that is impossible, or "".
func (e *engine) requestByHand(to nodes.ID, text string) (why string) {
	node, _ := e.run.Topology.Member(to)
	if isJSON(text) {
		return e.sendJSON(node, text)
	}
	for _, waits := range []bool{false, true} {
		for _, c := range e.clients {
			usable := c.Region == node.Region && c.crashed == 0 && c.queued == nil && !c.manual
			if !usable || waits != (c.busy || e.cluster.Now() <= c.returned) {
				continue
			}
			c.Number++
			r, err := e.manualRequest(c, strings.Fields(text))
			if err == nil && r.Body != nil {
				c.queued = &Request{Body: r.Body, To: []nodes.ID{to}, Deadline: r.Deadline}
				c.proceed()
				return ""
			}
			c.Number--
			if err != nil {
				return err.Error()
			}
		}
	}
	return fmt.Sprintf("no client near %s can send it now; a request in JSON needs none", to)
}

func isJSON(request string) bool { return strings.HasPrefix(request, "{") }

// sendJSON is [engine.requestByHand] for a message body of the lab's Protocol. A new client sends the body.
func (e *engine) sendJSON(to nodes.Member, text string) (why string) {
	body, err := e.lab.plannedRequest([]byte(text))
	if err != nil {
		return err.Error()
	}
	c := &client{e: e, manual: true, queued: &Request{Body: body, To: []nodes.ID{to.ID}, Deadline: adminAckWait}}
	c.Identity, c.next = fmt.Sprintf("c%d", len(e.clients)+1), c.proceed
	c.Member, c.returned = nodes.Member{ID: nodes.ID(c.Identity), Region: to.Region, Zone: to.Zone}, -1
	e.clients, e.sentJSON = append(e.clients, c), true
	c.proceed()
	e.h.Ops[c.index].ClientFault = nemesis.Manual
	return ""
}

// plannedRequest decodes a plan's request in JSON; see [Endpoint.Planned].
func (lab Lab) plannedRequest(text []byte) (any, error) {
	body, err := lab.protocol().ParseRequest(lab.codec(), text)
	if err != nil {
		return nil, err
	}
	for _, e := range lab.Protocol {
		if t := reflect.TypeOf(body); t == reflect.TypeOf(e.Planned) {
			request := reflect.New(t)
			request.Elem().Set(reflect.ValueOf(e.Planned))
			err := json.Unmarshal(text, request.Interface())
			return request.Elem().Interface(), err
		}
	}
	return body, nil
}

func (e *engine) manualRequest(c *client, words []string) (r Request, err error) {
	w, understands := e.work.(ManualWorkload)
	switch {
	case len(words) == 1 && strings.EqualFold(words[0], AnyRequest):
		if c.busy { // the next request may depend on the reply
			return r, nil
		}
		c.Now = e.cluster.Now()
		c.callWorkload(func() {
			if next, ok := e.work.Next(&c.Client, e.phase); ok && !c.Omits(next.Body) {
				r = next
			}
		})
		return r, nil
	case !understands || len(words) == 0:
		return r, fmt.Errorf("this lab takes %q, or a request of its protocol in JSON", AnyRequest)
	}
	words[0] = strings.ToLower(words[0])
	return w.Manual(&c.Client, words)
}

// idleInWarmUp stops the load until resume is called, if the fault phase starts without load. Otherwise the warm-up could
// trigger the bug that a person wants to cause by hand.
func (e *engine) idleInWarmUp() (resume func()) {
	if slices.ContainsFunc(e.run.Schedule, func(f nemesis.Fault) bool { return f.At == 0 && f.Is(nemesis.ManualIdle) }) {
		return e.startIdling()
	}
	return func() {}
}

// startIdling keeps the clients from starting operations until resume is called. resume may be called twice.
func (e *engine) startIdling() (resume func()) {
	e.idle++
	for _, c := range e.clients {
		c.overdue = 0
	}
	resumed := false
	return func() {
		if !resumed {
			resumed = true
			e.idle--
		}
	}
}
