package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/cmd/internal/store"
	"faultlab/labs"
)

func TestAMissingOrIncompletePartIsNamed(t *testing.T) {
	t.Chdir(t.TempDir())
	// rewrite saves a changed copy of a part in another store.
	rewrite := func(part int, to string, change func(*labs.Set)) {
		sets, err := findSets([]string{fmt.Sprint("new/", part)})
		if err != nil {
			t.Fatal(err)
		}
		change(sets[0].Set)
		text, _ := labs.JSON(sets[0].Set)
		dir := filepath.Join(to, "register", "set")
		os.MkdirAll(dir, 0o777)
		if err := os.WriteFile(filepath.Join(dir, store.SummaryFile), text, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for part := 1; part <= 3; part++ {
		args := fmt.Sprintf("run register --nemesis none --time 1s --calm 1s --seed 11 --seeds 7 --part %d/3 --store new/%[1]d", part)
		if status, out, err := lab(t, strings.Fields(args)...); status != Held {
			t.Fatalf("%d\n%s%s", status, out, err)
		}
		rewrite(part, fmt.Sprint("old/", part), func(s *labs.Set) { s.Share = nil })
	}
	rewrite(3, "cut", func(s *labs.Set) { s.Sum.Runs, s.Sum.Passed = 1, 1 })
	rewrite(3, "interrupted", func(s *labs.Set) { s.Sum.Interrupted = 1 })
	rewrite(3, "damaged", func(s *labs.Set) { s.Share.Of = 0 })
	os.Symlink("new", "link")

	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"new", Held, "seeds 11 to 17: 7 runs"},
		{"new/1/latest new/2/latest new/3/latest", Held, "seeds 11 to 17: 7 runs"},
		{"new/1 old/2 new/3", Held, "seeds 11 to 17: 7 runs"},
		{"new/2 new/3", Unknown, "5 of 7 runs were done; missing: part 1/3 (seeds 11 to 12)"},
		{"new/1 new/3", Unknown, "missing: part 2/3 (seeds 13 to 14)"},
		{"new/1 new/2", Unknown, "missing: part 3/3 (seeds 15 to 17)"},
		{"new/1", Unknown, "missing: parts 2/3 to 3/3 (seeds 13 to 17)"},
		{"new/1 new/2 cut", Unknown, "incomplete: part 3/3 (seeds 15 to 17) has 1 of 3 runs in cut"},
		{"new/1 new/2 interrupted", Unknown, "6 of 7 runs were done (1 interrupted); incomplete: part 3/3 (seeds 15 to 17) has 2 of 3 runs"},
		{"new/2 new/3 --quiet", Unknown, "part 1/3"},
		{"new/2 new/3 --format junit", Unknown, `part 1/3 (seeds 11 to 12)</error>`},
		{"new/2 new/3 --format github", Unknown, "::5 of 7 runs were done; missing: part 1/3"},
		{"new/2 new/3 --format markdown", Unknown, "part 1/3"},
		{"damaged", Usage, "summary.json is damaged"},
		{"old/1 old/2", Unknown, "a part outside seeds 11 to 14 may be missing; give the whole range"},
		{"old --seed 11 --seeds 7", Held, "seeds 11 to 17: 7 runs"},
		{"old/1 old/3", Unknown, "missing: seeds 13 to 14"},
		{"old/2 --seed 11 --seeds 7", Unknown, "missing: seeds 11 to 12; missing: seeds 15 to 17"},
		{"link", Held, "seeds 11 to 17: 7 runs"},
		{"old --seed 11", Usage, "--seeds"},
	} {
		status, out, err := lab(t, append([]string{"summary"}, strings.Fields(c.args)...)...)
		if status != c.status || !strings.Contains(strings.Join(strings.Fields(out+err), " "), c.want) {
			t.Errorf("%s: status %d\n%s%s", c.args, status, out, err)
		}
	}
}

func TestSummaryComparesOptionsAndPrograms(t *testing.T) {
	t.Chdir(t.TempDir())
	part := func(n int, flags string, change func(*labs.Set)) string {
		dir := t.TempDir()
		args := fmt.Sprintf("run register --time 1s --calm 1s --seeds 3 --part %d/3 --plan a.yaml %s", n, flags)
		lab(t, append(strings.Fields(args), "--store", dir)...)
		sets, err := findSets([]string{dir})
		if err != nil {
			t.Fatal(err)
		}
		change(sets[0].Set)
		text, _ := labs.JSON(sets[0].Set)
		put(t, sets[0].path, string(text))
		return dir
	}
	put(t, "a.yaml", "format: 1\nfaults: []\n")
	put(t, "copy.yaml", "format: 1\nfaults: []\n")
	put(t, "b.yaml", "format: 1\nfaults: [{kind: pause, form: one, at: 0s, for: 500ms, nodes: [n1]}]\n")
	same := func(*labs.Set) {}
	old, second := part(1, "", func(s *labs.Set) { s.Flags = nil }), part(2, "", same)
	for want, third := range map[string]string{
		"3 runs":                    part(3, "--plan copy.yaml --knobs auto --porcupine-all", same),
		"--time differs: 1s and 2s": part(3, "--time 2s", same),
		"--rate differs":            part(3, "--rate 7", same),
		"--plan differs":            part(3, "--plan b.yaml", same),
		"their programs":            part(3, "", func(s *labs.Set) { s.Fingerprint = "other" }),
	} {
		status, out, err := lab(t, "summary", old, second, third)
		if (status == Usage) == (want == "3 runs") || !strings.Contains(strings.Join(strings.Fields(out+err), " "), want) {
			t.Errorf("want %q: status %d\n%s%s", want, status, out, err)
		}
	}
}
