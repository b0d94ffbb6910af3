package labs

import "time"

// JournalPause is journalPause.
var JournalPause = journalPause

// UpdatedWhen returns the journal with updates that due selects by cluster time, and for which the run waits.
func (j Journal) UpdatedWhen(due func(now time.Duration) bool) *Journal {
	j.due = due
	return &j
}
