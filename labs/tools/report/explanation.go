package report

import (
	"cmp"
	"encoding/base64"
	"html/template"
	"os"
	"path/filepath"

	"faultlab/labs"
	"faultlab/labs/internal/refined"
)

// The files that lab explain adds to a run folder.
const (
	ExplanationFile = "explain.html"
	SliceFile       = "explain.svg" // the static picture of the causal slice
)

// An Explanation is the part of a run's explanation that its report shows.
type Explanation struct {
	Picture []byte // the content of SliceFile; nil if the run has no story

	refined string // the address of the shrunk run's page, or ""
}

// ExplanationIn returns the explanation in a run folder, or nil if the folder has none.
func ExplanationIn(dir string) *Explanation {
	if _, err := os.Stat(filepath.Join(dir, ExplanationFile)); err != nil {
		return nil
	}
	picture, _ := labs.ReadFile(filepath.Join(dir, SliceFile)) // the link is useful without it
	return &Explanation{Picture: picture, refined: refinedPage(dir)}
}

// refinedPage returns the address of the page that refines the page in dir, or "" if no such page exists.
func refinedPage(dir string) string {
	path := filepath.Join(dir, ExplanationFile)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	address, target := refined.Link(file)
	if _, err := os.Stat(dir + string(filepath.Separator) + filepath.FromSlash(target)); err != nil { // dir may be a link
		return ""
	}
	return address
}

// Page returns the address of the explanation, relative to the report. It prefers the page of the shrunk run.
func (e *Explanation) Page() string {
	if e == nil {
		return ExplanationFile
	}
	return cmp.Or(e.refined, ExplanationFile)
}

// Source returns the explanation's picture as an image URL. The picture is embedded as an image because a run folder is
// untrusted, and browsers run no scripts in images.
func (e *Explanation) Source() template.URL {
	return template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString(e.Picture))
}
