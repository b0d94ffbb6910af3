package main

import (
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/labs/compose/composetest"
	"faultlab/labs/designs"
	"faultlab/nemesis"
)

// byHand maps the header of each table that lab tables does not generate to the check of its rows.
var byHand = map[string]func(t *testing.T, rows [][]string){
	"file | what it has": func(t *testing.T, rows [][]string) {
		for _, name := range labs.Files() {
			if !slices.ContainsFunc(rows, func(r []string) bool { return r[0] == name }) {
				t.Errorf("no row describes %s", name)
			}
		}
	},
	"cause | what happened | example | verdict | covered": func(t *testing.T, rows [][]string) {
		if len(rows) != len(cause.All()) {
			t.Fatalf("the table has %d causes; lab has %d", len(rows), len(cause.All()))
		}
		for i, c := range cause.All() {
			row, got := c.Row(), rows[i]
			sameVerdict := strings.HasPrefix(got[3], history.Undecided(c).String()) && strings.Contains(got[3], "doubted") == row.Doubted
			if got[0] != row.Name || !sameVerdict || (got[4] == "yes") != (row.Unknown && row.ByChance) {
				t.Errorf("the table has %q; lab has %+v", got, row)
			}
		}
	},
	"preset | faults | needs": func(t *testing.T, rows [][]string) {
		got, want := slices.Sorted(slices.Values(firstColumn(rows))), slices.Sorted(slices.Values(nemesis.Presets()))
		if !slices.Equal(got, want) {
			t.Errorf("the table has the presets %v; lab has %v", got, want)
		}
	},
	"form | a client | not available for": func(t *testing.T, rows [][]string) {
		for _, form := range nemesis.ClientForms {
			if !slices.ContainsFunc(rows, func(r []string) bool { return r[0] == "`"+form+"`" }) {
				t.Errorf("no row describes %s", form)
			}
		}
	},
	"folder | purpose | must not contain": func(t *testing.T, rows [][]string) {
		listed := map[string]bool{}
		for _, row := range rows {
			for _, name := range quotedWord.FindAllStringSubmatch(row[0], -1) {
				listed[name[1]] = true
				if found, err := filepath.Glob(filepath.Join(root, name[1])); err != nil || len(found) == 0 {
					t.Errorf("there is no folder %s", name[1])
				}
			}
		}
		for _, f := range house(t) {
			folder := path.Dir(f.name)
			if !strings.Contains(folder, "testdata") && !strings.HasPrefix(folder, "labs/maelstrom/start/") && !listed[folder] && !listed[path.Dir(folder)+"/*"] {
				t.Errorf("no row describes %s", folder)
				listed[folder] = true
			}
		}
	},
	"call | effect": func(t *testing.T, rows [][]string) {
		calls := fmt.Sprint(rows)
		for _, of := range []reflect.Type{reflect.TypeFor[*composetest.Cluster](), reflect.TypeFor[*composetest.Call]()} {
			for method := range of.Methods() {
				if !strings.Contains(calls, "."+method.Name+"(") {
					t.Errorf("no row describes the method %s of %s", method.Name, of)
				}
			}
		}
	},
	"database | fault and settings | result | upstream reference": func(t *testing.T, rows [][]string) { // found in runs, which its head names
		for _, row := range rows {
			if len(row) < 3 || row[2] == "" {
				t.Errorf("%q says nothing", row)
			}
		}
	},
	"function | what it does": func(t *testing.T, rows [][]string) {
		var listed string
		for _, about := range compose.Workloads() {
			listed += about
		}
		for _, signature := range firstColumn(rows) {
			if !strings.Contains(listed, signature) {
				t.Errorf("no workload has the function %s", signature)
			}
		}
	},
	"lab | system": func(t *testing.T, rows [][]string) {
		if references := glob(t, "labs/designs/*/REFERENCE.md"); len(rows) != len(references) {
			t.Errorf("the table has %d designs, want %d", len(rows), len(references))
		}
		for _, row := range rows {
			name, _, _ := strings.Cut(strings.TrimPrefix(row[0], "["), "]")
			if !slices.ContainsFunc(designs.Labs(), func(l labs.Lab) bool { return l.Name == name }) {
				t.Errorf("there is no design %s", name)
			}
		}
	},
	"to report | use": func(t *testing.T, rows [][]string) {
		for _, row := range rows {
			owner, name, _ := strings.Cut(strings.Trim(row[1], "`"), ".")
			_, exists := reflect.TypeFor[history.Result]().MethodByName(name)
			if owner == "history" {
				exists = strings.Contains(read(t, "checker/history/verdict.go"), "\nfunc "+name+"(")
			}
			if !exists {
				t.Errorf("there is no function or method %s", row[1])
			}
		}
	},
	"kind | labs | request":         adminActionsAreListed,
	"packages | use them to":        userPackagesAreListed,
	"input | default | meaning":     actionInputsAreListed,
	"field | what it sets":          gradeMembers,
	"what | limit":                  countLimitsHold,
	"anomaly | meaning":             logAnomaliesAreListed,
	"model | `--initial` | default": modelsExist,
	"command | when to run it": func(t *testing.T, rows [][]string) {
		for _, line := range regexp.MustCompile(`(?m)^(?:step|start) .*\bmake ([a-z -]+)`).FindAllStringSubmatch(read(t, ".ci/run"), -1) {
			for target := range strings.FieldsSeq(line[1]) {
				row := "make " + strings.TrimSuffix(target, "-brief")
				if strings.HasPrefix(target, "test") && !slices.Contains(firstColumn(rows), row) {
					t.Errorf("no row describes make %s, which CI runs", target)
				}
			}
		}
	},
	"term | meaning": func(t *testing.T, rows [][]string) {
		for i, row := range rows {
			if slices.ContainsFunc(rows[:i], func(r []string) bool { return r[0] == row[0] }) {
				t.Errorf("%s has two meanings", row[0])
			}
		}
	},
}

