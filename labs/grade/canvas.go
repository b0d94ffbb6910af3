package grade

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Canvas names a file NAME_[LATE_]ID_UPLOAD_FILE, or [LATE_]anon_ID_UPLOAD_FILE if grading is anonymous. An answer that
// is a text or a link ends in text.html or link.html, and has no UPLOAD. NAME may have underscores, and may end in a number.
var (
	canvasID        = regexp.MustCompile(`^((?i:late)_)?(\d+)_(.+)$`)               // late, id, rest
	canvasAnonymous = regexp.MustCompile(`^((?i:late)_)?anon_([[:alnum:]]+)_(.+)$`) // late, id, rest
	canvasRest      = regexp.MustCompile(`^(?:(\d+)_(.+)|((?:text|link)\.html))$`)  // upload and file, or the answer
	datedName       = regexp.MustCompile(`_20\d\d_[01]?\d_[0-3]?\d(\D|$)`)          // its numbers are no ids
)

// canvasReadings returns the origins that a name from Canvas may have. There are two for group_2_43_504_a.go: user 2 may have
// handed in 504_a.go, or user 43 of "group_2" may have handed in a.go.
func canvasReadings(name string) (all []origin) {
	if at := datedName.FindStringIndex(name); at != nil && !strings.ContainsAny(name[:at[0]], "0123456789") {
		return nil
	}
	add := func(student, late, id, rest string) {
		if m := canvasRest.FindStringSubmatch(rest); m != nil {
			all = append(all, origin{student: student + "_" + id, id: id, upload: m[1], file: m[2] + m[3], late: late != ""})
		}
	}
	if m := canvasAnonymous.FindStringSubmatch(name); m != nil {
		if add("anon", m[1], m[2], m[3]); all != nil {
			return all
		}
	}
	parts := strings.SplitAfter(name, "_")
	for i := 1; i < len(parts); i++ {
		m := canvasID.FindStringSubmatch(strings.Join(parts[i:], ""))
		first := len(all) == 0
		if m != nil {
			add(strings.TrimSuffix(strings.Join(parts[:i], ""), "_"), m[1], m[2], m[3])
		}
		if !first || len(all) > 0 && all[0].late { // a second reading starts one part after the first
			break
		}
	}
	return all
}

// chooseReading returns those of the two results of [canvasReadings] that fit the other files of the folder.
func chooseReading(short, long origin, folder string) []origin {
	entries, _ := visible(folder) // without them, the name stays ambiguous
	var certain []origin
	numbered := false // other names differ from this one in their number, as group_1 does from group_2
	for _, e := range entries {
		switch other := readings(e.Name()); len(other) {
		case 1:
			certain = append(certain, other[0])
		case 2:
			name := strings.TrimSuffix(short.student, short.id)
			numbered = numbered || other[0].student == name+other[0].id && other[0].id != short.id
		}
	}
	number := func(text string) float64 { n, _ := strconv.ParseFloat(text, 64); return n }
	sameStudent := func(a, b origin) bool { return a.student == b.student }
	sameTime := func(a, b origin) bool { // Canvas counts its uploads, so those of one assignment have similar ids
		x, y := number(a.upload), number(b.upload)
		return x < 2*y && y < 2*x
	}
	for _, agrees := range []func(a, b origin) bool{sameStudent, sameTime} {
		fitting := slices.DeleteFunc([]origin{short, long}, func(o origin) bool {
			return !slices.ContainsFunc(certain, func(other origin) bool { return agrees(o, other) })
		})
		if len(fitting) == 1 {
			return fitting
		}
	}
	if numbered || long.upload == "" {
		return []origin{long}
	}
	return []origin{short, long}
}
