package serve

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

// A run is the index's entry for one run.
type run struct {
	Path     string // LAB/FOLDER; "" for a run of a set that was not saved
	Set      string // LAB/FOLDER of the run's set, if any
	Lab      string
	Seed     uint64
	Began    time.Time // for a run of a set, the start of the set
	On       string
	Nemesis  string
	Bug      string
	Image    string
	Verdict  history.Verdict
	Reason   string         // problems of the run as a whole
	Findings []labs.Finding // guarantees that failed or are unknown, the worst first
	Asked    int            // number of operations
	Excused  bool           // see labs.Line
	Vary     []uint64

	text string // the searchable text, in lower case
}

// A view is an immutable snapshot of the results directory.
type view struct {
	runs []*run // the latest first; within a set, in seed order
	sets []*set // the latest first
	at   map[string]*run
	of   map[string]*set
	bad  []string // one message for each folder that could not be read
}

// An index tracks the runs in a results directory. A request triggers a rescan if the last snapshot is stale. A rescan
// reads only new folders and unfinished campaigns, because the results of a single or multi-seed run never change.
type index struct {
	root  *os.Root
	known map[string]*folder   // by LAB/FOLDER
	stamp map[string]time.Time // by lab: the modification time of its folder at the last scan

	state sync.Mutex
	view  *view
	read  time.Time
	busy  bool
	count int           // folders read so far in this scan
	shown time.Time     // when a partial view was last published
	pause time.Duration // the delay until the next partial view
}

// A folder describes one subfolder of a lab's results: a single run, a multi-seed run, or neither.
type folder struct {
	run     *run
	set     *set
	fail    string
	changed time.Time // of a campaign that may still start or continue: its file's modification time
}

const (
	fresh   = time.Second            // how long a view is reused
	waitFor = 700 * time.Millisecond // how long a page waits for a rescan
)

func newIndex(root *os.Root) *index {
	return &index{root: root, known: map[string]*folder{}, stamp: map[string]time.Time{}, view: &view{}}
}

// now returns the newest snapshot of the results directory. If a scan is still in progress, it also returns the number
// of folders read so far.
func (x *index) now() (v *view, reading int) {
	x.state.Lock()
	if !x.busy && time.Since(x.read) >= fresh {
		x.busy, x.count, x.shown, x.pause = true, 0, time.Now(), waitFor/2
		go x.look()
	}
	x.state.Unlock()
	for began := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		x.state.Lock()
		v, busy, n := x.view, x.busy, x.count
		x.state.Unlock()
		if !busy {
			return v, 0
		}
		if time.Since(began) > waitFor {
			return v, n
		}
	}
}

// look scans the results directory for changes. Only one scan runs at a time.
func (x *index) look() {
	changed := false
	names, _ := x.entries(".")
	for _, lab := range names {
		changed = x.lookAt(lab) || changed
	}
	for lab := range x.stamp {
		if !slices.Contains(names, lab) {
			changed = x.lookAt(lab) || changed
		}
	}
	for at, f := range x.known {
		if f.changed.IsZero() {
			continue
		}
		if info, err := x.root.Stat(at + "/" + campaign.File); err == nil && !info.ModTime().Equal(f.changed) {
			x.known[at], changed = x.open(at), true
		}
	}
	var v *view
	if changed {
		v = x.arrange()
	}
	x.state.Lock()
	defer x.state.Unlock()
	if v != nil {
		x.view = v
	}
	x.read, x.busy = time.Now(), false
}

