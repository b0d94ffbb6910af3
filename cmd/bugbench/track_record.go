package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// searchTime replaces the time of a regression file, which is only as long as the file's plan.
const searchTime = "20s"

var (
	entryRow = regexp.MustCompile(`^\|.*\((?:\.\./)*(labs/examples/([^/]+)/regress/([^/)]+)\.yaml)\)`)
	nodeName = regexp.MustCompile(`\b([a-z]+)[1-9]\b`)
)

// linkedEntry returns the name and the path of the regression file that a row of a table links to. It returns empty
// strings for any other line.
func linkedEntry(line string) (name, path string) {
	link := entryRow.FindStringSubmatch(line)
	if link == nil {
		return "", ""
	}
	return link[2] + "/" + link[3], link[1]
}

// trackRecordBugs reads the simulated regression files that the tables of the track record link to.
func trackRecordBugs(root string) (bugs []bug, err error) {
	page, err := os.ReadFile(filepath.Join(root, trackRecordPage))
	if err != nil {
		return nil, err
	}
	var section string
	for line := range strings.Lines(string(page)) {
		if heading, ok := strings.CutPrefix(line, "## "); ok {
			section = strings.ToLower(strings.TrimSpace(heading))
		}
		name, path := linkedEntry(line)
		if name == "" {
			continue
		}
		b, simulated, err := readEntry(filepath.Join(root, path))
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		b.name = name
		b.group = section
		if simulated {
			bugs = append(bugs, b)
		}
	}
	return bugs, nil
}

// readEntry returns the bug of a regression file, with the file's settings and load, but without its seeds and faults.
func readEntry(path string) (b bug, simulated bool, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return b, false, err
	}
	var file struct {
		Promise string
		Compose []string
		Run     map[string]string
	}
	if err := yaml.Unmarshal(text, &file); err != nil || file.Run["on"] != "sim" {
		return b, false, err
	}
	comment := func(name string) string {
		_, rest, _ := strings.Cut("\n"+string(text), "\n# "+name+": ")
		value, _, _ := strings.Cut(rest, "\n")
		return strings.TrimSpace(value)
	}
	if comment("needs") != "" { // an image, which the benchmark does not build
		return b, false, nil
	}
	// A symptom may name the node that the plan targets, but a search can show the bug on any node.
	b.symptom, err = regexp.Compile(nodeName.ReplaceAllString(comment("symptom"), `${1}\d`))
	if err != nil || b.symptom.MatchString("") {
		return b, false, fmt.Errorf("the symptom %q is missing or invalid", comment("symptom"))
	}
	flags := file.Run
	for _, name := range []string{"seed", "seeds", "nemesis", "vary"} {
		delete(flags, name)
	}
	flags["time"] = searchTime
	if id, _, _ := strings.Cut(file.Promise, " "); id != "" {
		flags["check"] = id
		b.guarantee = id
	}
	settings := map[string]string{}
	addSettings(settings, flags["set"])
	delete(settings, "recover_within") // a bound that suits one plan would raise false alarms under other faults
	b.dir = filepath.Dir(path)
	b.args = arguments(file.Compose, flags, settings)
	b.fix = cmp.Or(comment("control for fresh seeds"), comment("control"))
	if b.fix != "" {
		addSettings(settings, b.fix)
		b.control = arguments(file.Compose, flags, settings)
	}
	return b, true, nil
}

// addSettings stores each NAME=VALUE of a list under its name.
func addSettings(settings map[string]string, list string) {
	for setting := range strings.SplitSeq(list, ",") {
		if name, _, ok := strings.Cut(setting, "="); ok {
			settings[name] = setting
		}
	}
}

func arguments(files []string, flags, settings map[string]string) []string {
	flags["set"] = strings.Join(slices.Sorted(maps.Values(settings)), ",")
	args := slices.Clone(files)
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		if flags[name] != "" {
			args = append(args, "--"+name+"="+flags[name])
		}
	}
	return args
}
