// Package serve shows the runs of a store in a browser: which there are, what broke in them, two side by side; and it
// begins runs, some of them with faults by hand. It judges nothing, and it writes nothing in the store but runs.
package serve

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"faultlab/labs"
	"faultlab/labs/report"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Options are what a server needs to know of its surroundings.
type Options struct {
	Store string // the folder
	Labs  []labs.Lab
	Token string // what others must know; "": it answers to names of this machine alone
	// Allow lists the programs, program arguments, images and server settings (NAME=VALUE) that a request may name,
	// directly or through a stored run. Names are compared exactly. By default a request can name none.
	Allow []string

	// Typed is what is typed for a command of lab's with these arguments.
	Typed func(args ...string) string
	// Again returns what is typed to do a saved run again, from its outline and its folder.
	Again func(run *labs.Run, dir string) string
	// Begin does a command of lab's, as "run queue --seed 7", until ctx ends, and writes what it prints, and how far it is in
	// lines that begin with \r. nil: runs can be looked at, and none begun.
	Begin func(ctx context.Context, args []string, out io.Writer) error
	// Places are the runtimes on which faults can be done by hand, the default first.
	Places []Place
	// Save keeps a run that was done by hand, and returns its folder.
	Save func(run *labs.Run, lab labs.Lab) (dir string, err error)
}

// A Place is a runtime.
type Place struct {
	Name  string
	Real  bool // it takes real time
	Start func(nodes.Spec) (labs.Cluster, error)
	Kind  labs.Cluster // of its clusters: to ask what faults it can do
}

// A Server is the pages of one store.
type Server struct {
	o     Options
	root  *os.Root
	index *index
	mux   http.Handler

	ctx  context.Context // of what was begun here
	stop context.CancelFunc
	work sync.WaitGroup

	mu    sync.Mutex
	jobs  []*job
	hands []*hand
}

// New opens a store. Close ends what was begun from its pages.
func New(o Options) (*Server, error) {
	root, err := os.OpenRoot(o.Store)
	if err != nil {
		return nil, err
	}
	s := &Server{o: o, root: root, index: newIndex(root)}
	s.ctx, s.stop = context.WithCancel(context.Background())
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", s.listPage)
	mux.HandleFunc("GET /sets", s.setsPage)
	mux.HandleFunc("GET /set/{lab}/{name}", s.setPage)
	mux.HandleFunc("GET /run/{lab}/{name}/{file...}", s.runPage)
	mux.HandleFunc("GET /again/{lab}/{name}", s.againPage)
	mux.HandleFunc("GET /plan/{lab}/{name}", s.planFile)
	mux.HandleFunc("GET /compare", s.comparePage)
	if o.Begin != nil {
		mux.HandleFunc("GET /new", s.newPage)
		mux.HandleFunc("POST /new", s.begin)
		mux.HandleFunc("POST /again/{lab}/{name}", s.beginAgain)
		mux.HandleFunc("GET /job/{number}", s.jobPage)
		mux.HandleFunc("POST /job/{number}", s.stopJob)
	}
	if o.Save != nil {
		mux.HandleFunc("GET /hand", s.handsPage)
		mux.HandleFunc("POST /hand", s.beginByHand)
		mux.HandleFunc("GET /hand/{number}", s.handPage)
		mux.HandleFunc("POST /hand/{number}", s.order)
	}
	s.complete(mux)
	return s, nil
}

// complete adds the routes that every server has, and puts the guards in front of all routes.
func (s *Server) complete(mux *http.ServeMux) {
	for name, text := range assets {
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, r *http.Request) { asset(w, r, name, text) })
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.refuse(w, http.StatusNotFound, "There is no such page.")
	})
	s.mux = s.guarded(mux)
}

// ServeHTTP answers a request that its guards let in.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// Close interrupts what was begun from the pages, waits until it has ended, and closes the store.
func (s *Server) Close() error {
	s.stop()
	s.work.Wait()
	return s.root.Close()
}

//go:embed pages
var pages embed.FS

//go:embed style.css
var style string

//go:embed bar.css
var bar string

//go:embed live.js
var script string

// assets are the files that pages load.
var assets = map[string]string{"style.css": report.CSS + bar + style, "bar.css": bar, "live.js": script}

// sum names a version of a file, so that a browser need not ask for it again.
func sum(name string) string {
	s := sha256.Sum256([]byte(assets[name]))
	return hex.EncodeToString(s[:6])
}

func asset(w http.ResponseWriter, r *http.Request, name, text string) {
	kind := "text/css"
	if path.Ext(name) == ".js" {
		kind = "text/javascript"
	}
	w.Header().Set("Content-Type", kind+"; charset=utf-8")
	if r.FormValue("v") == sum(name) {
		w.Header().Set("Cache-Control", "private, max-age=31536000, immutable")
	}
	io.WriteString(w, text)
}

