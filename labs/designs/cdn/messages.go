package cdn

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes/designs/cdn"
)

const protocolIntro = "## Overview\n\n" +
	"The objects `n1` to `n500` exist at the start, with version 1 and the headers that `Founded` in `nodes/designs/cdn/object.go` returns.\n" +
	"A body consists of lines of 64 bytes: `NAME vVERSION LANG USER OFFSET`, padded with dots and ended by a newline. `LANG` is empty\n" +
	"unless the version varies with the language, and `USER` is empty unless the version is private."

// protocol returns the endpoints that an external implementation of the nodes must serve.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Creates an object, or a higher version of it. After the reply, no older version is served as fresh.",
			cdn.Publish{Name: "n7", ID: "c1:4", Size: 9000, Vary: []string{"lang"}, Tags: []string{"film"}}, cdn.Published{Version: 3}),
		standard.Endpoint("Returns an object, or a range of its bytes.",
			cdn.Get{Name: "n7", Lang: "de", User: "u1", Range: []int{0, 7}}, cdn.Object{Version: 3, Etag: "9f2c", Body: "n7 v3 de", Fresh: true, From: "edge", Position: 81}),
		standard.Endpoint("Drops the cached copies of one object, of the objects with a tag, or of all objects.",
			cdn.Purge{ID: "c1:5", Tag: "film"}, cdn.Purged{Position: 88}),
		standard.Operation("Makes a regional cache reject fetches, so that edge caches use the next one (`--nemesis ops:drain`).",
			cdn.Drain{}),
		standard.Operation("Changes the size of an edge's disk cache (`--nemesis ops:resize`).",
			cdn.Resize{Size: 1 << 20}),
	}, standard.GroupOperations()...)
}
