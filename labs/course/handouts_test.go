package course_test

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/labs/grade"
	"faultlab/labs/maelstrom"
)

func TestGradingSectionLeadsWithItsOnlyCommand(t *testing.T) {
	files, handouts := courseFiles(), 0
	command := regexp.MustCompile(`(?m)^    lab .*`)
	for name := range files {
		if path.Base(name) != "guide.md" {
			continue
		}
		handouts++
		_, section, _ := strings.Cut(string(files[path.Dir(name)+"/README.md"]), "\n## Grading\n")
		section, _, _ = strings.Cut(section, "\n## ")
		lead, _, _ := strings.Cut(section, "|")
		commands := command.FindAllString(section, -1)
		if len(commands) != 1 || !strings.Contains(lead, "    lab grade assignment.yaml --public --trust\n") {
			t.Errorf("%s: want only lab grade, before the tables; got %q", path.Dir(name), commands)
		}
	}
	if handouts == 0 {
		t.Error("the course has no handouts")
	}
}

func TestProjectHandoutStatesDependenciesInWords(t *testing.T) {
	const folder = "go/multi-master/4-transactions/"
	files := courseFiles()
	const want = `
- You earn the points of "coordinator down" and "cut" only if F1 holds in the same runs.
- You earn the points of "coordinator down", "cut" and the search only if F2 holds in at least one run of any task.
- You earn the points of the search only if F1 holds in at least one run of any task.
`
	if handout := string(files[folder+"README.md"]); !strings.Contains(handout, want) {
		t.Errorf("want %s\nin:\n%s", want, handout)
	}
	a, err := grade.Parse(folder+"assignment.yaml", files[folder+"assignment.yaml"])
	if err != nil {
		t.Fatal(err)
	}
	for _, task := range slices.Concat(a.Tasks, a.Search.Tasks()) {
		if !strings.Contains(string(files[folder+"guide.md"]), "    # "+task.Name+"\n    lab run ") {
			t.Errorf("guide.md has no command for %q", task.Name)
		}
	}
}

func TestAssignmentsThatAServiceWouldSolveOfferNone(t *testing.T) {
	for _, name := range []string{"2-unique-ids", "6-store", "7-replicated-store"} {
		if g := wholeAssignment(t, name); len(g.Restricted(g.Lab).System.Services) > 0 {
			t.Errorf("%s offers services", name)
		}
	}
}

func TestGuideIntroducesEveryServiceBeforeAHandoutMentionsOne(t *testing.T) {
	files := courseFiles()
	services := slices.Sorted(maps.Keys(maelstrom.BroadcastLab().System.Services))
	if len(services) == 0 {
		t.Fatal("the lab has no services")
	}
	mention := regexp.MustCompile(`\bservices?\b|` + strings.Join(services, "|"))
	for _, language := range []string{"go", "python"} {
		for _, service := range services {
			if !strings.Contains(string(files[language+"/1-echo/guide.md"]), "\n| `"+service+"` | ") {
				t.Errorf("%s: guide.md does not describe %s", language, service)
			}
		}
		for _, name := range assignments {
			paragraphs := strings.Split(string(files[language+"/"+name+"/README.md"]), "\n\n")
			if i := slices.IndexFunc(paragraphs, mention.MatchString); i >= 0 && !strings.Contains(paragraphs[i], "guide.md") {
				t.Errorf("%s/%s: the first mention of a service does not refer to guide.md:\n%s", language, name, paragraphs[i])
			}
		}
	}
}
