package grade

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// The names that learning platforms give to downloaded submissions.
var (
	moodle     = regexp.MustCompile(`^(.+?)_(\d+)_assignsubmission_[a-z]+_?(.*)$`) // name, id, file
	canvas     = regexp.MustCompile(`^([^_]+)_(LATE_)?(\d+)_(\d+)_(.+)$`)          // name, late, id, id of the file, file
	blackboard = regexp.MustCompile(`_attempt_\d{4}-\d\d-\d\d-`)                   // it can look like a name of Canvas
)

// An origin holds the details of a submission that are encoded in its file or folder name.
type origin struct {
	student string
	id      string // the platform's id of the student; "" if no platform named the file
	upload  string // Canvas's id of the file, which no other file has
	file    string // the name that the student gave the file
	late    bool
}

// originOf parses a name. It returns an origin with only the file for a name that is not from Moodle or Canvas.
func originOf(name string) origin {
	if m := moodle.FindStringSubmatch(name); m != nil {
		return origin{student: m[1], id: m[2], file: m[3]}
	}
	if m := canvas.FindStringSubmatch(name); m != nil && !blackboard.MatchString(name) {
		return origin{student: m[1] + "_" + m[3], id: m[3], upload: m[4], file: m[5], late: m[2] != ""}
	}
	return origin{file: name}
}

// fromPlatform reports whether a learning platform gave a file or folder its name.
func fromPlatform(name string) bool { return name == rosterFile || originOf(name).id != "" }

// Submissions returns the submissions in a folder, in the order of their file names. Each entry is one submission,
// except that entries with the same student name and id from Moodle or Canvas belong together. No two submissions get
// the same Student.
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
	uploads := map[origin]int{}
	for _, e := range entries {
		o := originOf(e.Name())
		o.file = ""
		uploads[o]++
	}
	var marks []string        // for each submission, what tells it from another of the same name
	index := map[origin]int{} // of a student's submission in all
	for _, e := range entries {
		name := e.Name()
		if name == rosterFile {
			continue
		}
		o := originOf(name)
		o.file = ""
		mark := o.id
		if o.id == "" || o.upload != "" && uploads[o] > 1 { // hw_1_2_ada.zip and hw_1_2_bob.zip are not from Canvas
			o, mark = origin{student: name, file: name}, name
			if !e.IsDir() {
				o.student = strings.TrimSuffix(name, extension(name))
			}
			o.id = roster[name].id
			if byAddress {
				o.student = cmp.Or(roster[name].student, o.student)
			}
		}
		key := origin{student: normalizeName(o.student), id: o.id, file: o.file}
		i, known := index[key]
		if !known {
			i, index[key] = len(all), len(all)
			all, marks = append(all, Submission{Student: strings.TrimSpace(o.student), ID: o.id}), append(marks, mark)
		}
		all[i].Paths = append(all[i].Paths, filepath.Join(folder, name))
		all[i].Late = all[i].Late || o.late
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
