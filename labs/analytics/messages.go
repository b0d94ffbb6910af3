package analytics

import (
	"faultlab/labs"
	"faultlab/nodes"
	a "faultlab/nodes/analytics"
)

// messages are what clients exchange with the nodes, by example.
func messages() []labs.Exchange {
	s := a.System()
	key := func(text string) []byte { return []byte(text) }
	return []labs.Exchange{
		labs.Exchanged(s, "events are counted, once for each id, and each person once for each metric of a window",
			a.Events{ID: "c1:4", Events: []a.Event{{User: "A/kqzvhwpt", Metric: "visits/p3", Bucket: 3, Mark: "m:5f0c3a91d27e"}}}, a.Taken{Window: 7}),
		labs.Exchanged(s, "a region tells the keys of its nodes", a.Keys{Region: "A"}, a.KeysOk{Keys: map[nodes.ID][]byte{"a1": key("key 1"), "a2": key("key 2"), "a3": key("key 3")}}),
		labs.Exchanged(s, "reports are counted that no node can read: what is in a box its node alone can open",
			a.Shared{ID: "c1:5", Users: []string{"A/kqzvhwpt"}, Metric: "income/p3", Sealed: a.Sealed{
				To: []nodes.ID{"a1", "a2", "a3"}, Keys: [][]byte{key("key 1"), key("key 2"), key("key 3")}, Boxes: [][]byte{key("box 1"), key("box 2"), key("box 3")},
				Public: [][]byte{key("a1 and a2"), key("a2 and a3"), key("a3 and a1")},
				Nonces: [][]byte{key("16 random bytes1"), key("16 random bytes2"), key("16 random bytes3")}}}, a.Taken{Window: 7}),
		labs.Exchanged(s, "how many people are in each bucket, for some of the consumer's budget",
			a.Ask{ID: "c1:9", Consumer: "ads", Metric: "visits/p3", Window: 6, Regions: []string{"A", "B"}, Epsilon: 2},
			a.Answer{Counts: []int{40, 12, 9, 77, 3, 0, 51, 8}, Left: 6}),
		labs.Exchanged(s, "what the consumer was answered before costs nothing", a.Dashboard{Consumer: "ads", Metric: "visits/p3"},
			a.Answers{Answers: []a.Kept{{ID: "c1:9", Consumer: "ads", Metric: "visits/p3", Window: 6, Regions: []string{"A", "B"}, Counts: []int{40, 12, 9, 77, 3, 0, 51, 8}}}}),
		labs.Exchanged(s, "a region proves that its trail has an entry about the answer, and begins with the one that it showed before",
			a.Proof{Region: "A", ID: "c1:9", Since: 2}, a.Proven{Entry: "c1:9: ...", Index: 1, Size: 3, Root: key("root"), Path: [][]byte{key("hash")}, Consistent: [][]byte{key("hash")}}),
	}
}
