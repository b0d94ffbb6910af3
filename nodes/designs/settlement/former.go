package settlement

import "faultlab/nodes"

// This file holds the inter-node messages of the first release. Nodes now send those of package replicated. These types remain
// so that programs that use them still compile.

// Forward passed a request to the leader of a shard.
//
// Deprecated: nodes send replicated.Relay.
type Forward struct {
	Shard   string        `json:"shard"`
	Request uint64        `json:"request"`
	Pay     *Pay          `json:"pay,omitempty"`
	Reverse *Reverse      `json:"reverse,omitempty"`
	Status  *Status       `json:"status,omitempty"`
	Balance *GetBalance   `json:"balance,omitempty"`
	Quote   *GetQuote     `json:"quote,omitempty"`
	Close   *CloseWindow  `json:"close,omitempty"`
	Plant   *Plant        `json:"plant,omitempty"`
	Compact *Compact      `json:"compact,omitempty"`
	Items   *AskItems     `json:"items,omitempty"`
	Match   *Matched      `json:"match,omitempty"`
	Correct *CorrectBreak `json:"correct,omitempty"`
}

// Answer answered Forward.
//
// Deprecated: nodes send replicated.Relayed.
type Answer struct {
	Shard    string        `json:"shard"`
	Request  uint64        `json:"request"`
	Paid     *Paid         `json:"paid,omitempty"`
	Conflict *Conflict     `json:"conflict,omitempty"`
	Refused  *Refused      `json:"refused,omitempty"`
	Balance  *Balance      `json:"balance,omitempty"`
	Quote    *Quote        `json:"quote,omitempty"`
	NoQuote  *NoQuote      `json:"no_quote,omitempty"`
	Closed   *WindowClosed `json:"closed,omitempty"`
	Items    *Items        `json:"items,omitempty"`
	Done     *Done         `json:"done,omitempty"`
	NotYet   *NotYet       `json:"not_yet,omitempty"`
}

// NotLeader was a follower's reply to a request that only the leader of a shard can serve.
//
// Deprecated: nodes send replicated.Relayed.
type NotLeader struct {
	Shard   string   `json:"shard"`
	Leader  nodes.ID `json:"leader,omitempty"`
	Request uint64   `json:"request,omitempty"`
}