var templates = sync.OnceValue(func() map[string]*template.Template {
	words := template.FuncMap{
		"verdict": report.NewVerdict, "number": report.Number, "plural": report.Plural, "when": when, "date": func(t time.Time) string { return t.Format(time.RFC3339) },
		"share": share, "cut": cut, "join": strings.Join, "add": func(a, b int) int { return a + b }, "sub": func(a, b int) int { return a - b }, "kilo": func(n int64) int { return int((n + 999) / 1000) },
		"advisory": func(t labs.Tier) bool { return t == labs.TierAdvisory },
		"asset":    func(name string) string { return "/" + name + "?v=" + sum(name) },
		"seconds":  func(d time.Duration) string { return fmt.Sprintf("%.1f", d.Seconds()) },
	}
	base := template.Must(template.New("base").Funcs(words).ParseFS(pages, "pages/base.html"))
	all := map[string]*template.Template{}
	files, _ := pages.ReadDir("pages")
	for _, f := range files {
		if name := strings.TrimSuffix(f.Name(), ".html"); name != "base" {
			all[name] = template.Must(template.Must(base.Clone()).ParseFS(pages, "pages/"+f.Name()))
		}
	}
	return all
})

// A page is what the frame of every page needs, around its own.
type page struct {
	Title  string
	Here   string // the part of the site that it belongs to
	Store  string
	Starts bool // runs can be begun
	Steers bool // and faults done by hand
	Live   bool // it changes while it is looked at
	Body   any
}

func (s *Server) show(w http.ResponseWriter, name string, p page) {
	s.showAs(w, http.StatusOK, name, p)
}

func (s *Server) showAs(w http.ResponseWriter, status int, name string, p page) {
	p.Store, p.Starts, p.Steers = s.o.Store, s.o.Begin != nil, s.o.Save != nil
	var b bytes.Buffer
	if err := templates()[name].ExecuteTemplate(&b, "base", p); err != nil {
		http.Error(w, "this page could not be made: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	w.Write(b.Bytes())
}

// refuse answers with a page that says why, in a sentence.
func (s *Server) refuse(w http.ResponseWriter, status int, why string) {
	title := http.StatusText(status)
	s.showAs(w, status, "refused", page{Title: title, Body: [2]string{title[:1] + strings.ToLower(title[1:]), why}})
}

// live shows a page, and while it is looked at what changes in it: body is asked again and again, and each part of the page
// that is no longer the same is sent. Parts are templates by their names. It ends when body says that nothing more will come.
func (s *Server) live(w http.ResponseWriter, r *http.Request, name string, p page, every time.Duration, parts []string, body func() (body any, more bool)) {
	var more bool
	p.Body, more = body()
	if r.FormValue("live") == "" {
		p.Live = more
		s.show(w, name, p)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	flush := http.NewResponseController(w)
	told := map[string]string{}
	for {
		for _, part := range parts {
			var b strings.Builder
			if err := templates()[name].ExecuteTemplate(&b, part, p.Body); err != nil {
				return
			}
			if text := b.String(); told[part] != text {
				told[part] = text
				data, _ := json.Marshal(map[string]string{"part": part, "html": text})
				if _, err := fmt.Fprintf(w, "data: %s\n\n", data); err != nil {
					return
				}
			}
		}
		if !more {
			fmt.Fprint(w, "event: end\ndata: \n\n")
			flush.Flush()
			return
		}
		if err := flush.Flush(); err != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-s.ctx.Done():
			return
		case <-time.After(every):
		}
		p.Body, more = body()
	}
}

// saved finds the folder of a run by the names in an address, and reads what it says of itself.
func (s *Server) saved(lab, name string) (dir string, run *labs.Run, l labs.Lab, err error) {
	at := lab + "/" + name
	if !filepath.IsLocal(at) || strings.Contains(lab+name, "/") {
		return "", nil, labs.Lab{}, errors.New("there is no such run")
	}
	// The root does not follow links out of the store, and what it refuses is not read in another way.
	if !s.holds(at) {
		return "", nil, labs.Lab{}, fmt.Errorf("there is no run %s in this store", at)
	}
	dir = filepath.Join(s.o.Store, lab, name)
	if strings.HasPrefix(dir, "-") { // a command would read it as a flag
		dir = "." + string(filepath.Separator) + dir
	}
	if run, l, _, err = labs.Outline(dir, s.o.Labs); err == nil {
		err = s.inStore(at, run)
	}
	return dir, run, l, err
}

// planFile gives the faults of a run as a plan.
func (s *Server) planFile(w http.ResponseWriter, r *http.Request) {
	_, run, lab, err := s.saved(r.PathValue("lab"), r.PathValue("name"))
	if err != nil {
		s.refuse(w, http.StatusNotFound, sentence(err.Error()))
		return
	}
	var b bytes.Buffer
	if err := nemesis.WriteYAML(&b, run.Plan(lab)); err != nil {
		s.refuse(w, http.StatusInternalServerError, sentence(err.Error()))
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Disposition", `inline; filename="plan.yaml"`)
	w.Write(b.Bytes())
}
