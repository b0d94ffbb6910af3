package campaign

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"faultlab/checker/history"
	"faultlab/internal/atomicfile"
	"faultlab/internal/coverage"
	"faultlab/labs"
)

// The files of a campaign's folder.
const (
	File         = "campaign.json"
	portionsFile = "portions.jsonl" // the counted results, one per line, in order of arrival
)

// The states of a campaign.
const (
	Running     = "running"
	Interrupted = "interrupted"
	Finished    = "done"
)

// A Campaign is a multi-seed run that is distributed over machines. It is the content of campaign.json.
type Campaign struct {
	Format     int             `json:"format"`
	ID         string          `json:"id,omitempty"` // unique among all campaigns of a server
	Lab        string          `json:"lab"`
	On         string          `json:"on"`
	Nemesis    string          `json:"nemesis"`
	Nodes      int             `json:"nodes"`
	Bug        string          `json:"bug,omitempty"`
	Seed       uint64          `json:"seed"`
	Seeds      int             `json:"seeds"`
	Portion    int             `json:"portion,omitempty"` // seeds per task
	Command    string          `json:"command,omitempty"`
	Build      string          `json:"executable,omitempty"`
	State      string          `json:"state"`
	Started    time.Time       `json:"started"`
	Updated    time.Time       `json:"updated"`
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`
	Runs       int             `json:"runs"`
	Passed     int             `json:"passed"`
	Failed     int             `json:"failed"`
	Unknown    int             `json:"unknown"`
	ByChance   int             `json:"by_chance,omitempty"` // the part of Unknown that is excused
	Operations labs.Operations `json:"operations"`
	Guarantees []labs.Count    `json:"guarantees"`
	Groups     []labs.Group    `json:"groups"`
	Workers    []Worker        `json:"workers,omitempty"`
	Reached    map[string]int  `json:"reached,omitempty"`
	Unreached  []string        `json:"unreached,omitempty"`

	Fingerprint string          `json:"fingerprint,omitempty"` // of the user's system, which the workers must have too
	Coverage    *coverage.Count `json:"coverage,omitempty"`    // of all runs together, once they are done
	Activity    *labs.Activity  `json:"activity,omitempty"`

	Doubted     int      `json:"doubted,omitempty"`     // the part of Unknown with new failures; see labs.Run.Doubted
	Unsupported []string `json:"unsupported,omitempty"` // see labs.Sum
	Skipped     []string `json:"skipped,omitempty"`     // see labs.Sum

	MissedFaults []string          `json:"missed_faults,omitempty"` // see labs.Sum.MissedFaults
	Unmet        []labs.Obligation `json:"unmet,omitempty"`         // see labs.Sum.Unmet
	Services     bool              `json:"services,omitempty"`      // see labs.Traits

	Warnings       map[string]int `json:"warnings,omitempty"`        // see labs.Sum
	WarningCases   map[string]int `json:"warning_cases,omitempty"`   // see labs.Sum
	CommonWarnings []string       `json:"common_warnings,omitempty"` // see labs.Sum

	WarningErrors map[string]labs.ErrorCounts `json:"warning_errors,omitempty"` // see labs.Sum
}

// A Worker records how many runs one worker has contributed.
type Worker struct {
	Name string    `json:"name"`
	Runs int       `json:"runs"`
	Seen time.Time `json:"seen"`
}

// Fill sets the verdict, the counts and the groups from the sum of all runs so far.
func (c *Campaign) Fill(sum *labs.Sum, lab labs.Lab, guarantees []labs.Guarantee) {
	c.Verdict, c.Reason = sum.Judge(c.Seeds)
	c.Runs, c.Passed, c.Failed, c.Unknown, c.ByChance = sum.Runs, sum.Passed, 0, 0, 0
	c.Operations, c.Guarantees, c.Reached, c.Unreached = sum.Operations, sum.Counts(guarantees), sum.Reached, nil
	c.Activity = sum.Activity
	c.Doubted, c.Unsupported = sum.Doubted(), sum.Unsupported
	c.Skipped = sum.Skipped
	c.MissedFaults, c.Unmet = sum.MissedFaults(), sum.Unmet()
	c.Services = lab.Traits(labs.Options{}).Services
	c.Warnings = maps.Clone(sum.Warnings)
	c.CommonWarnings = sum.CommonWarnings
	c.WarningCases = sum.WarningCases
	c.WarningErrors = maps.Clone(sum.WarningErrors)
	known := c.Groups
	c.Groups = []labs.Group{}
	for _, g := range sum.Groups() {
		switch {
		case g.Verdict == history.Fail:
			c.Failed += g.Runs
		default:
			c.Unknown += g.Runs
			if g.Excused {
				c.ByChance += g.Runs
			}
		}
		for _, old := range known { // a group's main signature may have changed since it was shrunk
			if old.Shrunk != "" && g.Shrunk == "" && old.Verdict == g.Verdict && shows(g, signature(old)) {
				g.Shrunk, g.Regression = old.Shrunk, old.Regression
			}
		}
		c.Groups = append(c.Groups, g)
	}
	for _, probe := range lab.System.Probes {
		if sum.Reached[probe] == 0 {
			c.Unreached = append(c.Unreached, probe)
		}
	}
	slices.Sort(c.Unreached)
}

// signature returns the signature that the runs of a group share, or else the id of its guarantee.
func signature(g labs.Group) string { return cmp.Or(cmp.Or(g.Signatures...), g.ID) }

// shows reports whether some run of a group has the signature.
func shows(g labs.Group, s string) bool { return signature(g) == s || slices.Contains(g.Signatures, s) }

// queue returns the subject token of the workers that can run the campaign.
func (c *Campaign) queue() string { return buildToken(c.Build + c.Fingerprint) }

// Save writes campaign.json atomically.
func (c *Campaign) Save(dir string) error {
	c.Updated = time.Now().UTC().Truncate(time.Second)
	text, err := labs.JSON(c)
	if err != nil {
		return err
	}
	return atomicfile.Replace(filepath.Join(dir, File), text)
}

// UnmarshalJSON reads a campaign. It removes the credentials that older versions left in Command.
func (c *Campaign) UnmarshalJSON(text []byte) error {
	type fields Campaign // without this method
	err := json.Unmarshal(text, (*fields)(c))
	if run, urls, ok := strings.Cut(c.Command, " --workers "); ok {
		if quoted, is := strings.CutPrefix(urls, "'"); is {
			c.Command = run + " --workers '" + Redact(strings.TrimSuffix(quoted, "'")) + "'"
		} else {
			c.Command = run + " --workers " + Redact(urls)
		}
	}
	return err
}

// Read reads campaign.json.
func Read(dir string) (*Campaign, error) {
	path := filepath.Join(dir, File)
	text, err := labs.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c := &Campaign{}
	if err := json.Unmarshal(text, c); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if c.Format != labs.Format {
		return nil, fmt.Errorf("%s: format %d; this version reads format %d", path, c.Format, labs.Format)
	}
	return c, nil
}

// A Leader hands out a campaign's seeds and adds up the results.
type Leader struct {
	Campaign   *Campaign
	Dir        string // the campaign's folder
	Run        string // see Task
	Lab        labs.Lab
	Guarantees []labs.Guarantee
	// Smallest is called when a worker sends the shrunk run for a group of similar failures. It saves the run and
	// returns the run's folder.
	Smallest func(ctx context.Context, regression string) (folder string, err error)
	Changed  func(*Campaign) // called on progress, about once per second; may be nil
	Say      func(string)    // called with warnings for the user; may be nil
	// Annotate adds to the sum of a batch the facts that workers lack, such as known failures. It may be nil.
	Annotate func(*labs.Sum)
	// Repeat performs one run on this machine. If it is nil, the campaign saves no code coverage.
	Repeat func(ctx context.Context, seed uint64, vary []uint64) (*labs.Run, error)

	search  *search
	sum     *labs.Sum
	done    map[int]bool
	out     map[int]bool // tasks that were handed out and have no result yet
	next    int          // the first portion that has not been handed out
	asked   map[string]int
	js      jetstream.JetStream
	subject string
	epoch   int64 // part of message ids, so that a task sent again is not deduplicated
	file    *os.File
}

// Lead runs the campaign to its end, or until ctx ends. It skips the batches of seeds that the campaign's folder
// records as done. Lead waits for a server that is down, and returns an [ErrRefused] if waiting cannot help.
func (l *Leader) Lead(ctx context.Context, c *nats.Conn) (err error) {
	if l.js, err = jetstream.New(c); err != nil {
		return err
	}
	if err = l.loadCounted(); err != nil {
		return err
	}
	defer l.file.Close()
	l.subject, l.epoch = workPrefix+l.Campaign.queue()+"."+l.Campaign.ID, time.Now().UnixNano()
	l.Campaign.State = Running
	watched, stop := watch(ctx, c)
	l.forget(watched)
	err = l.gather(watched)
	err = cmp.Or(stop(), err)
	if err == nil && ctx.Err() == nil {
		err = l.cover(ctx)
	}
	l.Campaign.State = Finished
	if err != nil || ctx.Err() != nil {
		l.Campaign.State = Interrupted
	}
	l.clean()
	return errors.Join(err, l.show())
}

// gather hands out tasks and counts their results, until all are done or ctx ends.
func (l *Leader) gather(ctx context.Context) error {
	id := l.Campaign.ID
	heard, saved := time.Now(), time.Time{}
	warned := false
	var results jetstream.Consumer
	for ctx.Err() == nil && (len(l.done) < l.portions() || l.shrinking() > 0 || slices.ContainsFunc(l.Campaign.Groups, l.needsShrinking)) {
		if results == nil {
			_, stream, err := streams(ctx, l.js)
			if err == nil {
				results, err = consumer(ctx, stream, "leader-"+id, resultPrefix+id)
			}
			if permanent(err) {
				return refused(err)
			}
			if err != nil {
				if results = nil; !warned && ctx.Err() == nil {
					l.say("waiting for the NATS server: " + err.Error())
					warned = true
				}
				pause(ctx, time.Second)
				continue
			}
		}
		if err := l.handOut(ctx); err != nil {
			return err
		}
		batch, err := results.Fetch(64, jetstream.FetchMaxWait(time.Second))
		if err != nil {
			results = nil
			pause(ctx, time.Second)
			continue
		}
		news := false
		for msg := range batch.Messages() {
			heard, warned, news = time.Now(), false, true
			if err := l.count(ctx, msg); err != nil {
				return err
			}
		}
		if err := batch.Error(); err != nil && !errors.Is(err, nats.ErrTimeout) {
			results = nil
			pause(ctx, time.Second)
		}
		if ended := len(l.done) == l.portions(); news && (ended || time.Since(saved) > time.Second) || time.Since(saved) > 10*time.Second {
			if err := l.show(); err != nil {
				return err
			}
			saved = time.Now()
		}
		if time.Since(heard) > silence {
			if idle := l.resendLost(ctx); idle && !warned {
				l.say(l.Campaign.noWorker())
				warned = true
			}
			heard = time.Now()
		}
	}
	return nil
}

// noWorker returns the warning that no worker takes the tasks.
func (c *Campaign) noWorker() string {
	if c.Fingerprint == "" {
		return "no worker of this build is connected: start one with lab worker"
	}
	return "no worker of this build has the fingerprint " + c.Fingerprint +
		": start lab worker with the same compose files and --set, or the same --bin and arguments"
}

func (l *Leader) portions() int {
	c := l.Campaign
	return min(1, c.Seeds) + (c.Seeds-c.offset(1)+c.Portion-1)/c.Portion
}

// shrinking returns the number of outstanding shrink tasks.
func (l *Leader) shrinking() (n int) {
	for number := range l.out {
		if number < 0 {
			n++
		}
	}
	return n
}

// loadCounted reads the results that were counted before a restart. It discards a last line that a crash has truncated.
func (l *Leader) loadCounted() error {
	l.sum, l.done, l.out, l.asked = &labs.Sum{}, map[int]bool{}, map[int]bool{}, map[string]int{}
	l.search = newSearch()
	path := filepath.Join(l.Dir, portionsFile)
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	whole := bytes.LastIndexByte(text, '\n') + 1
	lines := bufio.NewScanner(bytes.NewReader(text[:whole]))
	lines.Buffer(nil, len(text)+1)
	for lines.Scan() {
		var r Result
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if err := l.add(&r); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	l.Campaign.Fill(l.sum, l.Lab, l.Guarantees)
	for i := range l.Campaign.Groups { // do not shrink a group again
		if g := &l.Campaign.Groups[i]; g.Shrunk != "" {
			l.asked[signature(*g)] = -1 - len(l.asked)
		}
	}
	if l.file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o666); err != nil {
		return err
	}
	return errors.Join(l.file.Truncate(int64(whole)), seekEnd(l.file))
}

func seekEnd(f *os.File) error {
	_, err := f.Seek(0, 2)
	return err
}

func (l *Leader) add(r *Result) error {
	if l.done[r.Number] {
		return nil
	}
	if r.Sum == nil {
		return fmt.Errorf("the result of batch %d has no summary", r.Number)
	}
	l.done[r.Number] = true
	delete(l.out, r.Number)
	workers := l.Campaign.Workers
	at := slices.IndexFunc(workers, func(w Worker) bool { return w.Name == r.Worker })
	if at < 0 {
		at, workers = len(workers), append(workers, Worker{Name: r.Worker})
	}
	workers[at].Runs += r.Sum.Runs
	workers[at].Seen = time.Now().UTC().Truncate(time.Second)
	l.Campaign.Workers = workers
	l.search.add(r)
	if l.Annotate != nil {
		l.Annotate(r.Sum)
	}
	return l.sum.Add(r.Sum)
}

// count adds a result to the campaign. It acknowledges the message only after the result is on disk.
func (l *Leader) count(ctx context.Context, msg jetstream.Msg) error {
	var r Result
	if err := json.Unmarshal(msg.Data(), &r); err != nil {
		return fmt.Errorf("decode a worker's result: %w", err)
	}
	switch {
	case r.Error != "":
		msg.Ack()
		err := fmt.Errorf("worker %s: %s", r.Worker, r.Error)
		if r.Sum != nil { // its failures are reported but not recorded, so a resumed campaign repeats the batch
			err = errors.Join(err, l.add(&r))
		}
		return err
	case r.Number < 0:
		if err := l.smallest(ctx, &r); err != nil {
			return err
		}
	case !l.done[r.Number]:
		if r.Search != nil { // the file already has the other code blocks
			r.Search.Found = l.search.corpus.Unseen(r.Search.Found...)
		}
		line, err := json.Marshal(r)
		if err != nil {
			return err
		}
		if _, err := l.file.Write(append(line, '\n')); err != nil {
			return err
		}
		if err := errors.Join(l.file.Sync(), l.add(&r)); err != nil {
			return err
		}
	}
	return msg.Ack()
}

// handOut keeps enough tasks queued for the active workers, and requests shrinking of the cheapest run of each failed group.
func (l *Leader) handOut(ctx context.Context) error {
	want := unguidedBatches // the first result shows whether later batches need guidance
	for _, w := range l.Campaign.Workers {
		if time.Since(w.Seen) < time.Minute {
			want += 3
		}
	}
	for ; l.next < l.portions() && len(l.out) < want && l.search.ready(l.next); l.next++ {
		if !l.done[l.next] {
			l.out[l.next] = true
			if err := l.send(ctx, l.next); err != nil {
				return err
			}
		}
	}
	for _, g := range l.Campaign.Groups {
		if !l.needsShrinking(g) || l.shrinking() > 1 {
			continue
		}
		number := -1 - len(l.asked)
		l.asked[signature(g)], l.out[number] = number, true
		if err := l.send(ctx, number); err != nil {
			return err
		}
	}
	return nil
}

// needsShrinking reports whether a group has a new, repeatable failure and no shrink task has been sent for it.
func (l *Leader) needsShrinking(g labs.Group) bool {
	for asked := range l.asked {
		if shows(g, asked) {
			return false
		}
	}
	return g.Failed() && g.Known == nil && !l.Campaign.realTime()
}

// task returns the task with that number. It returns false for a shrink task whose group no longer exists.
func (l *Leader) task(number int) (Task, bool) {
	c := l.Campaign
	t := Task{Campaign: c.ID, Number: number, Run: l.Run}
	if number >= 0 {
		t.Offset = c.offset(number)
		t.Seed, t.Seeds = c.Seed+uint64(t.Offset), c.offset(number+1)-t.Offset
		if l.search.guided && l.search.ready(number) {
			t.Sites = l.search.tables[guidedBy(number)]
		}
		return t, true
	}
	for _, g := range c.Groups {
		if number == l.asked[signature(g)] {
			example := cmp.Or(g.Cheapest, &labs.Example{Seed: g.Seeds[0], Vary: g.Vary})
			t.Seed, t.Vary = example.Seed, example.Vary
			t.Seeds = 1
			t.Promise, t.Signature = g.ID, signature(g)
			return t, true
		}
	}
	return t, false
}

func (l *Leader) send(ctx context.Context, number int) error {
	t, there := l.task(number)
	if !there { // its group was merged into another
		delete(l.out, number)
		return nil
	}
	return publish(ctx, l.js, l.subject, fmt.Sprintf("%s/%d/%d", t.Campaign, number, l.epoch), t)
}

// smallest saves the shrunk run that r contains, and links the matching groups of failed runs to it.
func (l *Leader) smallest(ctx context.Context, r *Result) error {
	if number, asked := l.asked[r.Signature]; asked { // an earlier start of the campaign may have asked
		delete(l.out, number)
	}
	for i := range l.Campaign.Groups {
		g := &l.Campaign.Groups[i]
		if !shows(*g, r.Signature) || !g.Failed() || g.Shrunk != "" || r.Regression == "" {
			continue
		}
		folder, err := l.Smallest(ctx, r.Regression)
		if err != nil {
			return err
		}
		g.Shrunk = folder
		if l.Campaign.Fingerprint == "" { // otherwise the text lacks the paths of the user's system
			g.Regression = r.Regression
		}
	}
	return nil
}

// show saves the campaign's current state, and calls Changed.
func (l *Leader) show() error {
	l.Campaign.Fill(l.sum, l.Lab, l.Guarantees)
	if err := l.Campaign.Save(l.Dir); err != nil {
		return err
	}
	if l.Changed != nil {
		l.Changed(l.Campaign)
	}
	return nil
}

// forget purges the campaign's queued tasks, such as those of an earlier start. They are handed out again when needed.
func (l *Leader) forget(ctx context.Context) {
	if work, _, err := streams(ctx, l.js); err == nil {
		work.Purge(ctx, jetstream.WithPurgeSubject(l.subject))
	}
}

// resendLost sends the outstanding tasks again if the server no longer has them, as after the loss of its disk. idle is
// true if no worker is connected.
func (l *Leader) resendLost(ctx context.Context) (idle bool) {
	work, _, err := streams(ctx, l.js)
	if err != nil {
		return false
	}
	workers, err := work.Consumer(ctx, "workers-"+l.Campaign.queue())
	if idle = errors.Is(err, jetstream.ErrConsumerNotFound); err == nil {
		info, err := workers.Info(ctx)
		idle = err == nil && info.NumAckPending == 0 && info.NumWaiting == 0
	}
	info, err := work.Info(ctx, jetstream.WithSubjectFilter(l.subject))
	if err != nil || info.State.Subjects[l.subject] > 0 {
		return idle
	}
	l.epoch++
	for number := range l.out {
		if l.send(ctx, number) != nil {
			break
		}
	}
	return idle
}

func (l *Leader) say(text string) {
	if l.Say != nil {
		l.Say(text)
	}
}

// clean removes the campaign's data from the server. For an interrupted campaign it keeps the results that are not counted yet.
func (l *Leader) clean() {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	l.forget(ctx)
	if _, results, err := streams(ctx, l.js); err == nil && l.Campaign.State == Finished {
		results.Purge(ctx, jetstream.WithPurgeSubject(resultPrefix+l.Campaign.ID))
		results.DeleteConsumer(ctx, "leader-"+l.Campaign.ID)
	}
}
