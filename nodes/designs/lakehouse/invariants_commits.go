package lakehouse

import (
	"fmt"
	"slices"

	"faultlab/nodes/replicated"
)

// checkCell panics if a null value was parsed as non-null, or the reverse.
func checkCell(v Value, x cell) {
	if (x.kind == null) != (v == Null || v == "") {
		panic(fmt.Sprintf("lakehouse: the value %.40s was parsed as %.40s", v, x.value()))
	}
}

// promised tracks the progress of a commit for the invariant checks. It is separate from the state that the engine uses
// for its decisions.
type promised struct {
	over   bool
	silent bool            // a proposal got no definite reply
	unsure map[string]bool // proposed versions that may have been committed
}

// checkHeard records the catalog's reply to a proposal, so that checkEnd can verify the commit's outcome. If the reply
// reports a conflict, the proposal can no longer take effect.
func (c *commit) checkHeard(changes []Change, answer any) {
	switch answer.(type) {
	case Tip:
		delete(c.checks.unsure, changes[0].Next)
	case Committed, replicated.Refused, replicated.NotYet:
	default:
		c.checks.silent = true
	}
}

// checkEnd panics in three cases:
//   - The commit ends twice.
//   - The commit is reported as not applied, although it may still take effect.
//   - The client gets no reply, although the commit definitely failed.
func (c *commit) checkEnd(answer any) {
	_, nothing := answer.(replicated.NotNow)
	switch {
	case c.checks.over:
		panic("lakehouse: commit " + c.id + " ends twice")
	case nothing && len(c.checks.unsure) > 0:
		panic("lakehouse: commit " + c.id + " was reported as not applied, but may still be applied")
	case answer == nil && len(c.checks.unsure) == 0 && !c.checks.silent:
		panic("lakehouse: commit " + c.id + " definitely failed, but its client got no reply")
	}
	c.checks.over = true
}

// checkChange panics if a table's next version is inconsistent with the previous version and the Change between them.
func (e *engine) checkChange(before, after *Snapshot, x Change) {
	all := names(after.Files)
	slices.Sort(all)
	switch {
	case e.bug != "":
	case len(slices.Compact(all)) != len(after.Files):
		panic("lakehouse: " + x.Table + " lists the same file twice")
	case len(before.Files)+len(x.Added)-len(x.Gone) != len(after.Files):
		panic(fmt.Sprintf("lakehouse: table %s had %d files, and a commit added %d and removed %d, "+
			"but the table now has %d", x.Table, len(before.Files), len(x.Added), len(x.Gone), len(after.Files)))
	case x.Parent == "" && len(before.Files) > 0:
		panic("lakehouse: the next version of " + x.Table + " has no parent version")
	case len(x.Gone) == 0 && len(x.Added) == 0 && len(after.Deletes) != len(before.Deletes)+1:
		panic("lakehouse: a commit to " + x.Table + " changes nothing")
	}
}

// checkProposed panics if a commit is proposed before its files are stored. It records the attempt for checkEnd.
func (c *commit) checkProposed(changes []Change) {
	if len(c.files) > 0 {
		panic("lakehouse: commit " + c.id + " was proposed before all its files were stored")
	}
	if c.checks.unsure == nil {
		c.checks.unsure = map[string]bool{}
	}
	c.checks.unsure[changes[0].Next] = true
}

// checkCompacted panics if the files of a compaction do not hold all its rows.
func checkCompacted(files []File, rows int) {
	for _, f := range files {
		rows -= f.Rows
	}
	if rows != 0 {
		panic(fmt.Sprintf("lakehouse: a compaction leaves out %d rows", rows))
	}
}
