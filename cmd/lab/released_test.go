package main

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/tools/campaign"
	"faultlab/nemesis"
)

// testdata/released has one archive per released commit. That commit's program wrote the files in it.
func TestSamplesOfReleasedFormatsOpen(t *testing.T) {
	archives, _ := filepath.Glob("testdata/released/*.tar.gz")
	opened := map[string]bool{}
	for _, archive := range archives {
		for _, format := range openArchive(t, archive) {
			opened[format] = true
		}
	}
	formats := []string{"run", "set", "campaign", "coverage", "regression", "plan", "assignment", "data folder"}
	for _, format := range formats {
		if !opened[format] {
			t.Errorf("testdata/released has no sample of the %s format", format)
		}
	}
}

func TestSharedReleasedFilesOpen(t *testing.T) {
	if testing.Short() {
		t.Skip("it judges a run of every design")
	}
	archives, _ := filepath.Glob(root + "/../shared/released/*.tar.xz")
	nested, _ := filepath.Glob(root + "/../shared/released/*/*.tar.*")
	if archives = append(archives, nested...); len(archives) == 0 {
		t.Skip("../shared/released is not beside this repository")
	}
	if _, err := exec.LookPath("xz"); err != nil {
		t.Skip("../shared/released was NOT opened: ", err)
	}
	for _, archive := range archives {
		if len(openArchive(t, archive)) == 0 {
			t.Errorf("%s holds no file", archive)
		}
	}
}

// unpackArchive returns a temporary folder with the files of an archive.
func unpackArchive(t *testing.T, archive string) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("tar", "xf", archive, "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v: %s", archive, err, out)
	}
	return dir
}

// openArchive opens every file of an archive as a user would, and returns the formats that it found.
// A file of an unknown format fails the test.
func openArchive(t *testing.T, archive string) (formats []string) {
	t.Helper()
	dir := unpackArchive(t, archive)
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.Name() == "latest" {
			return err
		}
		if d.IsDir() && !exists(filepath.Join(path, "run.json")) && !isCluster(path) || isProjectSource(d) {
			return nil
		}
		format, open := formatOf(path, d)
		formats = append(formats, format)
		t.Run(filepath.Base(archive)+strings.TrimPrefix(path, dir), func(t *testing.T) { open(t, path) })
		if d.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return formats
}

// isProjectSource reports whether a file belongs to a user's project or to a handout, and has no format of lab.
func isProjectSource(d fs.DirEntry) bool {
	sources := []string{".go", ".mod", ".py", ".md", ".sh"}
	names := []string{"protocol.schema.json", "run_autograder", "pack", "grade.yml"}
	return slices.Contains(sources, filepath.Ext(d.Name())) || slices.Contains(names, d.Name())
}

// isCluster reports whether a folder holds the data folders of one cluster's real nodes.
func isCluster(path string) bool { return filepath.Base(filepath.Dir(path)) == "node-disks" }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// formatOf returns the format of a folder or file, and the test that opens it.
func formatOf(path string, d fs.DirEntry) (string, func(*testing.T, string)) {
	switch name := d.Name(); {
	case isCluster(path):
		return "data folder", openDataFolders
	case d.IsDir():
		return "run", openRun
	case name == "summary.json":
		return "set", openSet
	case name == campaign.File:
		return "campaign", openCampaign
	case name == "covered.json":
		return "coverage", openCoverage
	case name == "assignment.yaml":
		return "assignment", openAssignment
	case name == "compose.yaml":
		return "compose file", openCompose
	case filepath.Base(filepath.Dir(path)) == "regress":
		return "regression", openRegression
	case filepath.Ext(name) == ".yaml":
		return "plan", openPlan
	}
	return "", func(t *testing.T, _ string) { t.Error("no test opens this kind of file") }
}

// runLab runs the program in an empty folder and returns its standard output.
// It fails the test unless the exit status is one of want.
func runLab(t *testing.T, want []int, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	c := exec.Command(program(t), args...)
	c.Dir, c.Stderr = t.TempDir(), &stderr
	out, err := c.Output()
	if !slices.Contains(want, c.ProcessState.ExitCode()) {
		t.Fatalf("lab %s: %v, want a status of %v\n%s%s", strings.Join(args, " "), err, want, tail(string(out)), &stderr)
	}
	return out
}

// anyVerdict lists the exit statuses of a command that read its input and judged it.
var anyVerdict = []int{0, cmd.Failed, cmd.Unknown}

