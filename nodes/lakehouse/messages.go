package lakehouse

import "faultlab/nodes"

// What clients ask, of any engine, and are answered.
type (
	// Append adds rows to one table or several, all at once. With the same ID it does so once.
	Append struct {
		ID   string               `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Rows map[string][][]Value `json:"rows" doc:"The rows, by table. A row has one value for each column."`
	}
	// Delete takes away the rows of a table that a predicate holds for now. With the same ID it does so once.
	Delete struct {
		ID    string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		From  string `json:"from" doc:"The table."`
		Where string `json:"where" doc:"An SQL expression over the table's columns, without a subquery or a function that can fail."`
	}
	// Committed answers both: they made that snapshot.
	Committed struct {
		Snapshot uint64 `json:"snapshot" doc:"The snapshot that the commit created."`
	}
	// SQL is a query, in SQLite's dialect.
	SQL struct {
		Text string `json:"text" doc:"The query, in SQLite's dialect."`
		At   uint64 `json:"at,omitempty" doc:"The snapshot to read. 0 means the newest."`
	}
	// Rows answers it.
	Rows struct {
		At      uint64    `json:"at" doc:"The snapshot that was read."`
		Rows    [][]Value `json:"rows" doc:"The result."`
		Read    int       `json:"read" doc:"The size of the files that were read, in bytes."`
		Skipped int       `json:"skipped" doc:"The number of files that were skipped because no row in them could match."`
		Price   int       `json:"price" doc:"The cost of the query."`
	}
	// Train fits a line through the rows of a table: the target as a sum of columns, each with its weight, and of a constant.
	Train struct {
		Table  string   `json:"table" doc:"The table."`
		Target string   `json:"target" doc:"The column to predict."`
		By     []string `json:"by" doc:"The columns to predict it from."`
		At     uint64   `json:"at,omitempty" doc:"The snapshot to read. 0 means the newest."`
	}
	// Model answers it.
	Model struct {
		At      uint64    `json:"at" doc:"The snapshot that was read."`
		Weights []float64 `json:"weights" doc:"The constant, followed by the weight of each column."`
		Error   float64   `json:"error" doc:"The mean squared error."`
		Rows    int       `json:"rows" doc:"The number of rows that were used: those without null and NaN."`
	}
)

// What an administrator asks: of any engine the first, of the catalog the next three, and of a store the last.
type (
	// Compact puts the rows of a table into few files, without those that were deleted.
	Compact struct {
		Table string `json:"table" doc:"The table."`
	}
	// Expire ends all snapshots but the newest.
	Expire struct{}
	// Sweep has the stores looked through now.
	Sweep struct{}
	// Cool has the objects of a table kept on one store fewer.
	Cool struct {
		Table string `json:"table" doc:"The table."`
		Off   bool   `json:"off,omitempty" doc:"Restores the usual number of stores."`
	}
	// List asks a store for what it has.
	List struct{}
	// Listed answers it, and Inventory.
	Listed struct {
		Store   nodes.ID `json:"store" doc:"The store."`
		Objects []Item   `json:"objects" doc:"Its objects."`
	}
	// An Item is an object that a store has, and the commit that brought it.
	Item struct {
		Name   string `json:"name" doc:"The name of the object."`
		Commit string `json:"commit" doc:"The commit that wrote the object."`
		Size   int    `json:"size" doc:"The size in bytes."`
	}
)

// What engines ask the catalog.
type (
	// Begin promises that the objects of a commit are kept until it is done, or can no longer be. It is answered with the Tip; with
	// Committed, if it is done.
	Begin struct {
		ID     string `json:"id"`
		Digest uint64 `json:"digest,omitempty"` // of the client's request; 0 matches any request
	}
	// Look asks what a snapshot is made of, the newest if it is 0. It is answered with a Tip.
	Look struct {
		At uint64 `json:"at,omitempty"`
	}
	// A Tip is a snapshot: of each table the version that was there.
	Tip struct {
		Number uint64    `json:"number"`
		Oldest uint64    `json:"oldest,omitempty"` // snapshot that is kept
		Tables []Version `json:"tables"`
	}
	// A Version of a table is an object, named Name, that came with a snapshot. Nothing was ever in a table without a name.
	Version struct {
		Table  string `json:"table"`
		Number uint64 `json:"number"`
		Name   string `json:"name,omitempty"`
	}
	// Commit makes the next snapshot, unless a table is not any more as it was when the commit was prepared: then it is answered with
	// the Tip.
	Commit struct {
		ID      string   `json:"id"`
		Changes []Change `json:"changes"`
	}
	// A Change puts the next version of a table in place of its parent.
	Change struct {
		Table  string   `json:"table"`
		Parent string   `json:"parent"`
		Next   string   `json:"next"`
		Added  []string `json:"added,omitempty"` // files that the parent does not have
		Gone   []string `json:"gone,omitempty"`  // files that the next one does not
	}
	// Leave tells the leader of the catalog that an engine has given a commit up, so that others need not wait for it.
	Leave struct {
		Commit string `json:"commit"`
	}
	// Tend is what the leader of the catalog puts in its log by itself.
	Tend struct {
		Oldest uint64   `json:"oldest,omitempty"` // snapshots before that one end
		Close  []string `json:"close,omitempty"`  // commits that can no longer be done
	}
)

// What stores are asked by engines, by the leader of the catalog and by each other.
type (
	// Put stores an object.
	Put struct {
		Name   string `json:"name"`
		Commit string `json:"commit"`
		Data   []byte `json:"data"`
	}
	// Stored answers it, once the object is on disk.
	Stored struct {
		Name string `json:"name"`
	}
	// Fetch asks for an object.
	Fetch struct {
		Name string `json:"name"`
	}
	// Given answers it. Without data the store does not have it.
	Given struct {
		Name   string `json:"name"`
		Commit string `json:"commit,omitempty"`
		Data   []byte `json:"data,omitempty"`
	}
	// Inventory asks a store for what it has, for the sweep.
	Inventory struct{}
	// Drop has a store forget objects.
	Drop struct {
		Names []string `json:"names"`
	}
	// Copy has a store fetch an object from another one.
	Copy struct {
		Name string   `json:"name"`
		From nodes.ID `json:"from"`
	}
)

// Events.
type (
	// Logged tells of an entry of the catalog's log that changed something.
	Logged struct {
		Entry   uint64   `json:"entry"` // rises by one
		Commit  string   `json:"commit,omitempty"`
		Number  uint64   `json:"number,omitempty"` // the snapshot that it made
		Changes []Change `json:"changes,omitempty"`
		Oldest  uint64   `json:"oldest"`           // the oldest snapshot that is kept
		Closed  []string `json:"closed,omitempty"` // commits that can no longer be done
		Cool    string   `json:"cool,omitempty"`
		Warm    string   `json:"warm,omitempty"`
	}
	// Lacking tells that an engine found an object of a snapshot nowhere, though all stores that may have it answered.
	Lacking struct {
		At   uint64 `json:"at"`
		Name string `json:"name"`
	}
	// Swept tells of a sweep: how many stores answered, how many copies were missing there, and how many commits were under way.
	Swept struct {
		Stores int `json:"stores"`
		Open   int `json:"open,omitempty"`
		Copied int `json:"copied,omitempty"`
	}
	// Dropped tells how many objects a store was told to forget, and had.
	Dropped struct {
		Objects int `json:"objects"`
	}
)
