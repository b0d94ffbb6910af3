package edge

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What clients ask of any PoP.
type (
	// Deploy asks for a new release of a tenant's module, once for each ID. It is put in force if it answers the test request
	// wherever it is to run.
	Deploy struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Wasm   []byte `json:"wasm" doc:"The WebAssembly module."`
		Test   string `json:"test" doc:"The body of the test request."`
	}
	// Deployed answers it.
	Deployed struct {
		Version uint64 `json:"version" doc:"The version of the release."`
	}
	// Invoke has a tenant's module answer a body.
	Invoke struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		ID     string `json:"id" doc:"Identifies the request, as CALLER:NUMBER. A caller's numbers rise."`
		Body   string `json:"body" doc:"The input of the module."`
	}
	// Returned answers it.
	Returned struct {
		Pop     string `json:"pop" doc:"The PoP that ran the module."`
		Version uint64 `json:"version" doc:"The version that ran."`
		Steps   uint64 `json:"steps" doc:"The number of steps that the module took."`
		Body    string `json:"body" doc:"The output of the module."`
	}
	// KVPut writes a value, everywhere in a while.
	KVPut struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Key    string `json:"key" doc:"The key."`
		Value  string `json:"value" doc:"The value."`
	}
	// Put answers it.
	Put struct {
		Index uint64 `json:"index" doc:"The position of the write among all changes in the control nodes' log."`
	}
	// KVGet reads what the PoP that is asked has.
	KVGet struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Key    string `json:"key" doc:"The key."`
	}
	// Got answers it. An index of 0 says that there is no such key.
	Got struct {
		Pop   string `json:"pop" doc:"The PoP that replies."`
		Value string `json:"value" doc:"The value."`
		Index uint64 `json:"index" doc:"The index of the write that set the value. 0 means that the key does not exist."`
	}
	// Call has an object do something, once for each ID: see Invoke.
	Call struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Object string `json:"object" doc:"The object."`
		ID     string `json:"id" doc:"Identifies the call, as CALLER:NUMBER. A retry is applied at most once."`
		Method string `json:"method" doc:"The method."`
		Arg    int64  `json:"arg" doc:"The argument."`
		Depth  int    `json:"depth,omitempty" doc:"The number of nested calls that led to this one."`
	}
	// Answered answers it.
	Answered struct {
		Result int64 `json:"result" doc:"The result of the method."`
	}
)

// What an administrator may ask. Each says what is to be, and is answered with replicated.Done.
type (
	// Move has an object live in another region.
	Move struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Object string `json:"object" doc:"The object."`
		To     string `json:"to" doc:"The destination region."`
	}
	// Drain has a PoP withdraw: it is silent to users, who go to the next one. Off takes that back.
	//
	// After is the last order to that PoP that the asker knows of, as in [replicated.Reseat]: 1 at first, and then what
	// [replicated.NotYet] says. So what comes late undoes nothing that was asked for since. With 0 it is done whenever it comes.
	Drain struct {
		Pop   nodes.ID `json:"pop" doc:"The PoP."`
		Off   bool     `json:"off,omitempty" doc:"Ends the drain."`
		After uint64   `json:"after,omitempty" doc:"Guards against delayed requests: the request does nothing if the PoP's drain state was set after this index. Send 1 at first, then the value of the field changed in the not_yet reply. 0 disables the guard."`
	}
	// Rollback puts a tenant's former release in force again, once for each ID.
	Rollback struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Tenant string `json:"tenant" doc:"The tenant."`
	}
)

// Again returns what to ask for next, after an answer.
func (d Drain) Again(answer any) any {
	if a, is := answer.(replicated.NotYet); is {
		d.After = max(d.After, a.Changed)
	}
	return d
}

