package grading

import (
	"bytes"
	"fmt"
	"go/token"
	"io"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"faultlab/labs/course"
	"faultlab/labs/grade"
)

const (
	shingleTokens  = 16      // the length of the token sequences that are compared
	minShingles    = 200     // a shorter match may be the only natural way to write the code
	copiedPercent  = 60      // a copy has at least this share of a solution's file
	maxFileBytes   = 1 << 18 // read from one file of a submission
	maxSourceBytes = 1 << 22 // read from a whole submission
)

// In these patterns, group 1 is a word and group 2 is an operator. Comments, strings and separators are in no group.
const tokenPattern = `|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|([\pL\w]+)|([^\s,;\\])`

var tokenPatterns = map[string]string{
	".go": "//.*|(?s:/\\*.*?\\*/)|`[^`]*`" + tokenPattern,
	".py": `#.*|(?s:""".*?"""|'''.*?''')` + tokenPattern,
}

// shingles is a set of token sequences. It does not depend on names, literals, comments or layout.
type shingles map[string]bool

// add adds the sequences of a Go or Python file.
func (s shingles) add(name string, source []byte) {
	var tokens []string
	for _, m := range regexp.MustCompile(tokenPatterns[path.Ext(name)]).FindAllSubmatch(source, -1) {
		switch text := string(m[0]); {
		case m[2] != nil, token.IsKeyword(text):
			tokens = append(tokens, text)
		case m[1] != nil:
			tokens = append(tokens, "x")
		}
	}
	for i := shingleTokens; i <= len(tokens); i++ {
		s[strings.Join(tokens[i-shingleTokens:i], "")] = true
	}
}

func isSource(name string) bool { return tokenPatterns[path.Ext(name)] != "" }

// shinglesOf returns the sequences of all source files in a folder. It skips the files that it cannot read.
func shinglesOf(folder fs.FS) shingles {
	all, left := shingles{}, maxSourceBytes
	fs.WalkDir(folder, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || left <= 0:
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case d.Type().IsRegular() && isSource(name):
			if file, err := folder.Open(name); err == nil {
				defer file.Close()
				source, _ := io.ReadAll(io.LimitReader(file, maxFileBytes))
				left -= len(source)
				all.add(name, source)
			}
		}
		return nil
	})
	return all
}

// Resemblance returns a sentence that names the file of the course's solutions that a submission has most code from. It
// returns "" if the submission is no copy of such a file. handout is the folder of the assignment's file.
func Resemblance(a *grade.Assignment, handout, submission fs.FS) string {
	submitted := shinglesOf(submission)
	if len(submitted) < minShingles {
		return ""
	}
	given, solutions := shipped(a, handout)
	sentence, most := "", minShingles-1
	for _, name := range slices.Sorted(maps.Keys(solutions)) {
		own := shingles{}
		own.add(name, solutions[name])
		maps.DeleteFunc(own, func(s string, _ bool) bool { return given[s] })
		size := len(own)
		maps.DeleteFunc(own, func(s string, _ bool) bool { return !submitted[s] })
		if len(own) > most && 100*len(own) >= copiedPercent*size {
			most = len(own)
			sentence = fmt.Sprintf("the submission contains %d%% of %s, which lab course new writes", 100*most/size, name)
		}
	}
	return sentence
}

// shipped returns the code that students get for an assignment, and the distinct source files of the related solutions.
func shipped(a *grade.Assignment, handout fs.FS) (given shingles, solutions map[string][]byte) {
	files, err := course.Options{Consensus: course.ConsensusNone}.Files()
	if err != nil {
		panic(err)
	}
	related := "[0-9]*" // the short assignments
	if a.Stage > 0 {
		related = a.Lab
	}
	given, solutions = shingles{}, map[string][]byte{}
	seen := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(files)) { // starters come before solutions
		parts := strings.Split(name, "/")
		if !isSource(name) || slices.Contains(parts, "wrong") || seen[string(files[name])] {
			continue
		}
		if matches, _ := path.Match(related, parts[1]); !matches {
			continue
		}
		seen[string(files[name])] = true
		if parts[0] == "solutions" {
			solutions[name] = files[name]
		} else {
			given.add(name, files[name])
		}
	}
	// The Raft library is a solution where students write consensus, and otherwise a part of the kit.
	for language, file := range map[string]string{"go": "consensus.go", "python": "consensus.py"} {
		library := path.Join("solutions/queue", language, "2-replicated", file)
		starter, _ := fs.ReadFile(handout, file)
		unwritten := bytes.Equal(starter, files[path.Join(language, "queue/2-replicated", file)])
		if a.Stage == 0 || a.Lab == "raft" || unwritten {
			solutions[library] = files[library]
		} else {
			given.add(library, files[library])
		}
	}
	return given, solutions
}
