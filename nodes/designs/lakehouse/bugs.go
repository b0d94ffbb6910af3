package lakehouse

import "faultlab/nodes"

// Names of the known bugs. All but the last four are modelled on bugs of real systems.
const (
	unknownFailed   = "unknown-is-failed"
	deleteForgotten = "delete-forgotten"
	deleteByFile    = "delete-by-file"
	parentUnchecked = "parent-unchecked"
	takesUnborn     = "sweep-takes-unborn"
	bySpelling      = "sweep-by-spelling"
	nanUnbounded    = "nan-has-no-bounds"
	tableByTable    = "table-by-table"
	newestKnown     = "newest-known"
	sumsFloats      = "sums-floats"
	neverClosed     = "never-closed"
)

var bugs = []nodes.Bug{
	{
		Name:    unknownFailed,
		About:   "after a timeout a commit's files are deleted, although the commit succeeded (Iceberg #3717, ClickHouse #112081)",
		Refutes: []string{"T1", "T4", "T8"}, Nemesis: "kill:role,power-loss:role", Seeds: 2,
	}, {
		Name:    deleteForgotten,
		About:   "compaction restores a row that was deleted while it ran (Iceberg #10312)",
		Refutes: []string{"T1", "T5"}, Nemesis: "slow,ops:compact", Seeds: 5,
	}, {
		Name:    deleteByFile,
		About:   "a delete names files that a compaction has replaced, so it deletes nothing (Iceberg #9781)",
		Refutes: []string{"T1", "T5"}, Nemesis: "ops:compact", Seeds: 3,
	}, {
		Name:    parentUnchecked,
		About:   "two writers commit on top of the same version, and the later one overwrites the earlier (Delta #1410, #1830)",
		Refutes: []string{"T1"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    takesUnborn,
		About:   "garbage collection deletes the objects of a commit that is in progress (delta-rs #3645)",
		Refutes: []string{"T4"}, Nemesis: "ops:sweep", Seeds: 3,
	}, {
		Name:    bySpelling,
		About:   "garbage collection deletes objects whose names are spelled in two ways (Iceberg #1471)",
		Refutes: []string{"T4"}, Nemesis: "ops:sweep", Seeds: 2,
	}, {
		Name:    nanUnbounded,
		About:   "a file's column bounds omit NaN, so queries wrongly skip the file (ClickHouse #118110)",
		Refutes: []string{"T5"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    tableByTable,
		About:   "an append to two tables makes one snapshot for each table",
		Refutes: []string{"T2"}, Nemesis: "none", Seeds: 2,
	}, {
		Name:    newestKnown,
		About:   "an engine uses the newest snapshot that it knows, without reading the catalog",
		Refutes: []string{"T3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    sumsFloats,
		About:   "models are computed with floating-point sums, which depend on the order of rows",
		Refutes: []string{"T6"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    neverClosed,
		About:   "abandoned commits never expire, so their objects are never deleted",
		Refutes: []string{"T7"}, Nemesis: "kill,loss", Seeds: 5,

		Unobservable: "the leaked objects use storage, but are in no snapshot, so every answer is correct",
	},
}
