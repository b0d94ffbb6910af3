package grade

import (
	"regexp"
	"strings"
)

// versionPin matches the values of Assignment.LabVersion.
var versionPin = regexp.MustCompile(`^v?(\d+(\.\d+){0,2}|\d+\.\d+\.\d+\+[0-9a-f]{7,40}(\+changes)?)$`)

// Allows reports whether the assignment may be graded by a version of lab, such as 1.1.0 or 1.1.0+4f1c2ab90d3e.
func (a *Assignment) Allows(version string) bool {
	if a.LabVersion == "" {
		return true
	}
	wantRelease, wantCommit, _ := strings.Cut(strings.TrimPrefix(a.LabVersion, "v"), "+")
	release, commit, _ := strings.Cut(version, "+")
	if !strings.HasPrefix(release+".", wantRelease+".") {
		return false
	}
	if wantCommit == "" {
		return true
	}
	wantCommit, wantChanges, _ := strings.Cut(wantCommit, "+")
	commit, changes, _ := strings.Cut(commit, "+")
	n := min(len(commit), len(wantCommit)) // either may be abbreviated
	return n > 0 && commit[:n] == wantCommit[:n] && changes == wantChanges
}
