package cdn

import "faultlab/nodes"

// What clients ask, of any edge, and are answered.
type (
	// Publish makes a new version of an object, or a new object. With the same ID it does so once.
	Publish struct {
		Name    string   `json:"name" doc:"The object."`
		ID      string   `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Size    int      `json:"size" doc:"The size of the body in bytes."`
		Vary    []string `json:"vary,omitempty" doc:"Has the element lang if the body depends on the language."`
		Private bool     `json:"private,omitempty" doc:"The body differs for each user."`
		Tags    []string `json:"tags,omitempty" doc:"Tags by which the object can be purged."`
	}
	// Published answers it: nobody is shown an older version as fresh any more.
	Published struct {
		Version int `json:"version" doc:"The new version."`
	}
	// Get asks for an object, or for some of its bytes.
	Get struct {
		Name  string `json:"name" doc:"The object."`
		Lang  string `json:"lang,omitempty" doc:"The user's language."`
		User  string `json:"user,omitempty" doc:"The user."`
		Range []int  `json:"range,omitempty" doc:"The first and the last byte. Empty means the whole body."`
		Wait  int    `json:"wait,omitempty" doc:"The time after which the user gives up, in milliseconds. 0 means that the user waits."`
	}
	// Object answers it.
	Object struct {
		Version  int    `json:"version" doc:"The version."`
		Etag     string `json:"etag" doc:"The entity tag."`
		Body     string `json:"body" doc:"The requested bytes."`
		Fresh    bool   `json:"fresh" doc:"The version was current at the time of the request. Otherwise it may be up to 14 s old."`
		From     string `json:"from" doc:"The tier that had the copy: edge, cluster (a regional cache) or core (the origin)."`
		Position uint64 `json:"position" doc:"The origin's log position when it served the copy. The position rises with every change."`
	}
	// Purge has all copies dropped of one object, of those with a tag, or of all. With the same ID it does so once.
	Purge struct {
		ID   string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Name string `json:"name,omitempty" doc:"Purges this object."`
		Tag  string `json:"tag,omitempty" doc:"Purges the objects with this tag."`
		All  bool   `json:"all,omitempty" doc:"Purges all objects."`
	}
	// Purged answers it: no copy from before that position is shown any more, not even as stale.
	Purged struct {
		Position uint64 `json:"position" doc:"No copy from before this position is served any more, not even as stale."`
	}
)

// What an administrator asks of a cache, until its next start.
type (
	// Drain has a cluster turn edges away, which use the next one.
	Drain struct {
		Off bool `json:"off,omitempty" doc:"Ends the drain."`
	}
	// Resize gives an edge another size on disk, in bytes.
	Resize struct {
		Size int `json:"size" doc:"The size in bytes."`
	}
)

// What nodes tell each other.
type (
	// Finish is the entry that makes a version current.
	Finish struct {
		ID string `json:"id"`
	}
	// purgeEntry is the entry of a purge whose digest is stored. An old log has a plain Purge instead.
	purgeEntry Purge
	// Follow asks the core for what has changed since a position, and for a lease.
	Follow struct {
		Cache nodes.ID `json:"cache"`
		Since uint64   `json:"since"`
	}
	// Changes answers it. The leader sends it unasked too, without a lease.
	Changes struct {
		Since    uint64   `json:"since"`
		Position uint64   `json:"position"`
		Objects  []Change `json:"objects,omitempty"`
	}
	// A Change says that an object has changed, last at a position, and what is known of it.
	Change struct {
		Name     string `json:"name"`
		Position uint64 `json:"position"`
		Header   Header `json:"header"`
	}
	// Dropped says that a cache has no copy any more that had changed by a position.
	Dropped struct {
		Cache    nodes.ID `json:"cache"`
		Position uint64   `json:"position"`
	}
	// A Want names one part of a body, and for whom it is.
	Want struct {
		Name   string `json:"name"`
		Lang   string `json:"lang,omitempty"`
		User   string `json:"user,omitempty"`
		Number int    `json:"number"` // of the part, from 0
	}
	// Read asks the core for a part.
	Read struct {
		Want
		By nodes.ID `json:"by"`
	}
	// Fetch asks a cluster for a part.
	Fetch struct {
		Want
		ID uint64 `json:"id"`
	}
	// Given answers Fetch. Without a part the cluster cannot help.
	Given struct {
		ID      uint64 `json:"id"`
		Part    *Part  `json:"part,omitempty"`
		Drained bool   `json:"drained,omitempty"`
	}
	// A Part is one of a body of some version. With version 0 there is no such object.
	Part struct {
		Want            // Lang and User are those that the body is for: "" if it is for all
		Header          // of the version
		Position uint64 `json:"position"` // of the core when it gave the part
		Once     bool   `json:"once"`     // it answers whoever caused the fetch, and nobody else
		From     string `json:"from"`
		Body     string `json:"body"`
	}
)

// Events.
type (
	// Changed tells of an entry of the core's log.
	Changed struct {
		What     string   `json:"what"` // "begun", "current" or "purged"
		ID       string   `json:"id"`
		Position uint64   `json:"position"`
		Name     string   `json:"name,omitempty"`
		Header   Header   `json:"header,omitzero"`
		Names    []string `json:"names,omitempty"` // that were purged
	}
	// Served tells that the core gave a part to a cache.
	Served struct {
		Want
		By      nodes.ID `json:"by"`
		Changed uint64   `json:"changed"` // the object's last change
		Once    bool     `json:"once,omitempty"`
	}
	// Holds tells what a cache has held at most since it last said so, and what it has done since its start.
	Holds struct {
		Memory     int `json:"memory"` // bytes, as all but Evicted
		Disk       int `json:"disk"`
		Evicted    int `json:"evicted"` // parts, from memory or disk
		Left       int `json:"left"`    // parts that it does not have any more
		Fetched    int `json:"fetched"`
		Prefetched int `json:"prefetched"`
	}
)