// What core is asked by other nodes.
type (
	// Follow asks for what has changed after an index; for everything if that is 0. It is answered with a World.
	Follow struct {
		After uint64 `json:"after"`
	}
	// Try has a PoP prepare a release.
	Try struct {
		Tenant string `json:"tenant"`
		Release
	}
	// Tried answers it.
	Tried struct {
		Version uint64   `json:"version"`
		Pop     nodes.ID `json:"pop"`
		Why     string   `json:"why"` // it does not answer its test request
	}
	// Decide ends a deployment.
	Decide struct {
		ID  string `json:"id"`
		Why string `json:"why"`
	}
	// Write is what a guest has written, once for its request.
	Write struct {
		replicated.Once
		Puts   []KVPut `json:"puts"`
		Digest uint64  `json:"digest,omitempty"` // of the invocation; 0 for a call
	}
	// wrote answers a Write that has a digest. A retry gets the digest of the first Write with its name.
	wrote struct {
		Digest uint64 `json:"digest"`
	}
	// findRelease is refused if a tenant has no release, and otherwise answered with Entered.
	findRelease struct {
		Tenant string `json:"tenant"`
	}
	// releaseEntry is the entry of a deployment or a rollback whose digest is stored. An old log has the plain request.
	releaseEntry struct {
		Deploy   *Deploy   `json:"deploy,omitempty"`
		Rollback *Rollback `json:"rollback,omitempty"`
	}
	// Settle says where an object lives.
	Settle struct {
		Object string `json:"object"`
		Place
	}
	// Entered answers what nobody waits for.
	Entered struct{}
)

// What the leader of a region enters in its log, and what that says.
type (
	// Act is what a call has done to an object. It is void if the object has changed since it was Seen.
	Act struct {
		Object string            `json:"object"`
		Epoch  uint64            `json:"epoch"`
		Seen   uint64            `json:"seen"`
		ID     string            `json:"id"`
		Asked  string            `json:"asked"`
		Sets   map[string][]byte `json:"sets,omitempty"`
		Puts   []KVPut           `json:"puts,omitempty"`
		Scope  string            `json:"scope,omitempty"` // see Said.Scope
		Result int64             `json:"result"`
		Why    string            `json:"why,omitempty"` // it was refused
	}
	// Void says that an Act was.
	Void struct{}
	// Lives says where an object lives now; "": it is on its way.
	Lives struct {
		Region string `json:"region"`
	}
	// Seal ends the life of an object in a region, for it is to live in another.
	Seal struct {
		Object string `json:"object"`
		To     string `json:"to"`
	}
	// Adopt brings a sealed object.
	Adopt struct {
		Object string `json:"object"`
		State  Object `json:"state"`
	}
	// Leave says that a sealed object was adopted, and Known that core knows where it lives. It may come late: the Epoch is that
	// in which the object was sealed.
	Leave struct {
		Object string `json:"object"`
		Epoch  uint64 `json:"epoch"`
		Known  bool   `json:"known"`
	}
)

// What PoPs of a region tell each other.
type (
	// Load is how many slots of a PoP are taken.
	Load struct {
		Busy int `json:"busy"`
	}
	// Over passes a request on, and Back returns the answer: Why says why there is none.
	Over struct {
		Number uint64 `json:"number"`
		Invoke
	}
	Back struct {
		Number uint64 `json:"number"`
		Returned
		Why     string `json:"why"`
		Refused bool   `json:"refused"`
	}
)

// What nodes say of themselves.
type (
	// Acted is a call that an object did, as each member of its group tells of it.
	Acted struct {
		Object string `json:"object"`
		Change uint64 `json:"change"` // of the object; rises by one
		ID     string `json:"id"`
	}
	// Moving is an object that was sealed, and Moved one whose new place core knows.
	Moving struct {
		Object string `json:"object"`
		Epoch  uint64 `json:"epoch"` // that ends
	}
	Moved struct {
		Object string `json:"object"`
		Place
	}
	// Failed is a release that did not answer its test request at a PoP.
	Failed struct {
		Version uint64 `json:"version"`
		Why     string `json:"why"`
	}
)

var bodies = []any{
	Deployed{}, Invoke{}, Returned{}, Put{}, KVGet{}, Got{}, Answered{}, World{}, Try{}, Tried{}, Entered{}, Void{}, Lives{},
	Load{}, Over{}, Back{}, Acted{}, Moving{}, Moved{}, Failed{}, wrote{}, findRelease{}, releaseEntry{},
}

// requests are all that is asked of groups.
var requests = []any{
	Deploy{}, KVPut{}, Call{}, Move{}, Drain{}, Rollback{}, Follow{}, Decide{}, Write{}, Settle{}, Act{}, Seal{}, Adopt{}, Leave{},
}
