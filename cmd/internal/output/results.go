package output

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/campaign"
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

// A FollowUp has the commands to type after a failure. Either may be empty.
type FollowUp struct{ Explain, Next string }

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
}

// A campaignResult is a campaign to be printed, with its folder.
type campaignResult struct {
	*campaign.Campaign
	folder  string
	quiet   bool
	verbose bool
}

func (r campaignResult) title() string {
	return fmt.Sprintf("%s, seeds %d to %d", r.Lab, r.Seed, r.Seed+uint64(r.Seeds)-1)
}

// unknownReason returns why the campaign is incomplete or has an unknown verdict, or "" if neither applies. The
// campaign's groups of failures may not show that reason.
func (r campaignResult) unknownReason() string {
	if r.Runs < r.Seeds || r.Verdict == history.Undetermined {
		return r.Reason
	}
	return ""
}

// regressionResults holds the results of all regressions.
type regressionResults struct {
	Format      int                 `json:"format"`
	Verdict     history.Verdict     `json:"verdict"`
	Regressions []regression.Result `json:"regressions"`

	took  time.Duration
	quiet bool
}

// SetDetails collects the details of a multi-seed run that labs.Set does not hold: unsupported system calls, and the
// stack and diagnostics of the first failure. It is safe for concurrent use.
type SetDetails struct {
	mu          sync.Mutex
	unsupported []string
	failed      bool   // a run has failed
	seed        uint64 // the lowest that failed
	stack       string // of that run's crash, if any

	diagnostics *labs.Diagnostics // of that run; may be nil
}

// Add records the details of a finished run.
func (f *SetDetails) Add(run *labs.Run) {
	names := unsupportedOf(run.History)
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, name := range names {
		if !slices.Contains(f.unsupported, name) {
			f.unsupported = append(f.unsupported, name)
		}
	}
	isNew := run.Verdict == history.Fail && !run.Options.Known.Covers(run.Signatures())
	if seed := run.Options.Seed; isNew && (!f.failed || seed < f.seed) {
		f.failed, f.seed, f.stack, f.diagnostics = true, seed, stackOf(run), run.Diagnostics
	}
}
