package recommender

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

// protocol declares the requests that external nodes get.
func protocol() []labs.Endpoint {
	once := func(n uint64) replicated.Once { return replicated.Once{Session: "c1", Number: n} }
	shown := r.Shown{Items: []int{3, 9, 40, 7, 121}, AsOf: 409, Model: "6f1c", Variant: "x1/b", Table: 3}
	click := r.Click{Once: once(6), User: "A/u7", Item: 9, Seen: 411, AtMs: 5120}
	return append([]labs.Endpoint{
		standard.Endpoint("Returns the items to show to a user.",
			r.Recommend{User: "A/u7"}, r.Recommended{Shown: shown}),
		standard.Endpoint("Records that a user was shown some items.",
			r.Seen{Once: once(5), User: "A/u7", Shown: shown, AtMs: 5100}, r.Taken{Position: 411}),
		standard.Endpoint("Records that a user clicked an item.",
			click, r.Taken{Position: 415}),
		standard.Endpoint("Returns the first events of a region's log after a position.",
			r.Log{Region: "A", After: 414}, r.Entries{Entries: []r.Entry{{Position: 415, Click: &click}}, Last: 415}),
		standard.Endpoint("Returns the results of an experiment so far.",
			r.Report{Experiment: "x1"},
			r.Reported{AsOf: []int{512, 498, 530}, Users: []int{148, 152}, Exposures: []int{810, 795}, Clicks: []int{290, 631}, Verdict: "b"}),
		standard.Operation("Starts or ends an experiment.",
			r.Experiment{Once: once(7), Name: "x1", Variants: []r.Variant{{Name: "a", Model: "popular", Buckets: 250}, {Name: "b", Model: "6f1c", Buckets: 250}}}),
		standard.Operation("Promotes a validated model, so that it serves all users who are not in an experiment.",
			r.Promote{Once: once(8), Model: "6f1c"}),
		standard.Endpoint("Withdraws the serving model permanently. The previous model serves again.",
			r.Rollback{Once: once(9)}, r.RolledBack{Model: "6f1c"}),
		standard.Operation("Starts a training job now.",
			r.Train{Once: once(10)}),
		standard.Endpoint("Submits a model that was trained elsewhere. It is validated like any other model.",
			r.Offer{Once: once(11)}, r.Offered{Model: "6f1c"}),
	}, standard.GroupOperations()...)
}
