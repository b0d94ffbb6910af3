package report

import (
	"encoding/base64"
	"html/template"
	"os"
	"path/filepath"

	"faultlab/labs"
)

// The files that lab explain adds to a run folder.
const (
	ExplanationFile = "explain.html"
	SliceFile       = "explain.svg" // the static picture of the causal slice
)

// An Explanation is the part of a run's explanation that its report shows.
type Explanation struct {
	Picture []byte // the content of SliceFile; nil if the run has no story
}

// ExplanationIn returns the explanation in a run folder, or nil if the folder has none.
func ExplanationIn(dir string) *Explanation {
	if _, err := os.Stat(filepath.Join(dir, ExplanationFile)); err != nil {
		return nil
	}
	picture, _ := labs.ReadFile(filepath.Join(dir, SliceFile)) // the link is useful without it
	return &Explanation{Picture: picture}
}

// Page returns the address of the explanation, relative to the report.
func (*Explanation) Page() string { return ExplanationFile }

// Source returns the explanation's picture as an image URL. The picture is embedded as an image because a run folder is
// untrusted, and browsers run no scripts in images.
func (e *Explanation) Source() template.URL {
	return template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString(e.Picture))
}
