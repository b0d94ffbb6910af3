package lakehouse

import "faultlab/nodes"

// Client requests, which any engine accepts, and their replies.
type (
	// Append atomically adds rows to one or more tables. It is applied at most once per ID.
	Append struct {
		ID   string               `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Rows map[string][][]Value `json:"rows" doc:"The rows, by table. A row has one value for each column."`
	}
	// Delete removes the rows of a table that currently match a predicate. It is applied at most once per ID.
	Delete struct {
		ID    string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		From  string `json:"from" doc:"The table."`
		Where string `json:"where" doc:"An SQL expression over the table's columns, without a subquery or a function that can fail."`
	}
	// Committed is the reply to Append and to Delete. It names the snapshot that the commit created.
	Committed struct {
		Snapshot uint64 `json:"snapshot" doc:"The snapshot that the commit created."`
	}
	// SQL is a query, in SQLite's dialect.
	SQL struct {
		Text string `json:"text" doc:"The query, in SQLite's dialect."`
		At   uint64 `json:"at,omitempty" doc:"The snapshot to read. 0 means the newest."`
	}
	// Rows is the reply to SQL.
	Rows struct {
		At      uint64    `json:"at" doc:"The snapshot that was read."`
		Rows    [][]Value `json:"rows" doc:"The result."`
		Read    int       `json:"read" doc:"The size of the files that were read, in bytes."`
		Skipped int       `json:"skipped" doc:"The number of files that were skipped because no row in them could match."`
		Price   int       `json:"price" doc:"The cost of the query."`
	}
	// Train fits a linear regression to the rows of a table. The model predicts the target as a constant plus a
	// weighted sum of columns.
	Train struct {
		Table  string   `json:"table" doc:"The table."`
		Target string   `json:"target" doc:"The column to predict."`
		By     []string `json:"by" doc:"The columns to predict it from."`
		At     uint64   `json:"at,omitempty" doc:"The snapshot to read. 0 means the newest."`
	}
	// Model is the reply to Train.
	Model struct {
		At      uint64    `json:"at" doc:"The snapshot that was read."`
		Weights []float64 `json:"weights" doc:"The constant, followed by the weight of each column."`
		Error   float64   `json:"error" doc:"The mean squared error."`
		Rows    int       `json:"rows" doc:"The number of rows that were used: those without null and NaN."`
	}
)

// Admin requests. An engine handles Compact, the catalog handles Expire, Sweep and Cool, and a store handles List.
type (
	// Compact rewrites a table into few files, without its deleted rows.
	Compact struct {
		Table string `json:"table" doc:"The table."`
		First bool   `json:"first,omitempty" doc:"Set it until the first reply not_yet. Otherwise, done may report the compaction of an earlier request that was abandoned."`
	}
	// Expire expires all snapshots except the newest.
	Expire struct{}
	// Sweep starts garbage collection and repair on the object stores immediately.
	Sweep struct{}
	// Cool reduces the number of replicas of a table's objects by one.
	Cool struct {
		Table string `json:"table" doc:"The table."`
		Off   bool   `json:"off,omitempty" doc:"Restores the usual number of stores."`
	}
	// List requests the list of a store's objects.
	List struct{}
	// Listed is the reply to List and to Inventory.
	Listed struct {
		Store   nodes.ID `json:"store" doc:"The store."`
		Objects []Item   `json:"objects" doc:"Its objects."`
	}
	// An Item describes one object in a store.
	Item struct {
		Name   string `json:"name" doc:"The name of the object."`
		Commit string `json:"commit" doc:"The commit that wrote the object."`
		Size   int    `json:"size" doc:"The size in bytes."`
	}
)

// Requests and messages for the catalog, and their replies.
type (
	// Begin opens a commit, which protects its objects from garbage collection until it is applied or aborted. The
	// reply is the newest Tip, or the commit's outcome if it has already finished.
	Begin struct {
		ID     string `json:"id"`
		Digest uint64 `json:"digest,omitempty"` // hash of the client's request; 0 matches any request
	}
	// Look requests the table versions of the snapshot At, or of the newest snapshot if At is 0. The reply is a Tip.
	Look struct {
		At uint64 `json:"at,omitempty"`
	}
	// A Tip describes a snapshot by the version of each table.
	Tip struct {
		Number uint64    `json:"number"`
		Oldest uint64    `json:"oldest,omitempty"` // the oldest retained snapshot
		Tables []Version `json:"tables"`
	}
	// A Version refers to one version of a table. Name is the object that holds it, and Number the snapshot that
	// introduced it. Name is empty for a table that has never been written.
	Version struct {
		Table  string `json:"table"`
		Number uint64 `json:"number"`
		Name   string `json:"name,omitempty"`
	}
	// Commit creates the next snapshot. If one of its tables has changed since the commit was prepared, it has no
	// effect, and the reply is the newest Tip.
	Commit struct {
		ID      string   `json:"id"`
		Changes []Change `json:"changes"`
	}
	// A Change replaces the version Parent of a table with the version Next.
	Change struct {
		Table  string   `json:"table"`
		Parent string   `json:"parent"`
		Next   string   `json:"next"`
		Added  []string `json:"added,omitempty"` // files that are in Next but not in Parent
		Gone   []string `json:"gone,omitempty"`  // files that are in Parent but not in Next
	}
	// Leave notifies the catalog's leader that an engine has abandoned a commit, so that other commits need not wait
	// for it.
	Leave struct {
		Commit string `json:"commit"`
	}
	// Tend is the housekeeping command that the catalog's leader proposes on its own.
	Tend struct {
		Oldest uint64   `json:"oldest,omitempty"` // snapshots before this one expire
		Close  []string `json:"close,omitempty"`  // open commits to abort
	}
)

// Requests to stores, from engines, the catalog's leader and other stores, and their replies.
type (
	// Put stores an object.
	Put struct {
		Name   string `json:"name"`
		Commit string `json:"commit"`
		Data   []byte `json:"data"`
	}
	// Stored is the reply to Put. It is sent once the object is on disk.
	Stored struct {
		Name string `json:"name"`
	}
	// Fetch requests an object.
	Fetch struct {
		Name string `json:"name"`
	}
	// Given is the reply to Fetch. Data is empty if the store does not have the object.
	Given struct {
		Name   string `json:"name"`
		Commit string `json:"commit,omitempty"`
		Data   []byte `json:"data,omitempty"`
	}
	// Inventory requests the list of a store's objects for a sweep.
	Inventory struct{}
	// Drop makes a store delete objects.
	Drop struct {
		Names []string `json:"names"`
	}
	// Copy makes a store fetch an object from another store.
	Copy struct {
		Name string   `json:"name"`
		From nodes.ID `json:"from"`
	}
)

// Events that nodes emit.
type (
	// Logged reports that the catalog has applied a commit, expired snapshots, aborted commits, or changed a table's
	// replication.
	Logged struct {
		Entry   uint64   `json:"entry"` // increases by one with each event
		Commit  string   `json:"commit,omitempty"`
		Number  uint64   `json:"number,omitempty"` // the snapshot that the commit created
		Changes []Change `json:"changes,omitempty"`
		Oldest  uint64   `json:"oldest"`           // the oldest retained snapshot
		Closed  []string `json:"closed,omitempty"` // commits that were aborted
		Cool    string   `json:"cool,omitempty"`
		Warm    string   `json:"warm,omitempty"`
	}
	// Lacking reports that an engine needed an object of a snapshot, and that every store that may hold the object
	// lacked it.
	Lacking struct {
		At   uint64 `json:"at"`
		Name string `json:"name"`
	}
	// Swept reports that a garbage collection has finished. It counts the stores that replied, the open commits, and the
	// missing replicas that the stores were instructed to copy.
	Swept struct {
		Stores int `json:"stores"`
		Open   int `json:"open,omitempty"`
		Copied int `json:"copied,omitempty"`
	}
	// Dropped reports how many objects a store has deleted for one Drop request.
	Dropped struct {
		Objects int `json:"objects"`
	}
)