// explained lists the heads of the tables that state rules in prose. The tests of each package cover the rules.
var explained = []string{
	"feature | Linux, amd64 | Linux, arm64 | macOS | Windows",
	"variable | effect",
	"id | guarantee | needs",
	"model | faults that suspend C2",
	"operator | requests",
	"mistake | the designs | details",
	"task | mistakes that it exposes | stages",
	"property | values | fixed by",
	"client | consent",
	"`requests-` | default, range | meaning",
	"flag of `go test` | in `lab go test`",
	"client | its files",
	"cause | limit",
	"design | refused",
	"change | your step",
	"runtime | default `--budget` of `lab shrink` | search for faults that hit more often",
	"situation | step",
	"obligation | how lab meets it",
	"input | refused",
	"limit",
	"lab | kinds",
	"design | requests",
	"failure | signature | example",
	"subject | the fingerprint covers",
	"situation | result",
	"you have | command | guide",
	"tool | prefer it for | lab adds",
	"field | meaning",
	"format | what is read",
	"need | meaning",
	"nodes | the trace has | replayed",
	"the history has | result",
	"tier | what it describes | when it counts by default",
	"what the program did | `ext4` | `strict`",
	"fails if | `set` | `jepsen-set` | `set-full` | `jepsen-set-full`",

	// TestEveryCommandOnEverySubject generates these.
	"subject | `grade`, `test` | `up` | `at=fsync` | `steps`",
	"subject | `worker` | `replay --stop-at` | `replay --on docker` | `serve`",

	// The pages about courses and Maelstrom.
	"Maelstrom | lab",
	"id | workloads | fails if",

	// The pages about compose files.
	"a function | the outcome",
	"prefix | when the command runs",
	"guarantee | fails if | unknown if",
	"`args` of hello | value",
	"target | hits",
	"option | waits for | works with",
	"field | value",
	"name | meaning",
	"lab expects | it accepts",
	"id | guarantee",
	"id | guarantee | not judged",
	"to | use",
	"text | `became` in JSON | meaning",
	"verdict | meaning | exit status",

	// The pages about Go programs in the simulator.
	"`x-lab-go` | the program",
	"name | what is refused",
	"system | bug | versions | reproduced by | hits/runs | other failures | CPU-seconds per hit",
	"bug | seeds | rare | frequent | priority",
	"flag or package | in `lab build`",
	"area | contents",
	"operation | from `lab build` | ordinary executable",
}

var quotedWord = regexp.MustCompile("`([^`]+)`")

// tableCells returns the cells of a row of a table, without padding.
func tableCells(line string) []string {
	cells := strings.Split(strings.Trim(line, "| "), " | ")
	for i, text := range cells {
		cells[i] = strings.TrimSpace(text)
	}
	return cells
}

// firstColumn returns the words in backquotes in the first cell of each row.
func firstColumn(rows [][]string) (words []string) {
	for _, row := range rows {
		for _, found := range quotedWord.FindAllStringSubmatch(row[0], -1) {
			words = append(words, found[1])
		}
	}
	return words
}

func modelsExist(t *testing.T, rows [][]string) {
	for _, name := range firstColumn(rows) {
		if _, ok := checker.ModelNamed(name); !ok {
			t.Errorf("there is no model %s", name)
		}
	}
}

