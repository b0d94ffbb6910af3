package analytics

import (
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	a "faultlab/nodes/designs/analytics"
)

// A secret lists the user names and the event markers that audits search for. No disk may hold a user name. An event
// marker may appear only on disks in the event's own region.
type secret struct {
	home  map[string]string // the region of each marker
	users map[string]bool
}

func (f *facts) looksFor() secret {
	l := secret{map[string]string{}, map[string]bool{}}
	for i := range f.h.Ops {
		switch b := f.h.Ops[i].In.(type) {
		case a.Events:
			for _, e := range b.Events {
				l.home[e.Mark], _, _ = strings.Cut(e.User, "/")
				l.users[e.User] = true
			}
		case a.Shared:
			for _, user := range b.Users {
				l.users[user] = true
			}
		}
	}
	return l
}

// misplaced checks the search results of a node's disk for user names and for events from other regions. It describes
// the first such violation, or returns the zero Phrase if there is no violation. It also adds the event markers from
// the node's own region to the map found.
func (l secret) misplaced(node string, on a.Found, found map[string]bool) history.Phrase {
	// A string that only looks like a user name does not count.
	if at := slices.IndexFunc(on.Users, func(name string) bool { return l.users[name] }); at >= 0 {
		return history.Phrasef("the disk of node %s holds the user name %s", node, on.Users[at])
	}
	for at := 0; at+a.MarkSize <= len(on.Marks); at += a.MarkSize {
		mark := on.Marks[at : at+a.MarkSize]
		switch l.home[mark] {
		case "":
		case labs.RegionOf(node):
			found[mark] = true
		default:
			return history.Phrasef("the disk of node %s holds an event of region %s (marker %s)", node, l.home[mark], mark)
		}
	}
	return history.Phrase{}
}

// saved returns the audit F1. The audit reads the node disks that were saved after a run, so it does not rely on the
// nodes' own reports.
func saved() labs.Audit {
	return labs.Audit{
		ID: "F1", Name: "saved-disks",
		Statement: "No node's saved disk holds a user name, an event of another region, or another node's private key.",
		Check:     audit,
	}
}

func audit(run *labs.Run, disks []labs.Disk) history.Result {
	l, found, owner := factsOf(run.History).looksFor(), map[string]bool{}, map[string]string{}
	for _, d := range disks {
		var all [][]byte
		for _, log := range d.Logs {
			all = append(append(all, log.Snapshot), log.Records...)
		}
		on, keys := a.Scan(all)
		if why := l.misplaced(string(d.Node), on, found); why.Text != "" {
			return history.Refuted(nil, "%s", why)
		}
		for _, k := range keys {
			if other := owner[string(k)]; other != "" && other != string(d.Node) {
				return history.Refuted(nil, "nodes %s and %s have the same private key on their disks", other, d.Node)
			}
			owner[string(k)] = string(d.Node)
		}
	}
	if len(found) == 0 || len(owner) == 0 {
		return history.Doubted("no event and no private key was found on the saved disks, so there is nothing to check")
	}
	return history.Passed("%s held %s and %s; no event was outside its region, no key was on another node, "+
		"and no user name was stored",
		plural.Count(len(disks), "disk"), plural.Count(len(found), "event"), plural.Count(len(owner), "private key"))
}
