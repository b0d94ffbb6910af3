package lakehouse

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"lakehouse: a commit was found to be done after silence",
	"lakehouse: a compaction gave up, since its files were gone",
	"lakehouse: a snapshot was read without the catalog",
	"lakehouse: a store had lost objects",
	"lakehouse: a store was silent",
	"lakehouse: a store was told to forget objects",
	"lakehouse: a table had moved on",
	"lakehouse: an object was copied to where it was missing",
}
