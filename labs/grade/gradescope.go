package grade

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// rosterFile is the file of a Gradescope export that maps each submission's folder to its students.
const (
	rosterFile     = "submission_metadata.yml"
	maxRosterBytes = 256 << 20
)

// documentMarker matches the lines that start and end a YAML document. Gradescope writes them between some entries.
var documentMarker = regexp.MustCompile(`(?m)^(---|\.\.\.)([ \t].*)?\r?$`)

// A submitter is a student in rosterFile. The keys are Ruby symbols.
type submitter struct {
	Name  string `yaml:":name"`
	ID    string `yaml:":sid"`
	Email string `yaml:":email"`
}

func (s submitter) address() string { return cmp.Or(s.Email, s.Name) }

// readRoster returns the author of each submission in a Gradescope export, by entry name. It returns nil if the folder
// is not such an export. For a group submission, origin.student lists all email addresses in sorted order, and
// origin.id lists the students' ids.
func readRoster(folder string) (map[string]origin, error) {
	path := filepath.Join(folder, rosterFile)
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case info.Size() > maxRosterBytes:
		return nil, fmt.Errorf("%s is larger than the limit of %d MiB", rosterFile, maxRosterBytes>>20)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var entries map[string]struct {
		Submitters []submitter `yaml:":submitters"`
	}
	if err := yaml.Unmarshal(documentMarker.ReplaceAll(text, nil), &entries); err != nil {
		return nil, fmt.Errorf("not a Gradescope export: %w", yamlError(rosterFile, err))
	}
	roster := map[string]origin{}
	for name, e := range entries {
		slices.SortFunc(e.Submitters, func(a, b submitter) int { return cmp.Compare(a.address(), b.address()) })
		var addresses, ids []string
		for _, s := range e.Submitters {
			addresses, ids = append(addresses, s.address()), append(ids, cmp.Or(s.ID, s.address()))
		}
		roster[name] = origin{student: strings.Join(addresses, ", "), id: strings.Join(ids, ", ")}
	}
	return roster, nil
}
