package edge

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Client requests and their replies. A client can send a request to any PoP.
type (
	// Deploy creates a new release of a tenant's module, at most once for each ID. The release is activated if its test
	// request succeeds on every reachable PoP.
	Deploy struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Wasm   []byte `json:"wasm" doc:"The WebAssembly module."`
		Test   string `json:"test" doc:"The body of the test request."`
	}
	// Deployed is the reply to [Deploy].
	Deployed struct {
		Version uint64 `json:"version" doc:"The version of the release."`
	}
	// Invoke runs a tenant's module with Body as its input.
	Invoke struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		ID     string `json:"id" doc:"Identifies the request, as CALLER:NUMBER. A caller's numbers rise."`
		Body   string `json:"body" doc:"The input of the module."`
	}
	// Returned is the reply to [Invoke].
	Returned struct {
		Pop     string `json:"pop" doc:"The PoP that ran the module."`
		Version uint64 `json:"version" doc:"The version that ran."`
		Steps   uint64 `json:"steps" doc:"The number of steps that the module took."`
		Body    string `json:"body" doc:"The output of the module."`
	}
	// KVPut writes a value to the key-value store. The value eventually reaches every PoP.
	KVPut struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Key    string `json:"key" doc:"The key."`
		Value  string `json:"value" doc:"The value."`
	}
	// Put is the reply to [KVPut].
	Put struct {
		Index uint64 `json:"index" doc:"The position of the write among all changes in the control nodes' log."`
	}
	// KVGet reads a value from the replica of the PoP that receives the request.
	KVGet struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Key    string `json:"key" doc:"The key."`
	}
	// Got is the reply to [KVGet]. Index is 0 if the key does not exist.
	Got struct {
		Pop   string `json:"pop" doc:"The PoP that replies."`
		Value string `json:"value" doc:"The value."`
		Index uint64 `json:"index" doc:"The index of the write that set the value. 0 means that the key does not exist."`
	}
	// Call runs a method of an object, at most once for each ID. The ID has the same form as that of [Invoke].
	Call struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Object string `json:"object" doc:"The object."`
		ID     string `json:"id" doc:"Identifies the call, as CALLER:NUMBER. A retry is applied at most once."`
		Method string `json:"method" doc:"The method."`
		Arg    int64  `json:"arg" doc:"The argument."`
		Depth  int    `json:"depth,omitempty" doc:"The number of nested calls that led to this one."`
	}
	// Answered is the reply to [Call].
	Answered struct {
		Result int64 `json:"result" doc:"The result of the method."`
	}
)

// Admin requests. Each states a desired result, and gets the reply [replicated.Done] once that result is reached.
type (
	// Move moves an object to another region.
	Move struct {
		Tenant string `json:"tenant" doc:"The tenant."`
		Object string `json:"object" doc:"The object."`
		To     string `json:"to" doc:"The destination region."`
	}
	// Drain makes a PoP ignore user requests, so that users try the next PoP. If Off is set, the request ends the
	// drain.
	//
	// After prevents a delayed request from undoing a later request, as in [replicated.Reseat]. The request has no
	// effect if the PoP's drain state was set at an index above After. The sender first sets After to 1, and then to
	// the index in the [replicated.NotYet] reply. If After is 0, the request is always applied.
	Drain struct {
		Pop   nodes.ID `json:"pop" doc:"The PoP."`
		Off   bool     `json:"off,omitempty" doc:"Ends the drain."`
		After uint64   `json:"after,omitempty" doc:"Guards against delayed requests: the request does nothing if the PoP's drain state was set after this index. Send 1 at first, then the value of the field changed in the not_yet reply. 0 disables the guard."`
	}
	// Rollback activates a tenant's previous release again, at most once for each ID.
	Rollback struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Tenant string `json:"tenant" doc:"The tenant."`
	}
)

// Again returns the request to send after the given reply to d. If the reply is NotYet, the new request has After set
// to the index of the PoP's last drain change.
func (d Drain) Again(answer any) any {
	if a, is := answer.(replicated.NotYet); is {
		d.After = max(d.After, a.Changed)
	}
	return d
}

