package edge

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/requestfuzz"
	"faultlab/labs/internal/requesttest"
	"faultlab/nodes"
	"faultlab/nodes/designs/edge"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func deployRequest(tenant, id string) edge.Deploy {
	return edge.Deploy{Tenant: tenant, ID: id, Wasm: module(fails), Test: "test"}
}

// startDeployed starts a cluster in which the tenant t has a release.
func startDeployed(t *testing.T) *requesttest.Cluster {
	c := requesttest.Start(t, Lab())
	requesttest.Want[edge.Deployed](c, deployRequest("t", "first"))
	c.Wait(servedWithin)
	return c
}

func TestImpossibleRequestsGetDefiniteRefusals(t *testing.T) {
	for _, c := range []*requesttest.Cluster{requesttest.Start(t, Lab()), startDeployed(t)} {
		for _, request := range []any{
			edge.Invoke{Tenant: "unknown", ID: "c:1"},
			edge.Call{Tenant: "unknown", ID: "c:1", Method: "add"},
			edge.Call{Tenant: "t", ID: "c:1/1", Method: "add"},
			edge.Rollback{Tenant: "t", ID: "r"},
			edge.Drain{Pop: "ak"},
			edge.KVPut{Tenant: "t/a", Key: "b"},
			edge.KVPut{Tenant: "t", Value: strings.Repeat("x", 256<<10+1)},
		} {
			if e := requesttest.Want[wire.Error](c, request); !e.Code.Definite() {
				t.Errorf("%T: got %v, want a definite error", request, e)
			}
		}
		c.Node = "ak"
		requesttest.Want[wire.Error](c, edge.KVPut{Tenant: "t"})
	}
}

func TestEmptyStoreIsReadable(t *testing.T) {
	requesttest.Want[edge.Got](requesttest.Start(t, Lab()), edge.KVGet{Tenant: "t", Key: "k"})
}

func TestEdgeServerStopsFollowingRemovedControlNode(t *testing.T) {
	c := startDeployed(t)
	c.Node = "c1"
	remove := replicated.Reseat{Group: "core", Out: []nodes.ID{"ck"}}
	c.Send(remove)
	c.Wait(time.Second)
	requesttest.Want[replicated.Done](c, remove)
	requesttest.Want[edge.Put](c, edge.KVPut{Tenant: "t", Key: "k", Value: "v"})
	c.Wait(4 * time.Second)
	if got := requesttest.Want[edge.Got](c, edge.KVGet{Tenant: "t", Key: "k"}); got.Value != "v" {
		t.Errorf("read after the removal: got %+v, want the value v", got)
	}
}

func TestReusedIDIsRefused(t *testing.T) {
	c := startDeployed(t)
	for range 2 {
		requesttest.Want[replicated.Refused](c, deployRequest("u", "a"), deployRequest("v", "a"))
		requesttest.Want[edge.Deployed](c, deployRequest("t", "b"))
		requesttest.Want[replicated.Done](c, edge.Rollback{Tenant: "t", ID: "b"})
		requesttest.Want[replicated.Refused](c, edge.Rollback{Tenant: "u", ID: "b"})
		requesttest.Want[edge.Returned](c, edge.Invoke{Tenant: "t", ID: "c:1", Body: "v k1 one"})
		requesttest.Want[replicated.Refused](c, edge.Invoke{Tenant: "t", ID: "c:1", Body: "v k1 two"})
	}
}

func TestObjectsDeduplicateCallsIndependently(t *testing.T) {
	c := startDeployed(t)
	var adds []any
	for _, object := range objects[:4] { // at least two share a region
		adds = append(adds, edge.Call{Tenant: "t", Object: object, ID: "c:1", Method: "add", Arg: 7})
	}
	c.Send(adds...)
	for _, object := range objects[:4] {
		read := edge.Call{Tenant: "t", Object: object, ID: "c:2", Method: "read"}
		if got := requesttest.Want[edge.Answered](c, read).Result; got != 7 {
			t.Errorf("object %s: got %d, want 7", object, got)
		}
	}
	requesttest.Want[edge.Answered](c, edge.Call{Tenant: "t", Object: "o1", ID: "c:9", Method: spreads})
	requesttest.Want[edge.Answered](c, edge.Call{Tenant: "t", Object: "o2", ID: "c:8", Method: spreads})
	dive := edge.Call{Tenant: "t", Object: "o5", ID: "a/b:1", Method: dives}
	if got := requesttest.Want[edge.Answered](c, dive).Result; got != divesTo {
		t.Errorf("caller with a slash: the calls nested %d deep, want 4", got)
	}
}

func TestMalformedAndGreedyModulesAreRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	header := []byte("\x00asm\x01\x00\x00\x00")
	requesttest.Want[replicated.Refused](c, edge.Deploy{ID: "empty memory section", Wasm: join(header, section(5, nil))})
	for id, size := range map[string]int{"many writes": 0, "large writes": 60_000} {
		// (loop (drop (call $kv_put 0 1 0 size)) (br 0)) unreachable
		code := join(0x03, empty, number(0), number(1), number(0), number(size), 0x10, 0, 0x1a, 0x0c, 0, 0x0b, 0x00)
		wasm := join(header,
			section(1, vector(join(0x60, 4, i32, i32, i32, i32, 1, i32), join(0x60, 2, i32, i32, 1, i64))),
			section(2, vector(join(text("edge"), text("kv_put"), 0, 0))),
			section(3, vector(one(1))),
			section(5, vector(join(0, 1))),
			section(7, vector(join(text("handle"), 0, 1))),
			section(10, vector(body(code))))
		if why := requesttest.Want[replicated.Refused](c, edge.Deploy{ID: id, Wasm: wasm}).Why; why != trap {
			t.Errorf("%s: got the refusal %q, want trap", id, why)
		}
	}
}

func TestCheckersAcceptWriteWithoutKey(t *testing.T) {
	op := history.Op{In: edge.Invoke{Tenant: "t", Body: "v"}, Out: edge.Returned{}, Outcome: history.OK}
	f := &facts{h: &history.History{Ops: []history.Op{op}}}
	if len(f.written()) != 1 || len(f.puts()) != 1 {
		t.Error("the write was not counted")
	}
}

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Damages: func(request any) bool {
		drain, ok := request.(edge.Drain)
		return ok && !drain.Off // a drained edge server ignores users
	}})
}
