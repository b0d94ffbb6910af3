package serve

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
)

// A job is a command that was started from a page.
type job struct {
	Number  int
	Command string
	Began   time.Time
	stop    context.CancelFunc

	mu     sync.Mutex
	text   []byte // the last textMax bytes of its output
	line   []byte // the incomplete last line, which may be a progress line
	ended  bool
	why    string
	result jobResult
}

const (
	textMax = 64 << 10
	jobsMax = 4 // concurrent jobs
)

// Write receives the command's output. A \r starts a progress line, which replaces the current line.
func (j *job) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, c := range p {
		switch c {
		case '\r':
			j.line = j.line[:0]
		case '\n':
			j.text = append(append(j.text, bytes.ReplaceAll(j.line, clear, nil)...), '\n')
			j.line = j.line[:0]
		default:
			if len(j.line) < textMax {
				j.line = append(j.line, c)
			}
		}
	}
	if more := len(j.text) - textMax; more > 0 {
		j.text = append(j.text[:0], j.text[more:]...)
	}
	return len(p), nil
}

// clear is the terminal sequence that erases the rest of a line.
var clear = []byte("\x1b[K")

// A jobState is a snapshot of a job, for its page.
type jobState struct {
	Number   int
	Command  string
	Began    time.Time
	Text     string
	Progress string
	Ended    bool
	Why      string
	Folder   string // LAB/FOLDER
	Many     bool   // Folder is that of a set
	Run      *run   // the index's entry for Folder, if any
	Set      *set
}

// State returns a snapshot of the job.
func (j *job) State() jobState {
	j.mu.Lock()
	defer j.mu.Unlock()
	s := jobState{Number: j.Number, Command: j.Command, Began: j.Began, Text: string(j.text), Ended: j.ended, Why: j.why}
	s.Progress = strings.TrimSpace(string(bytes.ReplaceAll(j.line, clear, nil)))
	s.Folder, s.Many = j.result.Folder, j.result.Many
	return s
}

// A jobResult is the output of a command in the format "job".
type jobResult struct {
	Folder string `json:"folder"`
	Many   bool   `json:"many"`
}

// execute runs a lab command. The result is empty if the command saved nothing, and else has the folder as LAB/FOLDER.
func (s *Server) execute(ctx context.Context, args []string, out io.Writer) (result jobResult, err error) {
	dir, err := os.MkdirTemp("", "lab-job-")
	if err != nil {
		return result, err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "result.json")
	err = s.o.Begin(ctx, append(args, "--format=job="+file, "--store="+s.o.Store), out)
	if text, _ := os.ReadFile(file); json.Unmarshal(text, &result) == nil && result.Folder != "" {
		result.Folder = filepath.Base(filepath.Dir(result.Folder)) + "/" + filepath.Base(result.Folder)
	}
	return result, err
}

// do starts a lab command in the background, and returns its job. It fails if too many jobs are running or the server is
// closing.
func (s *Server) do(args ...string) (*job, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	busy := 0
	for _, j := range s.jobs {
		if !j.State().Ended {
			busy++
		}
	}
	if busy >= jobsMax {
		return nil, fmt.Errorf("%d runs are already in progress: wait for one to finish, or stop one", busy)
	}
	if s.ctx.Err() != nil {
		return nil, errors.New("the server is shutting down")
	}
	ctx, stop := context.WithCancel(s.ctx)
	j := &job{Number: len(s.jobs) + 1, Command: s.o.Typed(args...), Began: time.Now(), stop: stop}
	s.jobs = append(s.jobs, j)
	s.work.Go(func() {
		defer stop()
		result, err := s.execute(ctx, args, j)
		j.mu.Lock()
		defer j.mu.Unlock()
		if len(j.line) > 0 {
			j.text, j.line = append(j.text, bytes.ReplaceAll(j.line, clear, nil)...), nil
		}
		j.ended = true
		if err != nil {
			j.why = err.Error()
		}
		j.result = result
	})
	return j, nil
}

// inProgress returns the jobs and the interactive runs that have not ended.
func (s *Server) inProgress() (jobs []*job, hands []*hand) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, j := range s.jobs {
		if !j.State().Ended {
			jobs = append(jobs, j)
		}
	}
	for _, h := range s.hands {
		if !h.State().Ended {
			hands = append(hands, h)
		}
	}
	return jobs, hands
}

// A newBody is the data of the form that starts a run.
type newBody struct {
	Labs   []labChoice
	Places []Place
	Asked  map[string]string // the values of the form's fields
	Why    string
	Steers bool
}

// A labChoice is a lab with its bugs.
type labChoice struct {
	Name, About string
	Bugs        []string
}

func (s *Server) choices() (all []labChoice) {
	for _, l := range s.o.Labs {
		if l.System.New == nil {
			continue // it needs an external program, which only the command line can name
		}
		c := labChoice{Name: l.Name, About: l.About}
		for _, b := range l.System.Bugs {
			c.Bugs = append(c.Bugs, b.Name)
		}
		all = append(all, c)
	}
	return all
}

// fields lists the fields of the form that starts a run. Each is a flag of "lab run". Only "nemesis" can name a file.
var fields = []string{"nemesis", "seed", "seeds", "time", "on", "bug"}

