package analytics

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
)

const protocolIntro = "## Overview\n\n" +
	"The field `why` of `refused` is one of these words: `budget`, `too_few` (people), `other_question` (another query has that id),\n" +
	"`old_key` (the client must fetch the keys and seal again), `lost` (two nodes have lost the keys of a window), `gone` (the region\n" +
	"no longer keeps the window) or `invalid`."

// protocol returns the endpoints that an external implementation of the nodes must serve.
func protocol() []labs.Endpoint {
	key := func(text string) []byte { return []byte(text) }
	counts := []int{40, 12, 9, 77, 3, 0, 51, 8}
	return append([]labs.Endpoint{
		standard.Endpoint("Counts events. A person counts once for each metric in a window, with the first event.",
			a.Events{ID: "c1:4", Events: []a.Event{{User: "A/kqzvhwpt", Metric: "visits/p3", Bucket: 3, Mark: "m:5f0c3a91d27e"}}}, a.Taken{Window: 7}),
		standard.Endpoint("Returns the public keys of a region's nodes.",
			a.Keys{Region: "A"}, a.KeysOk{Keys: map[nodes.ID][]byte{"a1": key("key 1"), "a2": key("key 2"), "a3": key("key 3")}}),
		standard.Endpoint("Counts reports that no single node can read.\n\n"+
			"Each report is split with Prio3 once for each pair of the region's nodes. All shares for one node are sealed to its key with HPKE.",
			a.Shared{ID: "c1:5", Users: []string{"A/kqzvhwpt"}, Metric: "income/p3", Sealed: a.Sealed{
				To: []nodes.ID{"a1", "a2", "a3"}, Keys: [][]byte{key("key 1"), key("key 2"), key("key 3")}, Boxes: [][]byte{key("box 1"), key("box 2"), key("box 3")},
				Public: [][]byte{key("a1 and a2"), key("a2 and a3"), key("a3 and a1")},
				Nonces: [][]byte{key("16 random bytes1"), key("16 random bytes2"), key("16 random bytes3")},
			}}, a.Taken{Window: 7}),
		standard.Endpoint("Returns the number of people in each bucket of a closed window, with noise, and charges the consumer's budget.",
			a.Ask{ID: "c1:9", Consumer: "ads", Metric: "visits/p3", Window: 6, Regions: []string{"A", "B"}, Epsilon: 2}, a.Answer{Counts: counts, Left: 6}),
		standard.Endpoint("Returns a consumer's earlier answers, free of charge.",
			a.Dashboard{Consumer: "ads", Metric: "visits/p3"},
			a.Answers{Answers: []a.Kept{{ID: "c1:9", Consumer: "ads", Metric: "visits/p3", Window: 6, Regions: []string{"A", "B"}, Counts: counts}}}),
		standard.Endpoint("Proves that a region's audit trail has an entry, and extends an earlier trail (RFC 9162).",
			a.Proof{Region: "A", ID: "c1:9", Since: 2},
			a.Proven{Entry: "c1:9: ...", Index: 1, Size: 3, Root: key("root"), Path: [][]byte{key("hash")}, Consistent: [][]byte{key("hash")}}),
		standard.Endpoint("Returns the personal data that is on the node's disk.",
			a.Search{}, a.Found{Marks: "m:5f0c3a91d27e", Users: []string{"A/kqzvhwpt"}}),
		standard.Operation("Closes the open window of a region (`--nemesis ops:close`).",
			a.Close{Region: "A", Early: true}),
		standard.Operation("Gives the node a new key. The node keeps the old key (`--nemesis ops:rekey`).",
			a.Rekey{}),
	}, standard.GroupOperations()...)
}
