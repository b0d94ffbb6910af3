package regression

import "testing"

func TestOnlyFilesOfEarlierReleasesGetTheFormerBug(t *testing.T) {
	const race = "unlock-before-read"
	for broke, want := range map[string]string{
		"2027-01-03, lab 1.3.0, commit 67d66eb84f79": "funds-unchecked",
		"2027-01-03, lab 1.0.0":                      "funds-unchecked",
		"2027-01-03, lab 1.4.0":                      race,
		"2027-01-03, lab 1.30.0":                     race,
		"":                                           race,
	} {
		file := File{Lab: "settlement", Broke: broke}
		if got := file.CurrentBug(race); got != want {
			t.Errorf("broke %q: got %s, want %s", broke, got, want)
		}
	}
}
