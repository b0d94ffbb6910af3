package cdn

import "faultlab/nodes"

// Client requests and their replies. A client can send a request to any edge.
type (
	// Publish creates an object, or a new version of an object. It takes effect at most once for each ID.
	Publish struct {
		Name    string   `json:"name" doc:"The object."`
		ID      string   `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Size    int      `json:"size" doc:"The size of the body in bytes."`
		Vary    []string `json:"vary,omitempty" doc:"Has the element lang if the body depends on the language."`
		Private bool     `json:"private,omitempty" doc:"The body differs for each user."`
		Tags    []string `json:"tags,omitempty" doc:"Tags by which the object can be purged."`
	}
	// Published is the reply to [Publish]. After this reply, no older version is served as fresh.
	Published struct {
		Version int `json:"version" doc:"The new version."`
	}
	// Get requests the body of an object, or a range of its bytes.
	Get struct {
		Name  string `json:"name" doc:"The object."`
		Lang  string `json:"lang,omitempty" doc:"The user's language."`
		User  string `json:"user,omitempty" doc:"The user."`
		Range []int  `json:"range,omitempty" doc:"The first and the last byte. Empty means the whole body."`
		Wait  int    `json:"wait,omitempty" doc:"The time after which the user gives up, in milliseconds. 0 means that the user waits."`
	}
	// Object is the reply to [Get].
	Object struct {
		Version  int    `json:"version" doc:"The version."`
		Etag     string `json:"etag" doc:"The entity tag."`
		Body     string `json:"body" doc:"The requested bytes."`
		Fresh    bool   `json:"fresh" doc:"The version was current at the time of the request. Otherwise it may be up to 14 s old."`
		From     string `json:"from" doc:"The tier that had the copy: edge, cluster (a regional cache) or core (the origin)."`
		Position uint64 `json:"position" doc:"The origin's log position when it served the copy. The position rises with every change."`
	}
	// Purge drops all cached copies of one object, of the objects with a tag, or of all objects. It takes effect at
	// most once for each ID.
	Purge struct {
		ID   string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Name string `json:"name,omitempty" doc:"Purges this object."`
		Tag  string `json:"tag,omitempty" doc:"Purges the objects with this tag."`
		All  bool   `json:"all,omitempty" doc:"Purges all objects."`
	}
	// Purged is the reply to [Purge]. After this reply, no purged copy from before Position is served, not even as
	// stale.
	Purged struct {
		Position uint64 `json:"position" doc:"No copy from before this position is served any more, not even as stale."`
	}
)

// Admin requests to a cache. Their effect lasts until the cache restarts.
type (
	// Drain makes a regional cache reject fetches, so that edges use the next regional cache.
	Drain struct {
		Off bool `json:"off,omitempty" doc:"Ends the drain."`
	}
	// Resize sets the capacity of an edge's disk tier, in bytes.
	Resize struct {
		Size int `json:"size" doc:"The size in bytes."`
	}
)

// Messages between nodes, and log entries.
type (
	// Finish is the second log entry of a publish. It makes the new version current.
	Finish struct {
		ID string `json:"id"`
	}
	// purgeEntry is the log entry of a purge. When the entry is applied, the state stores a hash of the request, to
	// detect a reused ID. Logs from older releases contain a plain Purge instead, for which no hash is stored.
	purgeEntry Purge
	// Follow is a cache's poll. It requests a lease from the origin, and the changes after the position Since.
	Follow struct {
		Cache nodes.ID `json:"cache"`
		Since uint64   `json:"since"`
	}
	// Changes is the reply to [Follow]. The leader also pushes Changes to the caches, but a push grants no lease.
	Changes struct {
		Since    uint64   `json:"since"`
		Position uint64   `json:"position"`
		Objects  []Change `json:"objects,omitempty"`
	}
	// A Change describes the last change to an object. It holds the position of the change and the header of the
	// object's newest version. That version may not be current yet.
	Change struct {
		Name     string `json:"name"`
		Position uint64 `json:"position"`
		Header   Header `json:"header"`
	}
	// Dropped confirms that a cache has dropped all copies that were outdated by the changes up to Position.
	Dropped struct {
		Cache    nodes.ID `json:"cache"`
		Position uint64   `json:"position"`
	}
	// A Want identifies one part of an object's body, for a language and a user.
	Want struct {
		Name   string `json:"name"`
		Lang   string `json:"lang,omitempty"`
		User   string `json:"user,omitempty"`
		Number int    `json:"number"` // index of the part, from 0
	}
	// Read requests a part from the origin.
	Read struct {
		Want
		By nodes.ID `json:"by"`
	}
	// Fetch requests a part from a regional cache.
	Fetch struct {
		Want
		ID uint64 `json:"id"`
	}
	// Given is the reply to [Fetch]. Part is nil if the regional cache is drained or could not get the part.
	Given struct {
		ID      uint64 `json:"id"`
		Part    *Part  `json:"part,omitempty"`
		Drained bool   `json:"drained,omitempty"`
	}
	// A Part is one chunk of the body of one version of an object. Version 0 means that the object does not exist.
	Part struct {
		Want            // Lang and User are empty unless the body depends on them
		Header          // the header of the version
		Position uint64 `json:"position"` // the origin's position when it served the part
		Once     bool   `json:"once"`     // uncacheable: only the request that started the fetch may use the part
		From     string `json:"from"`
		Body     string `json:"body"`
	}
)

// Events that nodes emit.
type (
	// Changed is the event that an origin node emits when it applies a purge or one step of a publish.
	Changed struct {
		What     string   `json:"what"` // "begun", "current" or "purged"
		ID       string   `json:"id"`
		Position uint64   `json:"position"`
		Name     string   `json:"name,omitempty"`
		Header   Header   `json:"header,omitzero"`
		Names    []string `json:"names,omitempty"` // the purged objects
	}
	// Served is the event that the origin emits when it serves a part to a cache.
	Served struct {
		Want
		By      nodes.ID `json:"by"`
		Changed uint64   `json:"changed"` // the position of the object's last change
		Once    bool     `json:"once,omitempty"`
	}
	// Holds is a cache's periodic report. Memory and Disk are the peak sizes since the previous report, and the other
	// fields are totals since the cache started. Evicted and Left count parts; all other fields count bytes.
	Holds struct {
		Memory     int `json:"memory"`
		Disk       int `json:"disk"`
		Evicted    int `json:"evicted"` // evictions from memory or from disk
		Left       int `json:"left"`    // evictions from disk of parts that were not in memory either
		Fetched    int `json:"fetched"`
		Prefetched int `json:"prefetched"`
	}
)