func decode[T any](t testing.TB, text []byte) (v T) {
	t.Helper()
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func decodeFile[T any](t *testing.T, path string) T {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return decode[T](t, text)
}

// staleFailback is a released run of the queue that passed wrongly. A region that had missed a failover answered the
// request for the failback with done, while the other region still served the keyspace.
const staleFailback = "20270102T073250Z-5"

// openRun judges a saved run again, node disks included, and compares the verdicts with the saved ones.
func openRun(t *testing.T, dir string) {
	saved := decodeFile[labs.Results](t, filepath.Join(dir, labs.ResultsFile))
	now := decode[labs.Results](t, runLab(t, anyVerdict, "check", dir, "--format", "json"))
	if now.Operations != saved.Operations {
		t.Errorf("read the operations %+v; saved were %+v", now.Operations, saved.Operations)
	}
	was := map[string]history.Verdict{}
	for _, g := range saved.Guarantees {
		was[g.ID] = g.Verdict
	}
	want := saved.Verdict
	stillUnknown := func(g labs.GuaranteeResult) bool {
		isGap := func(n labs.GuaranteeResult) bool { return n.ID == g.ID && n.Verdict == history.NotJudged && n.Chance }
		return g.Verdict == history.Undetermined && !slices.ContainsFunc(now.Guarantees, isGap)
	}
	if want == history.Undetermined && saved.Reason == "" && !slices.ContainsFunc(saved.Guarantees, stillUnknown) {
		want = history.Pass // a corrected verdict: the run only lacked samples by chance
	}
	for _, g := range now.Guarantees {
		before := was[g.ID]
		switch {
		case filepath.Base(dir) == staleFailback && g.ID == "Q26":
			want = history.Fail
		case before == history.Fail && g.Verdict != history.Fail,
			g.Verdict > history.Pass && g.Verdict > saved.Verdict:
			t.Errorf("%s was %s and is %s: %s", g.ID, before, g.Verdict, g.Reason)
		}
	}
	if now.Verdict != want {
		t.Errorf("the verdict was %s and is %s, want %s: %s", saved.Verdict, now.Verdict, want, now.Reason)
	}
}

// openSet checks that every field of a set is still read, and that the set can be added up.
func openSet(t *testing.T, path string) {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var saved labs.Set
	decoder := json.NewDecoder(file)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&saved); err != nil || len(saved.Runs) == 0 {
		t.Fatalf("read %d runs, error %v", len(saved.Runs), err)
	}
	if saved.Sum == nil {
		return // 86229c4 had no lab summary and did not save the totals that it needs
	}
	now := decode[campaign.Campaign](t, runLab(t, anyVerdict, "summary", filepath.Dir(path), "--format", "json"))
	if now.Lab != saved.Lab || now.Runs != len(saved.Runs) {
		t.Errorf("added up %d runs of %s; saved were %d of %s", now.Runs, now.Lab, len(saved.Runs), saved.Lab)
	}
}

func openCampaign(t *testing.T, path string) {
	c, err := campaign.Read(filepath.Dir(path))
	if err != nil || c.Runs == 0 || c.State != campaign.Finished {
		t.Errorf("read %+v, error %v", c, err)
	}
}

// openCoverage checks that --seed next continues after the seeds that a store has covered.
func openCoverage(t *testing.T, path string) {
	saved := decodeFile[struct{ Next uint64 }](t, path)
	lab, store := filepath.Base(filepath.Dir(path)), filepath.Dir(filepath.Dir(path))
	out := runLab(t, anyVerdict, "run", lab, "--store", store, "--seed", "next", "--seeds", "2",
		"--nemesis", "none", "--time", "1s", "--calm", "1s", "--format", "json")
	if set := decode[labs.Set](t, out); set.Seed != saved.Next {
		t.Errorf("the next set starts at seed %d, want %d", set.Seed, saved.Next)
	}
}

func openAssignment(t *testing.T, path string) {
	if _, err := grade.Read(path); err != nil {
		t.Error(err)
	}
}

func openCompose(t *testing.T, path string) {
	runLab(t, []int{cmd.Held}, "run", path, "--on", "sim", "--nemesis", "none", "--time", "5s")
}

// openRegression runs a regression file. The samples switch a known bug on, so they must still fail.
func openRegression(t *testing.T, path string) {
	runLab(t, []int{cmd.Failed}, "regress", path)
}

func openPlan(t *testing.T, path string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := nemesis.ReadPlan(bytes.NewReader(text))
	if want := bytes.Count(text, []byte("kind:")); err != nil || len(plan) != want {
		t.Errorf("read %d of %d faults, error %v", len(plan), want, err)
	}
}