// entries returns the names of the subfolders of dir, without links and hidden or unfinished folders.
func (x *index) entries(dir string) ([]string, error) {
	f, err := x.root.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	all, err := f.ReadDir(-1)
	var names []string
	for _, e := range all {
		if e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// report counts a folder that the scan has read. During a long scan, it publishes partial snapshots at growing
// intervals.
func (x *index) report() {
	x.state.Lock()
	x.count++
	late := time.Since(x.shown) > x.pause
	x.state.Unlock()
	if !late {
		return
	}
	v := x.arrange()
	x.state.Lock()
	defer x.state.Unlock()
	x.view, x.shown, x.pause = v, time.Now(), 2*x.pause
}

// lookAt reads the new folders of a lab and forgets the deleted ones. It reports whether anything changed.
func (x *index) lookAt(lab string) (changed bool) {
	info, err := x.root.Stat(lab)
	if err == nil && info.ModTime().Equal(x.stamp[lab]) {
		return false
	}
	names, _ := x.entries(lab)
	there := make(map[string]bool, len(names))
	for _, name := range names {
		there[lab+"/"+name] = true
	}
	for at, f := range x.known {
		if strings.HasPrefix(at, lab+"/") && !there[at] {
			delete(x.known, at)
			changed = true
			if f.set != nil { // its runs were indexed from its summary
				for _, r := range f.set.Runs {
					delete(x.known, r.Path)
				}
			}
		}
	}
	var unread []string
	for at := range there {
		if x.known[at] == nil {
			unread = append(unread, at)
		}
	}
	// Read multi-seed runs first, because their summaries make it unnecessary to read their individual runs. Within
	// each category, read the latest first.
	slices.SortFunc(unread, func(a, b string) int {
		return cmp.Or(-cmp.Compare(strings.Count(a, "-to-"), strings.Count(b, "-to-")), -cmp.Compare(a, b))
	})
	for _, at := range unread {
		if x.known[at] != nil {
			continue
		}
		f := x.open(at)
		x.known[at], changed = f, true
		if f.set != nil {
			for _, r := range f.set.Runs {
				if there[r.Path] && x.known[r.Path] == nil {
					x.known[r.Path] = &folder{}
				}
			}
		}
		x.report()
	}
	if err != nil {
		delete(x.stamp, lab)
	} else if time.Since(info.ModTime()) > 2*time.Second { // or a change could hide in the same mtime tick
		x.stamp[lab] = info.ModTime()
	}
	return changed
}

// open reads the content of a folder.
func (x *index) open(at string) *folder {
	var r results
	if err := x.decode(at+"/"+labs.ResultsFile, &r, &r.Format); err == nil {
		return &folder{run: singleRun(at, r)}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return &folder{fail: err.Error()}
	}
	var s labs.Set
	if err := x.decode(at+"/"+summaryFile, &s, &s.Format); err == nil {
		return &folder{set: together(at, s)}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return &folder{fail: err.Error()}
	}
	info, err := x.root.Stat(at + "/" + campaign.File)
	if err != nil {
		return &folder{changed: never} // the campaign file may appear later
	}
	var c campaign.Campaign
	if err := x.decode(at+"/"+campaign.File, &c, &c.Format); err != nil {
		return &folder{fail: err.Error(), changed: info.ModTime()}
	}
	f := &folder{set: shared(at, &c)}
	if c.State != campaign.Finished {
		f.changed = info.ModTime()
	}
	return f
}

// never stands for the modification time of a campaign file that does not exist.
var never = time.Unix(0, 0)

// summaryFile is the file that holds the results of a multi-seed run.
const summaryFile = "summary.json"

// decode unmarshals a JSON file into the given value. The parameter format must point to the value's format version
// field; decode returns an error if the decoded version is not the current one.
func (x *index) decode(name string, into any, format *int) error {
	if info, err := x.root.Stat(name); err == nil && (!info.Mode().IsRegular() || info.Size() > 512<<20) {
		return fmt.Errorf("%s: it is not a regular file of at most 512 MiB", name)
	}
	text, err := x.root.ReadFile(name)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if *format != labs.Format {
		return fmt.Errorf("%s: format %d; this version reads format %d", name, *format, labs.Format)
	}
	return nil
}

// results holds the fields of results.json that the index needs. It omits the evidence, which is most of the file.
type results struct {
	Format     int             `json:"format"`
	Lab        string          `json:"lab"`
	On         string          `json:"on"`
	Nemesis    string          `json:"nemesis"`
	Seed       uint64          `json:"seed"`
	Bug        string          `json:"bug"`
	Image      string          `json:"image"`
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason"`
	Guarantees []finding       `json:"guarantees"`
	Operations labs.Operations `json:"operations"`
}

// A finding is the part of a labs.GuaranteeResult that the index needs.
type finding struct {
	labs.Finding
	Tier labs.Tier `json:"tier"`
}

// singleRun returns the entry of a single run from its results.
func singleRun(at string, r results) *run {
	out := &run{
		Path: at, Lab: r.Lab, Seed: r.Seed, Began: began(at), On: r.On, Nemesis: r.Nemesis, Bug: r.Bug, Image: r.Image,
		Verdict: r.Verdict, Reason: r.Reason, Asked: r.Operations.Asked,
	}
	for _, g := range r.Guarantees {
		if g.Verdict > history.Pass && g.Tier != labs.TierAdvisory {
			out.Findings = append(out.Findings, g.Finding)
		}
	}
	return out.ready()
}

// ready sorts the findings, builds the searchable text, and returns r.
func (r *run) ready() *run {
	slices.SortStableFunc(r.Findings, func(a, b labs.Finding) int { return cmp.Compare(b.Verdict, a.Verdict) })
	words := []string{r.Lab, r.Verdict.String(), r.On, r.Nemesis, r.Bug, r.Image, r.Reason}
	for _, f := range r.Findings {
		if f.Verdict == r.Verdict {
			words = append(words, f.ID, f.Name, f.Reason)
		}
	}
	r.text = strings.ToLower(strings.Join(words, " "))
	return r
}

// Worst returns the first guarantee result that has the same verdict as the run, or nil if the verdict comes from the
// run as a whole.
func (r *run) Worst() *labs.Finding {
	if len(r.Findings) == 0 || r.Findings[0].Verdict != r.Verdict {
		return nil
	}
	return &r.Findings[0]
}

// Others returns how many guarantee results besides [run.Worst] have the same verdict as the run.
func (r *run) Others() int {
	n := -1
	for _, f := range r.Findings {
		if f.Verdict == r.Verdict {
			n++
		}
	}
	return max(0, n)
}

// began returns the timestamp at the start of a folder's name, or the zero time if there is none.
func began(at string) time.Time {
	stamp, _, _ := strings.Cut(path.Base(at), "-")
	t, _ := time.Parse("20060102T150405Z", stamp)
	return t
}

// arrange builds a snapshot of the results directory from all known folders.
func (x *index) arrange() *view {
	v := &view{at: map[string]*run{}, of: map[string]*set{}}
	for at, f := range x.known {
		if f.fail != "" {
			v.bad = append(v.bad, f.fail)
		}
		if f.set == nil {
			continue
		}
		s := *f.set
		s.Runs = slices.Clone(s.Runs)
		v.sets, v.of[at] = append(v.sets, &s), &s
		for i, r := range s.Runs {
			if r.Path != "" && x.known[r.Path] == nil { // the run's folder was deleted
				gone := *r
				gone.Path = ""
				s.Runs[i] = &gone
			} else if r.Path != "" {
				v.at[r.Path] = r
			}
		}
		v.runs = append(v.runs, s.Runs...)
	}
	for at, f := range x.known {
		if f.run != nil && v.at[at] == nil {
			v.runs, v.at[at] = append(v.runs, f.run), f.run
		}
	}
	slices.Sort(v.bad)
	slices.SortFunc(v.runs, func(a, b *run) int {
		return cmp.Or(b.Began.Compare(a.Began), cmp.Compare(a.Set, b.Set), cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Path, b.Path))
	})
	slices.SortFunc(v.sets, func(a, b *set) int { // running ones first
		return cmp.Or(cmp.Compare(b.going(), a.going()), b.Began.Compare(a.Began), cmp.Compare(a.Path, b.Path))
	})
	return v
}
