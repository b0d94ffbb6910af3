package judging

// LogLimit returns how many log entries a replica may keep when it has applied the entry at index. Beside the entries since
// its last snapshot it keeps a tail for slow followers. A snapshot also waits until the log is as large as the previous
// snapshot, so the limit grows with the state, and does not shrink with a short snapshot interval.
func LogLimit(snapshotEntries int, index uint64) int {
	interval := max(snapshotEntries, 1000)
	return max(2*interval, interval/2+int(index/3*2))
}
