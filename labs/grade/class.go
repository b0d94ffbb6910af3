package grade

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// The names that learning platforms give to downloaded submissions.
var (
	moodle     = regexp.MustCompile(`^(.+?)_(\d+)_assignsubmission_[a-z]+_?(.*)$`) // name, id, file
	blackboard = regexp.MustCompile(`_attempt_\d{4}-\d\d-\d\d-`)                   // it can look like a name of Canvas
	gradescope = regexp.MustCompile(`^submission_\d+$`)
)

// An origin holds the details of a submission that are encoded in its file or folder name.
type origin struct {
	student string
	id      string // the platform's id of the student; "" if no platform named the file
	upload  string // Canvas's id of the file, which no other file has
	file    string // the name that the student gave the file
	late    bool
}

// readings returns the origins that a name from Moodle or Canvas may have. It returns none for any other name.
func readings(name string) []origin {
	if m := moodle.FindStringSubmatch(name); m != nil {
		return []origin{{student: m[1], id: m[2], file: m[3]}}
	}
	if blackboard.MatchString(name) {
		return nil
	}
	return canvasReadings(name)
}

// originOf parses the name of a file or folder. It returns an origin with only the file for a name that is not from Moodle
// or Canvas, and for one that the other names of its folder leave ambiguous.
func originOf(path string) origin {
	all := readings(filepath.Base(path))
	if len(all) > 1 {
		all = chooseReading(all[0], all[1], filepath.Dir(path))
	}
	if len(all) == 1 {
		return all[0]
	}
	return origin{file: filepath.Base(path)}
}

// fromPlatform reports whether a learning platform gave a file or folder its name.
func fromPlatform(name string) bool { return name == rosterFile || len(readings(name)) > 0 }

// Submissions returns the submissions in a folder, in the order of their file names. Each entry is one submission,
// except that entries with the same student name and id from Moodle or Canvas belong together. No two submissions get
// the same Student. In the export of a platform, an entry whose student is not known is Unmatched.
func Submissions(folder string) (all []Submission, err error) { return submissions(folder, false) }

// submissions implements [Submissions]. If byAddress is true, it names Gradescope submissions by their students' email
// addresses. [Submissions] must not do so, because secret seeds depend on the name, and earlier releases used the name
// of the file or folder.
func submissions(folder string, byAddress bool) (all []Submission, err error) {
	entries, err := visible(folder)
	if err != nil {
		return nil, err
	}
	roster, err := readRoster(folder)
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == rosterFile })
	origins, uploads := map[string]origin{}, map[origin]int{}
	for _, e := range entries {
		o := originOf(filepath.Join(folder, e.Name()))
		o.file = ""
		origins[e.Name()] = o
		uploads[o]++
	}
	named := 0 // the entries that a platform has named
	for name, o := range origins {
		if o.upload != "" && uploads[o] > 1 { // hw_1_2_ada.zip and hw_1_2_bob.zip are not from Canvas
			delete(origins, name)
		} else if fromPlatform(name) || byAddress && gradescope.MatchString(name) {
			named++
		}
	}
	exported := roster != nil || 2*named >= len(entries) // a few names may look like those of Canvas by chance

	var marks []string        // for each submission, what tells it from another of the same name
	index := map[origin]int{} // of a student's submission in all
	for _, e := range entries {
		name := e.Name()
		o := origins[name]
		mark := o.id
		if o.id == "" {
			o, mark = origin{student: name, file: name}, name
			if !e.IsDir() {
				o.student = strings.TrimSuffix(name, extension(name))
			}
			o.id = roster[name].id
			if byAddress {
				o.student = cmp.Or(roster[name].student, o.student)
			}
			delete(roster, name)
		}
		key := origin{student: normalizeName(o.student), id: o.id, file: o.file}
		i, known := index[key]
		if !known {
			i, index[key] = len(all), len(all)
			all, marks = append(all, Submission{Student: strings.TrimSpace(o.student), ID: o.id}), append(marks, mark)
		}
		all[i].Paths = append(all[i].Paths, filepath.Join(folder, name))
		all[i].Late = all[i].Late || o.late
		if exported && o.id == "" {
			all[i].Unmatched = "the export has no student for " + name
		}
	}
	for _, name := range slices.Sorted(maps.Keys(roster)) {
		s := Submission{Student: cmp.Or(roster[name].student, name), ID: roster[name].id}
		s.Unmatched = rosterFile + " lists " + name + ", but the export has no such folder"
		all, marks = append(all, s), append(marks, name)
	}
	distinguish(all, marks)
	return all, nil
}

// distinguish renames submissions whose names differ at most in case, spacing or Unicode normalization, by adding
// marks[i] to the name of submission i. It sets Warning for those, and for a submission that may be the work of several
// students.
func distinguish(all []Submission, marks []string) {
	namesakes := map[string][]string{}
	for _, s := range all {
		namesakes[normalizeName(s.Student)] = append(namesakes[normalizeName(s.Student)], s.Paths...)
	}
	taken := map[string]bool{}
	for i := range all {
		s := &all[i]
		paths := namesakes[normalizeName(s.Student)]
		switch {
		case len(paths) > len(s.Paths):
			s.Warning = "these entries have the same name, and are graded separately: " + strings.Join(paths, ", ")
			if strings.TrimSpace(marks[i]) != s.Student {
				s.Student += " (" + marks[i] + ")"
			}
		case bundles(s.Paths) > 1:
			s.Warning = "these entries have the same name and id, and are graded as one submission: " +
				strings.Join(paths, ", ")
		}
		for n, name := 2, s.Student; taken[appearance(s.Student)]; n++ {
			s.Student = fmt.Sprintf("%s (%d)", name, n)
		}
		taken[appearance(s.Student)] = true
	}
}

// appearance returns a key that is equal for names that look the same when printed.
func appearance(name string) string {
	return strings.Join(strings.Fields(norm.NFC.String(string([]rune(name)))), " ")
}

// bundles counts the paths that can each hold a whole solution: archives, and folders not named by Moodle, which makes
// one folder for each kind of answer.
func bundles(paths []string) (n int) {
	for _, path := range paths {
		info, err := os.Stat(path)
		if archived(path) || err == nil && info.IsDir() && !moodle.MatchString(info.Name()) {
			n++
		}
	}
	return n
}
