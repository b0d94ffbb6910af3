package serve

import (
	"bytes"
	"errors"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/internal/refined"
	"faultlab/labs/tools/report"
)

// runPage serves a file of a run folder, or its report if no file is named.
func (s *Server) runPage(w http.ResponseWriter, r *http.Request) {
	at, file := r.PathValue("lab")+"/"+r.PathValue("name"), strings.TrimSuffix(r.PathValue("file"), "/")
	if !s.holds(at) {
		s.refuse(w, http.StatusNotFound, "There is no run "+at+" in this store.")
		return
	}
	switch file {
	case "", "report.html":
		s.report(w, r, at)
		return
	case "chart":
		s.chart(w, at)
		return
	case "files":
		s.files(w, at, ".")
		return
	}
	name := path.Join(at, file)
	if !filepath.IsLocal(filepath.FromSlash(file)) {
		s.refuse(w, http.StatusNotFound, "This run has no such file.")
		return
	}
	f, err := s.root.Open(name)
	if err != nil {
		s.refuse(w, http.StatusNotFound, "This run has no file "+file+".")
		return
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err == nil && info.IsDir():
		s.files(w, at, file)
		return
	case err != nil || !info.Mode().IsRegular():
		s.refuse(w, http.StatusNotFound, "This run has no file "+file+".")
		return
	}
	kind := "text/plain; charset=utf-8"
	switch {
	case strings.HasPrefix(file, "nodes/") && path.Base(file) != "log":
		kind = "application/octet-stream"
	case path.Ext(file) == ".html":
		kind = "text/html; charset=utf-8"
		w.Header().Set("Content-Security-Policy", picturePolicy)
	}
	w.Header().Set("Content-Type", kind)
	http.ServeContent(w, r, "", info.ModTime(), f)
}

// holds reports whether the given path names a run folder in the results directory.
func (s *Server) holds(at string) bool {
	if strings.Count(at, "/") != 1 || !filepath.IsLocal(filepath.FromSlash(at)) || strings.HasPrefix(path.Base(at), ".") {
		return false
	}
	info, err := s.root.Stat(at + "/run.json")
	return err == nil && info.Mode().IsRegular()
}

// explained reports whether lab explain has written its page into the folder of a run.
func (s *Server) explained(at string) bool {
	info, err := s.root.Stat(at + "/" + report.ExplanationFile)
	return err == nil && info.Mode().IsRegular()
}

// explanation returns the folder whose page best explains a run: that of the shrunk run if the store has it, and
// otherwise the run's own folder. It returns "" if the run has no explanation.
func (s *Server) explanation(at string) string {
	if !s.explained(at) {
		return ""
	}
	first, err := s.root.Open(at + "/" + report.ExplanationFile)
	if err != nil {
		return ""
	}
	defer first.Close()
	_, target := refined.Link(first)
	if shrunk := path.Dir(path.Join(at, target)); s.holds(shrunk) && s.explained(shrunk) {
		return shrunk
	}
	return at
}

// report serves the report of a run folder, with a navigation bar above it. If the folder has no report, it generates one.
func (s *Server) report(w http.ResponseWriter, r *http.Request, at string) {
	if !strings.HasSuffix(r.URL.Path, "/") { // the page's relative links need the slash
		http.Redirect(w, r, "/run/"+at+"/", http.StatusSeeOther)
		return
	}
	text, err := s.root.ReadFile(at + "/report.html")
	if errors.Is(err, fs.ErrNotExist) {
		var run *labs.Run
		var dir string
		if dir, _, _, err = s.saved(r.PathValue("lab"), r.PathValue("name")); err == nil {
			run, _, _, err = labs.Load(dir, s.o.Labs)
		}
		if err == nil {
			var b bytes.Buffer
			err = report.Write(&b, run, report.Options{Command: s.o.Again(run, dir), Files: labs.Files()})
			text = b.Bytes()
		}
	}
	if err != nil {
		s.refuse(w, http.StatusNotFound, sentence(err.Error()))
		return
	}
	v, _ := s.index.now()
	var above bytes.Buffer
	body := struct {
		Path, Set, Explanation string
		Starts                 bool
	}{at, "", s.explanation(at), s.o.Begin != nil}
	if known := v.at[at]; known != nil {
		body.Set = known.Set
	}
	if err := templates()["run"].ExecuteTemplate(&above, "above", body); err != nil {
		s.refuse(w, http.StatusInternalServerError, sentence(err.Error()))
		return
	}
	w.Header().Set("Content-Security-Policy", reportPolicy)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	before, after, ok := bytes.Cut(text, []byte("<body>"))
	w.Write(before)
	if ok {
		io.WriteString(w, "<body>")
		w.Write(above.Bytes())
		w.Write(after)
	}
}

// chart serves only the chart from a run's report, for a frame in another page. The chart keeps the style sheet
// of its report, which another version of lab may have written.
func (s *Server) chart(w http.ResponseWriter, at string) {
	text, err := s.root.ReadFile(at + "/report.html")
	const start = `<figure class="plots`
	before, after, found := bytes.Cut(text, []byte(start))
	_, style, _ := bytes.Cut(before, []byte("<style>"))
	style, _, _ = bytes.Cut(style, []byte("</style>"))
	figure, _, whole := bytes.Cut(after, []byte("<figcaption>"))
	if err != nil || !found || !whole {
		s.refuse(w, http.StatusNotFound, "The page of this run has no chart.")
		return
	}
	w.Header().Set("Content-Security-Policy", strings.Replace(reportPolicy, "frame-ancestors 'none'", "frame-ancestors 'self'; sandbox", 1))
	w.Header().Set("X-Frame-Options", "SAMEORIGIN")
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	io.WriteString(w, `<!DOCTYPE html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>`+template.HTMLEscapeString(at)+`</title><style>`+string(style)+`body{padding:0 .5rem 0 0;max-width:none}</style><body>`+start)
	w.Write(figure)
	io.WriteString(w, `</figure>`)
}

// A listed is an entry of a directory listing.
type listed struct {
	Name, Link string
	Folder     bool
	Size       int64
	Changed    time.Time
}

func (s *Server) files(w http.ResponseWriter, at, dir string) {
	f, err := s.root.Open(path.Join(at, dir))
	if err != nil {
		s.refuse(w, http.StatusNotFound, "This run has no folder "+dir+".")
		return
	}
	defer f.Close()
	all, _ := f.ReadDir(-1)
	var list []listed
	for _, e := range all {
		info, err := e.Info()
		if err != nil || !e.IsDir() && !info.Mode().IsRegular() {
			continue
		}
		list = append(list, listed{e.Name(), "/run/" + path.Join(at, dir, e.Name()), e.IsDir(), info.Size(), info.ModTime()})
	}
	slices.SortFunc(list, func(a, b listed) int { return strings.Compare(a.Name, b.Name) })
	up := ""
	if dir != "." {
		up = "/run/" + path.Join(at, path.Dir(dir))
		if path.Dir(dir) == "." {
			up = "/run/" + at + "/files"
		}
	}
	s.show(w, "files", page{Title: "Files of " + at, Here: "runs", Body: struct {
		Path, Dir, Up string
		Files         []listed
	}{at, dir, up, list}})
}
