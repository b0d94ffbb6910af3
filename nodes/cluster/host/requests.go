package host

import (
	"strings"

	"faultlab/nodes"
)

// requestsMax is the number of requests that may wait for a reply. The oldest are dropped.
const requestsMax = 1 << 16

// A request is a client's message that waits for its reply.
type request struct {
	back Line
	src  nodes.ID
	id   uint64 // its msg_id
}

// requests holds the waiting requests, by the ID under which the node knows each.
type requests struct {
	waiting map[nodes.ID]request
	order   []nodes.ID // in the order of arrival; some may have been answered
	last    uint64     // the number of the last request
}

// newRequests numbers requests from the current time, so that a late reply from an earlier boot matches none of them.
func newRequests() requests {
	return requests{waiting: map[nodes.ID]request{}, last: uint64(unixNow())}
}

// add returns the ID of a new request. Clients may repeat a name and a number, as they do after a restart, so each request
// gets a number of its own. Only the lab keeps its numbers, because it duplicates requests on purpose.
func (all *requests) add(r request, fromLab bool) nodes.ID {
	id := nodes.Request(r.src, r.id)
	if name := strings.ReplaceAll(string(r.src), ":", "_"); !fromLab || name != string(r.src) {
		all.last++
		id = nodes.Request(nodes.ID(name), all.last)
	}
	for len(all.order) >= requestsMax {
		delete(all.waiting, all.order[0])
		all.order = all.order[1:]
	}
	all.order = append(all.order, id)
	all.waiting[id] = r
	return id
}

// take removes and returns a request, if it still waits.
func (all *requests) take(id nodes.ID) (r request, waits bool) {
	r, waits = all.waiting[id]
	delete(all.waiting, id)
	return r, waits
}
