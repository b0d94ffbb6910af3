package labs

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"faultlab/internal/spelling"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// This file names the types of message for nemesis.Fault.Types. A design's types are the names of its steps, except that
// a relayed reply has a subtype too.

// messageTypes returns the sorted types that a design's messages may have, or nil if the lab has no built-in nodes.
func (lab Lab) messageTypes(stepNames []string) []string {
	names := slices.DeleteFunc(slices.Clone(stepNames), func(name string) bool {
		return slices.Contains(lab.System.Probes, name) || slices.Contains(nodes.Writes, nodes.Write(name))
	})
	if slices.Contains(names, relayed) {
		redirect, held := replicated.Relayed{}, replicated.Relayed{Held: true}
		for _, reply := range append(lab.codec().Names(), redirect.ResultType(), held.ResultType()) {
			names = append(names, relayed+"."+reply)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// relayed is the step of each [replicated.Relayed].
const relayed = "relayed"

// helpers returns the sorted names of the services whose messages faults and cues can see.
func (lab Lab) helpers() (ids []nodes.ID) {
	if lab.Internal.ExposesServices {
		for _, name := range slices.Sorted(maps.Keys(lab.System.Services)) {
			ids = append(ids, nodes.ID(name))
		}
	}
	return ids
}

// serviceOn returns the service at one end of a link, and the node at the other. Both are "" if neither is a service.
func (e *engine) serviceOn(l nodes.Link) (service, node nodes.ID) {
	switch services := e.lab.System.Services; {
	case services[string(l.To)] != nil:
		return l.To, l.From
	case services[string(l.From)] != nil:
		return l.From, l.To
	}
	return "", ""
}

// programType returns the type of a program's message, preceded by the name of its service if it has one.
func (e *engine) programType(l nodes.Link, body any) string {
	var head struct{ Type string }
	switch b := body.(type) {
	case programLine:
		head.Type = b.Type()
	case wire.RawBody:
		_ = json.Unmarshal(b, &head) // programs may send each other any body
	}
	if service, _ := e.serviceOn(l); service != "" {
		return string(service) + "." + head.Type
	}
	return head.Type
}

// messageTyper returns the function for nemesis.Target.TypeOf.
func (e *engine) messageTyper() func(nodes.Link, any) nemesis.MessageType {
	var s steps
	consensus := reflect.TypeFor[raftlog.Raft]().PkgPath()
	return func(l nodes.Link, body any) nemesis.MessageType {
		if _, ofProgram := body.(programLine); ofProgram || len(e.ground.MessageTypes) == 0 {
			return nemesis.MessageType{Name: e.programType(l, body)}
		}
		if s.codec == nil {
			s.codec = e.lab.codec()
		}
		if raw, encoded := body.(wire.RawBody); encoded {
			decoded, err := s.codec.Decode(raw)
			if err != nil {
				return nemesis.MessageType{}
			}
			body = decoded
		}
		if reply, ok := body.(replicated.Relayed); ok {
			return nemesis.MessageType{Name: relayed + "." + reply.ResultType()}
		}
		return nemesis.MessageType{Name: s.markOf(body).name, Consensus: reflect.TypeOf(body).PkgPath() == consensus}
	}
}

// delayServices extends the generated delays in s to the replies of services, but only under the preset "message-types".
// Under the other presets, a program may assume that no fault affects a service.
func (o Options) delayServices(s nemesis.Schedule, g nemesis.Ground) {
	if o.Nemesis[0] != "message-types" || len(g.Helpers) == 0 || verdict.NamesTypes(o.Nemesis) {
		return
	}
	for i, f := range s {
		if f.Is("slow") {
			s[i].Types = []string{f.Types[0], spelling.ServiceSample + f.Types[0]}
		}
	}
}
