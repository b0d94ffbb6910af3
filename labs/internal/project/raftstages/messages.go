package raftstages

import "faultlab/labs"

// FindLeader requests the name of the leader.
type FindLeader struct{}

// FindLeaderOK answers a FindLeader.
type FindLeaderOK struct {
	Leader string `json:"leader" doc:"The node that confirmed that it leads."`
	Term   int    `json:"term" doc:"The term in which it leads."`
}

// ListAppend adds a value to the replicated list.
type ListAppend struct {
	Value   int    `json:"value" doc:"A number that no other request has."`
	Padding string `json:"padding,omitempty" doc:"Random text that belongs to the command. Stage 4 sends it."`
}

// ListAppendOK answers a ListAppend.
type ListAppendOK struct {
	Position int `json:"position" doc:"The position of the value in the list. The first position is 1."`
}

// ListRead requests the length of the list.
type ListRead struct{}

// ListReadOK answers a ListRead.
type ListReadOK struct {
	Length int `json:"length" doc:"The number of values in the list."`
}

func findLeaderEndpoint() labs.Endpoint {
	return labs.Endpoint{
		About:   "Returns the leader. A follower passes the request on to the leader that it knows.",
		Request: FindLeader{}, Replies: []any{FindLeaderOK{"n2", 1}},
	}
}

func listEndpoints() []labs.Endpoint {
	return []labs.Endpoint{
		{
			About:   "Adds a value to the end of the replicated list. A client never repeats this request.",
			Request: ListAppend{Value: 7}, Replies: []any{ListAppendOK{3}},
		},
		{About: "Returns the length of the list.", Request: ListRead{}, Replies: []any{ListReadOK{3}}},
	}
}