func (s *Server) newPage(w http.ResponseWriter, r *http.Request) {
	b := newBody{Labs: s.choices(), Places: s.o.Places, Asked: map[string]string{"nemesis": "all", "seed": "1", "seeds": "1", "time": "1m"}}
	for _, name := range append([]string{"lab"}, fields...) {
		if v := r.FormValue(name); v != "" {
			b.Asked[name] = v
		}
	}
	s.show(w, "new", page{Title: "New run", Here: "new", Body: b})
}

func (s *Server) begin(w http.ResponseWriter, r *http.Request) {
	form := map[string]string{}
	for _, name := range append([]string{"lab"}, fields...) {
		form[name] = strings.TrimSpace(r.PostFormValue(name))
	}
	var j *job
	args, err := s.runArgs(form)
	if err == nil {
		j, err = s.do(args...)
	}
	if err != nil {
		status := http.StatusBadRequest
		if errors.As(err, new(*forbidden)) {
			status = http.StatusForbidden
		}
		body := newBody{Labs: s.choices(), Places: s.o.Places, Asked: form, Why: sentence(err.Error())}
		s.showAs(w, status, "new", page{Title: "New run", Here: "new", Body: body})
		return
	}
	http.Redirect(w, r, fmt.Sprintf("/job/%d", j.Number), http.StatusSeeOther)
}

// runArgs returns the arguments of lab run for a form. Each value is joined to its flag, so it cannot become a flag.
func (s *Server) runArgs(form map[string]string) (args []string, err error) {
	if !slices.ContainsFunc(s.choices(), func(l labChoice) bool { return l.Name == form["lab"] }) {
		return nil, fmt.Errorf("there is no lab %q", form["lab"])
	}
	args = []string{"run", form["lab"]}
	for _, name := range fields {
		value := form[name]
		if value == "" || name == "seeds" && value == "1" {
			continue
		}
		if name == "nemesis" {
			if value, err = allowList(s.o.Allow).nemesis(value); err != nil {
				return nil, err
			}
		}
		args = append(args, "--"+name+"="+value)
	}
	return args, nil
}

// againPage shows the commands that reproduce, replay, shrink and explain a saved run.
func (s *Server) againPage(w http.ResponseWriter, r *http.Request) {
	dir, run, _, err := s.saved(r.PathValue("lab"), r.PathValue("name"))
	if err != nil {
		s.refuse(w, http.StatusNotFound, sentence(err.Error()))
		return
	}
	at := r.PathValue("lab") + "/" + r.PathValue("name")
	v, _ := s.index.now()
	s.show(w, "again", page{Title: "Reproduce " + at, Here: "runs", Body: struct {
		Path, Command, Replay, Shrink, Explain string
		Known                                  *runState
		Starts                                 bool
		Faults                                 int
	}{at, s.o.Again(run, dir), s.o.Typed("replay", dir), s.o.Typed("shrink", dir), s.o.Typed("explain", dir),
		v.state(at), s.o.Begin != nil && !run.Traits().Services, len(run.Schedule)}})
}

// A runState is the index's entry for a run, as againPage needs it. It is nil if the index does not know the run.
type runState struct {
	*run
	Failed bool
}

func (v *view) state(at string) *runState {
	if r := v.at[at]; r != nil {
		return &runState{r, r.Verdict == history.Fail}
	}
	return nil
}

func (s *Server) beginAgain(w http.ResponseWriter, r *http.Request) {
	dir, run, lab, err := s.saved(r.PathValue("lab"), r.PathValue("name"))
	if err != nil {
		s.refuse(w, http.StatusNotFound, sentence(err.Error()))
		return
	}
	do := r.PostFormValue("do")
	if do != "replay" && do != "shrink" {
		s.refuse(w, http.StatusBadRequest, "Unknown action: choose replay or shrink.")
		return
	}
	if err := allowList(s.o.Allow).run(run, lab); err != nil {
		s.refuse(w, http.StatusForbidden, sentence(err.Error()))
		return
	}
	j, err := s.do(do, dir, "--trust") // the allow-list is the consent to the run's programs
	if err != nil {
		s.refuse(w, http.StatusTooManyRequests, sentence(err.Error()))
		return
	}
	http.Redirect(w, r, fmt.Sprintf("/job/%d", j.Number), http.StatusSeeOther)
}

// named returns the job whose number is in the URL, or nil.
func (s *Server) named(r *http.Request) *job {
	n, _ := strconv.Atoi(r.PathValue("number"))
	s.mu.Lock()
	defer s.mu.Unlock()
	if n < 1 || n > len(s.jobs) {
		return nil
	}
	return s.jobs[n-1]
}

func (s *Server) jobPage(w http.ResponseWriter, r *http.Request) {
	j := s.named(r)
	if j == nil {
		s.refuse(w, http.StatusNotFound, "This server has no such job. Jobs are forgotten when the server restarts.")
		return
	}
	s.live(w, r, "job", page{Title: j.Command, Here: "new"}, 300*time.Millisecond, []string{"state", "text"}, func() (any, bool) {
		state := j.State()
		if state.Folder != "" {
			v, _ := s.index.now()
			state.Run, state.Set = v.at[state.Folder], v.of[state.Folder]
		}
		return state, !state.Ended
	})
}

func (s *Server) stopJob(w http.ResponseWriter, r *http.Request) {
	if j := s.named(r); j != nil {
		j.stop()
	}
	http.Redirect(w, r, r.URL.Path, http.StatusSeeOther)
}
