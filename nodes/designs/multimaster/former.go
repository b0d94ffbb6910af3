package multimaster

// This file holds the inter-node messages of the first release. Nodes now send those of package replicated. These types remain
// so that programs that use them still compile.

// Execute asked the leader of a range, or of a status group, to run a transaction.
//
// Deprecated: nodes send replicated.Relay.
type Execute struct {
	Range   string `json:"range"`
	Request uint64 `json:"request"`
	Txn     Txn    `json:"txn"`
}

// Repair asked a member of a group for its state, which had to contain the entry After.
//
// Deprecated: nodes send replicated.GiveState.
type Repair struct {
	Group string `json:"group"`
	After uint64 `json:"after"`
}

// Repaired answered Repair: the state as of the entry Index.
//
// Deprecated: nodes send replicated.GivenState.
type Repaired struct {
	Group string `json:"group"`
	Index uint64 `json:"index"`
	State []byte `json:"state"`
}
