package grade

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCodeIsFoundOrSentToReview(t *testing.T) {
	type files = map[string]string
	const never, atZero, atLoss, always = -1, 0, 1, 2 // the most points, of 2, that need a review
	a := &Assignment{Name: "a", Build: []Build{{When: "main.go"}, {When: "main.py"}, {When: "a.c", Files: List{"a.c"}}}}
	code := zipOf(t, "hw/main.go", "x", "hw/__MACOSX/main.go", "metadata")
	for name, c := range map[string]struct {
		submitted files
		found     string // the files with the text x in the chosen folder
		review    int
	}{
		"beside a report":   {files{"report.pdf": "", "a/b/main.go": "x", "a/notes.md": ""}, "main.go", never},
		"two archives":      {files{"a/code.zip": code, "figures.zip": zipOf(t, "a.png", "")}, "main.go", never},
		"also as a zip":     {files{"code.zip": code, "hw/main.go": "x"}, "main.go", never},
		"generated folders": {files{"hw/main.py": "x", "env/site-packages/pip/main.py": "", ".a/main.py": ""}, "main.py", never},
		"downloaded twice":  {files{"main (1).py": "x", "node - Copy (2).py": "x"}, "main.py node.py", never},
		"saved as text":     {files{"Main.go.txt": "x"}, "main.go", never},
		"equal copies":      {files{"main.go": "x\n", "main (1).go": "x\r\n"}, "main.go", never},
		"a whole course":    {files{"1/main.go": "", "1/assignment.yaml": "name: b", "2/main.go": "x"}, "main.go", atZero},
		"only a report":     {files{"report.pdf": ""}, "", never},
		"saved plans":       {files{"main.go": "x", "plan.yaml": "y", "plan (1).yaml": "z"}, "main.go", never},
		"numbered data":     {files{"main.py": "x", "stage 1.yaml": "x"}, "main.py stage 1.yaml", never},
		"an ignored copy":   {files{"a.c": "x", "b.c": "y", "b (1).c": "z"}, "a.c", never},
		"numbered parts":    {files{"main.go": "x", "part 1.go": "y", "part 2.go": "z"}, "main.go", atZero},
		"two libraries":     {files{"main.py": "x", "log.py": "y", "log 2.py": "z"}, "main.py", atLoss},
		"two versions":      {files{"main.py": "x", "main (1).py": "y"}, "main.py", atLoss},
		"a stray copy":      {files{"main.py": "x", "main (1).go": "x"}, "main (1).go main.py", atLoss},
		"two copies":        {files{"main (1).go": "y", "main (2).go": "z"}, "", atZero},
		"two languages":     {files{"main.go": "x", "main.py": "y"}, "main.go", atZero},
		"below the starter": {files{"main.go": "x", "mine/main.go": "y"}, "main.go", atZero},
		"another name":      {files{"server.go": "y"}, "", atZero},
		"another archiver":  {files{"code.7z": ""}, "", atZero},
		"a damaged archive": {files{"code.zip": "PK", "report.pdf": ""}, "", atZero},
		"two folders":       {files{"old/main.go": "x", "new/main.go": "x", "new/more.go": ""}, "", always},
	} {
		t.Run(name, func(t *testing.T) {
			to := t.TempDir()
			root, why, err := a.Unpack(Submission{Paths: []string{folderOf(t, c.submitted)}}, to)
			if c.review == always && errors.Is(err, ErrReview) {
				return
			}
			if why != "" || err != nil {
				t.Fatal(why, err)
			}
			found := ownFiles(root, func(name string) bool {
				text, _ := os.ReadFile(filepath.Join(root, name))
				return strings.HasPrefix(string(text), "x")
			})
			if strings.Join(found, " ") != c.found {
				t.Errorf("found %q, want %s", found, c.found)
			}
			for points := range 3 {
				err := a.Reviewer(to, root)(&Grade{Points: float64(points), Most: 2})
				if errors.Is(err, ErrReview) != (points <= c.review) {
					t.Errorf("with %d points: %v", points, err)
				}
			}
		})
	}
}

func TestPlanOfAHuntIsFoundBesideAReport(t *testing.T) {
	submitted := folderOf(t, map[string]string{"report.pdf": "", "hunt/plan (1).yaml": ""})
	root, _, err := (&Assignment{Hunt: &Hunt{}}).Unpack(Submission{Paths: []string{submitted}}, t.TempDir())
	if err != nil || !contains(root, "plan.yaml") {
		t.Error(root, err)
	}
}

func TestHuntWithoutAPlanNeedsAReviewOnlyForOwnFiles(t *testing.T) {
	for name, want := range map[string]error{handoutFile: nil, "mine.yaml": ErrReview} {
		root := folderOf(t, map[string]string{"README.md": "", name: ""})
		if err := (&Assignment{Hunt: &Hunt{}}).Reviewer(root, root)(&Grade{Most: 1}); !errors.Is(err, want) {
			t.Errorf("with %s: %v", name, err)
		}
	}
}

func TestSearchUnpacksALimitedNumberOfArchives(t *testing.T) {
	nested := zipOf(t, "main.go", "x")
	for range maxArchives {
		nested = zipOf(t, "a.zip", nested, "report.pdf", "")
	}
	a := &Assignment{Build: []Build{{When: "main.go"}}}
	root, _, err := a.Unpack(Submission{Paths: []string{folderOf(t, map[string]string{"a.zip": nested})}}, t.TempDir())
	if err != nil || a.hasEntry(root) {
		t.Error(root, err)
	}
}
