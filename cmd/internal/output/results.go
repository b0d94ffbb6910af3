package output

import (
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

// A Run is a run to be printed, with its notes and follow-up commands.
type Run struct {
	Run      *labs.Run
	Lab      labs.Lab
	Folder   string
	Command  string   // the command that reproduces the run
	Next     FollowUp // the commands to suggest after a failure
	Notes    []string // further lines to print
	RealTime bool     // the run was not simulated

	quiet   bool
	verbose bool
}

// Text returns the run in the text format, for 80 columns without colour.
func (r Run) Text() string {
	var b strings.Builder
	textRun(&b, terminal.Screen{Width: 80}, r) // writing to memory cannot fail
	return b.String()
}

// A FollowUp has the commands to type after a failure. Any may be empty.
type FollowUp struct {
	Explain, Next string
	Confirm       string // replays the run on a real kernel; printed only if the run has unsupported calls
	Remedy        string // printed instead of the others if the run is unknown
}

// A Set is a multi-seed run to be printed, with its notes and follow-up commands.
type Set struct {
	Set     *labs.Set
	Lab     labs.Lab
	Options labs.Options
	Folder  string
	Command func(seed uint64) string     // returns the command that reproduces one seed
	Next    func(folder string) FollowUp // the commands to suggest for the failed run in a folder; may be nil

	Details *SetDetails // may be nil
	Notes   []string
	Took    time.Duration

	quiet   bool
	verbose bool

	NewProbes []string // that no earlier set in the store has reached
}

// A campaignResult is a campaign to be printed, with its folder.
type campaignResult struct {
	*campaign.Campaign
	folder  string
	quiet   bool
	verbose bool
}

func (r campaignResult) title() string {
	return r.Lab + ", " + phrase.Seeds(r.Seed, r.Seeds)
}

// unknownReason returns why the campaign is incomplete or has an unknown verdict, or "" if neither applies. The
// campaign's groups of failures may not show that reason.
func (r campaignResult) unknownReason() string {
	if r.Runs < r.Seeds || r.Verdict == history.Undetermined {
		return r.Reason
	}
	return ""
}

// unknownOrIncomplete reports whether the set's reason needs an entry beside those of its guarantees and runs.
func unknownOrIncomplete(set *labs.Set) bool {
	return set.Reason != "" && (set.Verdict != history.Fail || set.Sum.Runs-set.Sum.Interrupted < set.Seeds)
}

// regressionResults holds the results of all regressions.
type regressionResults struct {
	Format      int                 `json:"format"`
	Verdict     history.Verdict     `json:"verdict"`
	Regressions []regression.Result `json:"regressions"`

	took  time.Duration
	quiet bool
}

// SetDetails collects the details of a multi-seed run that labs.Set does not hold: the stack and diagnostics of the
// first failure. It is safe for concurrent use.
type SetDetails struct {
	mu      sync.Mutex
	verdict history.Verdict // the worst of the runs with a new failure
	seed    uint64          // the lowest of those with that verdict
	stack   string          // of that run's crash, if any

	diagnostics *labs.Diagnostics // of that run; may be nil
}

// Add records the details of a finished run.
func (f *SetDetails) Add(run *labs.Run) {
	f.mu.Lock()
	defer f.mu.Unlock()
	isNew := run.Failed() && !run.Options.Known.Covers(run.Signatures())
	if seed := run.Options.Seed; isNew && (run.Verdict > f.verdict || run.Verdict == f.verdict && seed < f.seed) {
		f.verdict, f.seed, f.stack, f.diagnostics = run.Verdict, seed, stackOf(run), run.Diagnostics
	}
}