// Messages between core and the PoPs, and entries of core's log.
type (
	// Follow requests the changes after the index After, or the whole state if After is 0. The reply is a [World].
	Follow struct {
		After uint64 `json:"after"`
	}
	// Try makes a PoP compile a release and run its test request.
	Try struct {
		Tenant string `json:"tenant"`
		Release
	}
	// Tried is the reply to [Try].
	Tried struct {
		Version uint64   `json:"version"`
		Pop     nodes.ID `json:"pop"`
		Why     string   `json:"why"` // why the release failed its test; "" if it passed
	}
	// Decide records the result of a deployment. Why is empty if the release is accepted.
	Decide struct {
		ID  string `json:"id"`
		Why string `json:"why"`
	}
	// Write commits the key-value writes of a tenant's program, at most once for each request.
	Write struct {
		replicated.Once
		Puts   []KVPut `json:"puts"`
		Digest uint64  `json:"digest,omitempty"` // the digest of the invocation; 0 for a call
	}
	// wrote is the reply to a [Write] whose Digest is set. It holds the digest of the first Write that had the same
	// session and sequence number. The PoP compares the two digests to detect a reused ID.
	wrote struct {
		Digest uint64 `json:"digest"`
	}
	// findRelease is a request to check whether a tenant has a release. The reply is [Entered] if the tenant has a
	// release, and a refusal otherwise.
	findRelease struct {
		Tenant string `json:"tenant"`
	}
	// releaseEntry is the log entry of a deployment or a rollback. Applying the entry also stores a hash of the
	// request, so that a reused ID can be detected. Older logs contain the bare request instead, and no hash is stored
	// for such a request.
	releaseEntry struct {
		Deploy   *Deploy   `json:"deploy,omitempty"`
		Rollback *Rollback `json:"rollback,omitempty"`
	}
	// Settle records the region to which an object has moved.
	Settle struct {
		Object string `json:"object"`
		Place
	}
	// Entered is the reply to a request that has no other result.
	Entered struct{}
)

// Entries of a region's log, and the replies of a region.
type (
	// Act commits the effects and the result of a call. It takes effect only if the object is still in this region and
	// is unchanged: the object's epoch must equal Epoch, and its change count must equal Seen.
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
		Why    string            `json:"why,omitempty"` // the reason why the call was refused; "" if it succeeded
	}
	// Void is the reply to an [Act] that had no effect.
	Void struct{}
	// Lives redirects a request to the region that should hold the object. Region is "" while the object is being
	// handed over.
	Lives struct {
		Region string `json:"region"`
	}
	// Seal starts a move: the region stops accepting calls to the object.
	Seal struct {
		Object string `json:"object"`
		To     string `json:"to"`
	}
	// Adopt transfers the state of a sealed object to its new region.
	Adopt struct {
		Object string `json:"object"`
		State  Object `json:"state"`
	}
	// Leave records the progress of a move in the object's old region. It states that the new region has taken over the
	// object. If Known is set, the control nodes have also recorded the new location. Epoch is the object's epoch at
	// the start of the move. A delayed Leave therefore has no effect if the object has since moved back.
	Leave struct {
		Object string `json:"object"`
		Epoch  uint64 `json:"epoch"`
		Known  bool   `json:"known"`
	}
)

// Messages between the PoPs of a region.
type (
	// Load reports how many of a PoP's execution slots are in use.
	Load struct {
		Busy int `json:"busy"`
	}
	// Over forwards an invocation from a full PoP to another PoP.
	Over struct {
		Number uint64 `json:"number"`
		Invoke
	}
	// Back is the reply to [Over]. If the invocation failed, Why gives the reason, and Refused reports whether the
	// failure is permanent.
	Back struct {
		Number uint64 `json:"number"`
		Returned
		Why     string `json:"why"`
		Refused bool   `json:"refused"`
	}
)

// Events that nodes emit.
type (
	// Acted reports that a call took effect on an object. Each replica of the region emits it.
	Acted struct {
		Object string `json:"object"`
		Change uint64 `json:"change"` // the object's number of changes, including this one
		ID     string `json:"id"`
	}
	// Moving reports that a move has started: the object's region accepts no more calls to the object.
	Moving struct {
		Object string `json:"object"`
		Epoch  uint64 `json:"epoch"` // the epoch that the move ends
	}
	// Moved reports that core has recorded an object's new location.
	Moved struct {
		Object string `json:"object"`
		Place
	}
	// Failed reports that a release failed its test request on a PoP.
	Failed struct {
		Version uint64 `json:"version"`
		Why     string `json:"why"`
	}
)

var bodies = []any{
	Deployed{}, Invoke{}, Returned{}, Put{}, KVGet{}, Got{}, Answered{}, World{}, Try{}, Tried{}, Entered{}, Void{}, Lives{},
	Load{}, Over{}, Back{}, Acted{}, Moving{}, Moved{}, Failed{}, wrote{}, findRelease{}, releaseEntry{},
}

// requests lists the requests that are sent to Raft groups: see [replicated.Design.Requests].
var requests = []any{
	Deploy{}, KVPut{}, Call{}, Move{}, Drain{}, Rollback{}, Follow{}, Decide{}, Write{}, Settle{}, Act{}, Seal{}, Adopt{}, Leave{},
}