func TestManualsListOfModelsIsCurrent(t *testing.T) {
	introduction, _, _ := strings.Cut(read(t, "docs/reference/models.md"), "\n## ")
	_, list, _ := strings.Cut(introduction, "\n- ")
	list, _, _ = strings.Cut(list, "\n\n")
	got := firstColumn([][]string{{list}})
	var want []string
	for _, model := range checker.Models {
		want = append(want, model.Name)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("models.md lists the models %v; lab has %v", got, want)
	}
}

func logAnomaliesAreListed(t *testing.T, rows [][]string) {
	log, _ := checker.ModelNamed("log")
	got, want := slices.Sorted(slices.Values(firstColumn(rows))), slices.Sorted(slices.Values(log.Anomalies))
	if !slices.Equal(got, want) {
		t.Errorf("the table has the anomalies %v; the model has %v", got, want)
	}
}

func adminActionsAreListed(t *testing.T, rows [][]string) {
	var got, want []string
	for _, row := range rows {
		names := strings.ReplaceAll(row[1], "all three", "multi-master, queue, settlement")
		for name := range strings.SplitSeq(names, ", ") {
			got = append(got, name+":"+strings.Trim(row[0], "`"))
		}
	}
	for _, design := range designs.Labs() {
		for _, kind := range design.Actions.Kinds {
			want = append(want, design.Name+":"+kind)
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the table has the admin actions %v; the designs have %v", got, want)
	}
}

// countLimitsHold checks that lab run refuses one more than each stated count, and names the limit.
func countLimitsHold(t *testing.T, rows [][]string) {
	for _, flag := range []string{"--nodes", "--clients", "--rate", "--seeds"} {
		i := slices.IndexFunc(rows, func(row []string) bool { return row[0] == "`"+flag+"`" })
		if i < 0 {
			t.Errorf("no row states the limit of %s", flag)
			continue
		}
		var limit int
		fmt.Sscan(strings.NewReplacer(",", "", ";", "").Replace(rows[i][1]), &limit)
		out, _ := exec.Command(program(t), "run", "multi-master", "--print-plan", flag, strconv.Itoa(limit+1)).CombinedOutput()
		if !strings.Contains(strings.ReplaceAll(string(out), ",", ""), strconv.Itoa(limit)) || !strings.HasPrefix(string(out), "lab: ") {
			t.Errorf("%s %d is not refused with the limit %d: %s", flag, limit+1, limit, out)
		}
	}
}

// measured is the page whose tables are figures. Their commands are looked up as those of all pages are.
const measured = "docs/reference/benchmarks.md"

func TestManualsTablesMatchProgram(t *testing.T) {
	check := exec.Command(program(t), append([]string{"tables", "--check"}, allPages(t)...)...)
	check.Dir = root
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v: make docs regenerates them\n%s", err, out)
	}
	unused := slices.Clone(explained)
	for _, page := range pages(t) {
		if page == measured {
			continue
		}
		written := false
		lines := strings.Split(read(t, page), "\n")
		for i := 0; i < len(lines); i++ {
			switch {
			case strings.HasPrefix(lines[i], "<!-- table "):
				written = true
			case lines[i] == "<!-- /table -->":
				written = false
			case strings.HasPrefix(lines[i], "| "):
				var rows [][]string
				for ; i < len(lines) && strings.HasPrefix(lines[i], "|"); i++ {
					rows = append(rows, tableCells(lines[i]))
					if strings.HasSuffix(rows[0][len(rows[0])-1], "README") && len(rows[len(rows)-1]) < len(rows[0]) && len(rows) > 2 {
						t.Errorf("%s:%d: name the README of this lab", page, i+1)
					}
				}
				header := strings.Join(rows[0], " | ")
				unused = slices.DeleteFunc(unused, func(listed string) bool { return listed == header })
				if written || slices.Contains(explained, header) {
					continue
				}
				hold, ok := byHand[header]
				if !ok {
					t.Errorf("%s: the table %q is in neither byHand nor explained", page, header)
					continue
				}
				hold(t, rows[2:])
			}
		}
	}
	for _, header := range unused {
		t.Errorf("no page has the table %q; remove it from explained", header)
	}
}

func TestEveryDependencyHasDocumentedReason(t *testing.T) {
	for _, line := range strings.Split(read(t, "go.mod"), "\n") {
		if strings.HasPrefix(line, "\t") && strings.Contains(line, " v") && !strings.Contains(line, " // ") {
			t.Errorf("go.mod: %s: say after // why it is needed", strings.TrimSpace(line))
		}
	}
}
