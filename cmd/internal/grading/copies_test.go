package grading

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"faultlab/labs/course"
	"faultlab/labs/grade"
)

func TestResemblanceFlagsOnlyCopies(t *testing.T) {
	files, err := course.Options{Consensus: course.ConsensusNone}.Files()
	if err != nil {
		t.Fatal(err)
	}
	folder := func(pattern string) fstest.MapFS {
		found := fstest.MapFS{}
		for name, text := range files {
			if matches, _ := path.Match(pattern, name); matches {
				found[path.Base(name)] = &fstest.MapFile{Data: text}
			}
		}
		if len(found) == 0 {
			t.Fatalf("no file matches %s", pattern)
		}
		return found
	}
	// disguised renames identifiers, adds comments and line breaks, and moves each function into a file of its own.
	disguised := func(pattern, comment string) fstest.MapFS {
		split := fstest.MapFS{}
		for name, file := range folder(pattern) {
			text := regexp.MustCompile(`\b([A-Z]\w+|[a-z]|self)\b`).ReplaceAllString(string(file.Data), "my$1")
			text = strings.ReplaceAll(text, "\n", " "+comment+" it's mine\n\n")
			for i, part := range regexp.MustCompile(`(?m)^(func|def) `).Split(text, -1) {
				split[fmt.Sprint("src/", i, name)] = &fstest.MapFile{Data: []byte(part)}
			}
		}
		return split
	}
	const stage2 = "solutions/multi-master/go/2-replicated/"
	library := folder(stage2 + "consensus.go")
	for _, tc := range []struct {
		name, lab  string
		stage      int
		handout    fstest.MapFS
		submission fs.FS
		want       string
	}{
		{"copy", "lin-kv", 0, nil, folder("solutions/6-store/*"), "100% of solutions/6-store/main.go"},
		{"disguised Go", "multi-master", 2, nil, disguised(stage2+"*", "//"), "store.go"},
		{"disguised Python", "queue", 1, nil, disguised("solutions/queue/python/1-*/*", "#"), "shards.py"},
		{"library as own Raft", "raft", 2, nil, library, "consensus.go"},
		{"library not handed out", "queue", 2, folder("go/queue/2-*/*"), library, "consensus.go"},
		{"kit and short stage file", "multi-master", 2, library, folder(stage2 + "[cmnp]*"), ""},
		{"starter", "queue", 3, nil, folder("python/queue/3-*/*"), ""},
		{"echo", "echo", 0, nil, folder("solutions/1-echo/*"), ""},
		{"other solutions", "lin-kv", 0, nil, os.DirFS("../../../labs/maelstrom/testdata"), ""},
	} {
		got := Resemblance(&grade.Assignment{Lab: tc.lab, Stage: tc.stage}, tc.handout, tc.submission)
		if !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}
