package regression

import "regexp"

// This file keeps the meaning of the regression files whose known bug has changed since they were saved.

var savedUpTo13 = regexp.MustCompile(`\blab (0|1\.[0-3])\.`)

// CurrentBug returns the current name of a known bug that the file switches on.
//
// Up to release 1.3.0, the ledger's unlock-before-read also omitted a check of funds. A shrunk run has too little load
// for the race that remains under that name, so its file gets the bug that omits the check.
func (r *File) CurrentBug(name string) string {
	if savedUpTo13.MatchString(r.Broke) && r.Lab == "settlement" && name == "unlock-before-read" {
		return "funds-unchecked"
	}
	return name
}
