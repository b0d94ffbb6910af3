package edge

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	p "faultlab/nodes/designs/edge"
)

const protocolIntro = "## Overview\n\n" +
	"Clients send requests to an edge server, also called a point of presence (PoP).\n" +
	"The field `why` of `refused` is `invalid`, `steps`, `memory` or `trap`."

// protocol returns the requests that a third-party node must handle, each with an example and its reply.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Releases a tenant's module. The release is activated once it has answered its test request everywhere.",
			p.Deploy{Tenant: "t1", ID: "c1:4", Wasm: []byte("\x00asm"), Test: "hi"}, p.Deployed{Version: 7}),
		standard.Endpoint("Runs a tenant's module on a body.",
			p.Invoke{Tenant: "t1", ID: "c1:5", Body: "hi"}, p.Returned{Pop: "a2", Version: 7, Steps: 812, Body: "HI"}),
		standard.Endpoint("Writes a value, which reaches every PoP eventually.",
			p.KVPut{Tenant: "t1", Key: "k", Value: "v"}, p.Put{Index: 91}),
		standard.Endpoint("Reads a value from the PoP's copy.",
			p.KVGet{Tenant: "t1", Key: "k"}, p.Got{Pop: "a2", Value: "v", Index: 91}),
		standard.Endpoint("Calls a method of an object.",
			p.Call{Tenant: "t1", Object: "o3", ID: "c1:9", Method: "add", Arg: 1}, p.Answered{Result: 15}),
		standard.Operation("Moves an object to another region (`--nemesis ops:move`).",
			p.Move{Tenant: "t1", Object: "o3", To: "B"}),
		standard.Operation("Drains a PoP, which then ignores users (`--nemesis ops:drain`).",
			p.Drain{Pop: "a2", After: 1}),
		standard.Operation("Activates a tenant's previous release again (`--nemesis ops:rollback`).",
			p.Rollback{ID: "r1", Tenant: "t1"}),
	}, standard.GroupOperations()...)
}
