package requestfuzz

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

const (
	recordedRuns = 2
	recordedTime = 10 * time.Second
	recordedRate = 40      // requests per second
	requestMax   = 1 << 20 // bytes of JSON, as over HTTP
)

// A corpus holds the requests and values of a design from which all seeds derive their requests.
type corpus struct {
	Design
	topology  nodes.Topology
	codec     *wire.Codec
	histories [][]Exchange
	samples   groups[reflect.Type, Exchange]
	writes    []reflect.Type        // the type of each recorded write
	admin     map[reflect.Type]bool // the requests of Lab.Operations
	values    dictionary
}

// record collects the protocol's examples, the admin operations, and the histories of short runs without faults.
func record(d Design) (*corpus, error) {
	if len(d.Lab.Protocol) == 0 {
		return nil, fmt.Errorf("lab %s declares no Protocol", d.Lab.Name)
	}
	topology, err := d.Lab.Topology(0)
	if err != nil {
		return nil, err
	}
	codec, err := wire.New(append([]any{wire.Error{}}, d.Lab.System.Bodies...)...)
	if err != nil {
		return nil, err
	}
	c := &corpus{Design: d, topology: topology, codec: codec, admin: map[reflect.Type]bool{}}
	c.values.learn(topology.Members)
	for _, e := range d.Lab.Protocol {
		c.add(Exchange{Request: e.Request})
		c.values.learn(e.Replies)
	}
	for _, o := range d.Lab.Operations {
		for _, target := range o.Aims(topology) {
			c.admin[reflect.TypeOf(o.Do(target))] = true
			c.add(Exchange{Request: o.Do(target)})
			if o.Undo != nil {
				c.add(Exchange{Request: o.Undo(target)})
			}
		}
	}
	for seed := range uint64(recordedRuns) {
		if err := c.recordRun(seed + 1); err != nil {
			return nil, fmt.Errorf("record a history of %s: %w", d.Lab.Name, err)
		}
	}
	return c, nil
}

func (c *corpus) recordRun(seed uint64) error {
	lab := c.Lab
	lab.Guarantees = nil
	run, err := labs.Do(context.Background(), lab, labs.Options{
		Seed: seed, Time: recordedTime, Rate: recordedRate, Nemesis: []string{"none"}, Start: c.start,
	})
	if err != nil {
		return err
	}
	var succeeded []Exchange
	for _, op := range run.History.Ops {
		x := Exchange{Node: nodes.ID(op.Node), Request: op.In, Reply: op.Out}
		if op.Outcome == history.OK && !c.damages(op.In) {
			c.add(x)
			succeeded = append(succeeded, x)
			if lab.Writes != nil && lab.Writes(&op) {
				c.writes = append(c.writes, reflect.TypeOf(op.In))
			}
		}
	}
	if len(succeeded) == 0 {
		return fmt.Errorf("no request of seed %d succeeded", seed)
	}
	for _, e := range run.History.Events { // events reveal internal names
		c.values.learn(e.Event)
	}
	c.histories = append(c.histories, succeeded)
	return nil
}

func (c *corpus) add(x Exchange) {
	c.values.learn([]any{x.Request, x.Reply})
	if !c.damages(x.Request) {
		c.samples.add(reflect.TypeOf(x.Request), x)
	}
}

func (c *corpus) damages(request any) bool { return c.Damages != nil && c.Damages(request) }

// recode returns a deep copy of a request as a node would receive it, or nil if a client cannot send the request.
func (c *corpus) recode(request any) any {
	text, err := c.codec.Encode(request)
	if err != nil || len(text) > requestMax {
		return nil
	}
	received, _ := c.codec.Decode(text)
	return received
}

// transcript formats exchanges, each on a new line.
func (c *corpus) transcript(exchanges []Exchange) string {
	var b strings.Builder
	for _, x := range exchanges {
		fmt.Fprintf(&b, "\n%s: %s\n    -> %s", x.Node, c.format(x.Request), c.format(x.Reply))
	}
	return b.String()
}

// format returns a body as JSON, without the middle of a long text.
func (c *corpus) format(body any) string {
	const kept = 250 // bytes at each end
	text, err := c.codec.Encode(body)
	switch {
	case err != nil:
		return fmt.Sprint(body)
	case len(text) > 2*kept:
		return fmt.Sprintf("%s...(%d bytes)...%s", text[:kept], len(text), text[len(text)-kept:])
	}
	return string(text)
}
