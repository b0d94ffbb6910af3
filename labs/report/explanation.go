package report

import (
	"cmp"
	"encoding/base64"
	htmltext "html"
	"html/template"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"regexp"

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

// refinedLink matches the link from a first page to the page in another run folder. It accepts only a relative address,
// because a run folder is untrusted.
var refinedLink = regexp.MustCompile(`<link rel="next" href="(\.\./[^"]*/explain\.html)"/>`)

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
	const headBytes = 2048
	head, _ := io.ReadAll(io.LimitReader(file, headBytes)) // a page that cannot be read has no link
	link := refinedLink.FindSubmatch(head)
	if link == nil {
		return ""
	}
	address := htmltext.UnescapeString(string(link[1]))
	target, err := url.PathUnescape(address)
	if err == nil {
		_, err = os.Stat(dir + string(filepath.Separator) + filepath.FromSlash(target)) // dir may be a symbolic link
	}
	if err != nil {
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
