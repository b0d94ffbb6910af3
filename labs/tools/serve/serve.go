// Package serve is the web interface to a results directory. It lists runs, shows their failures, and compares two runs side by
// side. It also starts runs, including interactive ones whose faults are injected by hand. It judges nothing, and writes nothing
// but runs into the results directory.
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
	"faultlab/labs/tools/report"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Options configure a [Server].
type Options struct {
	Store string // the results directory
	Labs  []labs.Lab
	Token string // required in every request; if "", every request is refused
	// Allow lists the programs, program arguments, images and server settings (NAME=VALUE) that a request may name,
	// directly or through a stored run. Names are compared exactly. By default a request can name none.
	Allow []string

	// Typed returns the command line of a lab command with these arguments.
	Typed func(args ...string) string
	// Again returns the command that reproduces a saved run, given its outline (see labs.Outline) and its folder.
	Again func(run *labs.Run, dir string) string
	// Begin runs a lab command, such as "run queue --seed 7", until it finishes or ctx ends. It writes the command's output to
	// out; progress lines start with \r. If Begin is nil, pages cannot start commands.
	Begin func(ctx context.Context, args []string, out io.Writer) error
	// Places lists the runtimes for interactive runs, the default first.
	Places []Place
	// Save saves an interactive run, and returns its folder.
	Save func(run *labs.Run, lab labs.Lab) (dir string, err error)
}

// A Place describes a runtime, such as the simulator, on which interactive runs can be started.
type Place struct {
	Name  string
	Real  bool // it uses real time
	Start func(nodes.Spec) (labs.Cluster, error)
	Kind  labs.Cluster // an unstarted cluster, whose type shows which faults are supported
}

// A Server serves the pages of one results directory.
type Server struct {
	o     Options
	root  *os.Root
	index *index
	mux   http.Handler

	ctx  context.Context // of the jobs and runs that the server started
	stop context.CancelFunc
	work sync.WaitGroup

	mu    sync.Mutex
	jobs  []*job
	hands []*hand
}

// New returns a server for the results directory o.Store. The caller must call Close.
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

// complete adds the routes that every server has, and puts the access checks in front of all routes.
func (s *Server) complete(mux *http.ServeMux) {
	for name, text := range assets {
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, r *http.Request) { asset(w, r, name, text) })
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.refuse(w, http.StatusNotFound, "There is no such page.")
	})
	s.mux = s.guarded(mux)
}

// ServeHTTP serves a request if it passes the access checks.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// Close interrupts the jobs and runs that were started from pages, waits for them to end, and closes the results directory.
func (s *Server) Close() error {
	s.stop()
	s.work.Wait()
	return s.root.Close()
}

//go:embed pages
var pages embed.FS

//go:embed style.css
var style string

//go:embed hand.css
var handStyle string

//go:embed bar.css
var bar string

//go:embed live.js
var script string

// assets are the files that pages load.
var assets = map[string]string{"style.css": report.CSS + bar + style + handStyle, "bar.css": bar, "live.js": script}

// sum returns a short hash of an asset. With the hash in its URL, browsers can cache the asset permanently.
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
		"clock":    func(d time.Duration) string { return fmt.Sprintf("%.4f", d.Seconds()) },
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

// A page holds the data of the layout that all pages share, and the page's own Body.
type page struct {
	Title  string
	Here   string // the section of the site that it belongs to
	Store  string
	Starts bool // runs can be started
	Steers bool // interactive runs can be started
	Live   bool // the page updates itself
	Body   any
}

func (s *Server) show(w http.ResponseWriter, name string, p page) {
	s.showAs(w, http.StatusOK, name, p)
}

func (s *Server) showAs(w http.ResponseWriter, status int, name string, p page) {
	p.Store, p.Starts, p.Steers = s.o.Store, s.o.Begin != nil, s.o.Save != nil
	var b bytes.Buffer
	if err := templates()[name].ExecuteTemplate(&b, "base", p); err != nil {
		http.Error(w, "cannot render this page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	w.Write(b.Bytes())
}

// refuse responds with an error page that gives the reason.
func (s *Server) refuse(w http.ResponseWriter, status int, why string) {
	title := http.StatusText(status)
	s.showAs(w, status, "refused", page{Title: title, Body: [2]string{title[:1] + strings.ToLower(title[1:]), why}})
}

// live serves a page that updates itself. A request with the query parameter "live" gets server-sent events: the
// function body is called at the given interval, and each part of the page whose HTML has changed is sent. The parts
// are identified by template name. After its first call, body may return nil if nothing has changed. The stream ends
// when body returns false.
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
			if p.Body == nil {
				break
			}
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

// saved returns the folder, the outline and the lab of the run that a URL names.
func (s *Server) saved(lab, name string) (dir string, run *labs.Run, l labs.Lab, err error) {
	at := lab + "/" + name
	if !filepath.IsLocal(at) || strings.Contains(lab+name, "/") {
		return "", nil, labs.Lab{}, errors.New("there is no such run")
	}
	// s.root does not follow links out of the results directory. A folder that it refuses must not be read by its path either.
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

// planFile serves the faults of a run as a plan.
func (s *Server) planFile(w http.ResponseWriter, r *http.Request) {
	_, run, lab, err := s.saved(r.PathValue("lab"), r.PathValue("name"))
	if err != nil {
		s.refuse(w, http.StatusNotFound, sentence(err.Error()))
		return
	}
	var b bytes.Buffer
	plan := nemesis.Plan{Faults: run.Plan(lab), Actions: run.Options.Actions}
	if err := plan.WriteYAML(&b); err != nil {
		s.refuse(w, http.StatusInternalServerError, sentence(err.Error()))
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Disposition", `inline; filename="plan.yaml"`)
	w.Write(b.Bytes())
}
