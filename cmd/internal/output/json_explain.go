package output

import (
	"path/filepath"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/explain/page"
	"faultlab/labs/tools/report"
	"faultlab/labs/tools/trace"
)

// An explanationJSON is the output of lab explain --json. Steps are numbered from 1, as in the text and on the page.
type explanationJSON struct {
	Verdict   history.Verdict `json:"verdict"`
	Folder    string          `json:"folder"`
	Page      string          `json:"page,omitempty"`
	Violation *violationJSON  `json:"violation,omitempty"`
	Findings  []findingJSON   `json:"findings,omitempty"`
	Steps     []stepJSON      `json:"steps,omitempty"`
	Contrast  *contrastJSON   `json:"contrast,omitempty"`
	Faults    []faultJSON     `json:"faults,omitempty"`
	Certainty *certaintyJSON  `json:"certainty,omitempty"`
	Bug       *bugJSON        `json:"bug,omitempty"`
	Notes     []string        `json:"notes,omitempty"`
	Next      []string        `json:"next,omitempty"` // commands to try
}

type violationJSON struct {
	ID        string `json:"id,omitempty"` // absent if a crash is explained
	Name      string `json:"name,omitempty"`
	Statement string `json:"statement,omitempty"`
	Reason    string `json:"reason"`
	Ops       []int  `json:"ops,omitempty"`
}

type findingJSON struct {
	Text         string `json:"text"`
	Steps        []int  `json:"steps,omitempty"`
	Circumstance bool   `json:"circumstance,omitempty"`
}

type stepJSON struct {
	Number  int              `json:"number"`
	At      time.Duration    `json:"at_ns"`
	Kind    explain.StepKind `json:"kind"`
	Lanes   []string         `json:"lanes,omitempty"`
	Text    string           `json:"text"`
	Key     bool             `json:"key"`
	Site    []trace.Frame    `json:"site,omitempty"`
	Changes []string         `json:"changes,omitempty"`
}

// A contrastJSON numbers the steps of each list from 1.
type contrastJSON struct {
	At      time.Duration `json:"at_ns"`
	Node    string        `json:"node"`
	Before  []stepJSON    `json:"before,omitempty"`
	With    []stepJSON    `json:"with,omitempty"`
	Without []stepJSON    `json:"without,omitempty"`
}

type faultJSON struct {
	history.Window
	Kept   bool         `json:"kept"`
	Need   explain.Need `json:"need"`
	Reason string       `json:"reason,omitempty"`
	shareJSON
}

type shareJSON struct {
	Failed int `json:"runs_failed"`
	Runs   int `json:"runs"`
}

type certaintyJSON struct {
	Summary string        `json:"summary"`
	From    time.Duration `json:"from_ns"`
	To      time.Duration `json:"to_ns"`
	Points  []pointJSON   `json:"points"`
}

type pointJSON struct {
	At      time.Duration `json:"at_ns"`
	Planned shareJSON     `json:"planned"`
	Calm    shareJSON     `json:"calm"`
}

type bugJSON struct {
	Name   string      `json:"name"`
	About  string      `json:"about"`
	Places []placeJSON `json:"places,omitempty"`
}

type placeJSON struct {
	File     string `json:"file"`
	Function string `json:"function"`
	Code     string `json:"code"`
}

func newExplanationJSON(x *explain.Explanation, folder string) explanationJSON {
	j := explanationJSON{Verdict: x.Original.Verdict, Folder: folder}
	if folder != "" {
		j.Page = filepath.Join(folder, report.ExplanationFile)
	}
	j.Notes = page.Notes(x)
	if v := x.Violation; page.Failed(x) {
		j.Violation = &violationJSON{v.ID, v.Name, v.Statement, page.Reason(x), v.Ops}
	}
	for _, f := range x.Story.Findings {
		var numbers []int
		for _, i := range f.Steps {
			numbers = append(numbers, i+1)
		}
		j.Findings = append(j.Findings, findingJSON{f.Text, numbers, f.Circumstance})
	}
	j.Steps = stepsJSON(x.Story.Steps)
	if c := x.Contrast; c != nil {
		j.Contrast = &contrastJSON{c.At, c.Node, stepsJSON(c.Before), stepsJSON(c.With), stepsJSON(c.Without)}
	}
	for _, f := range x.Faults {
		j.Faults = append(j.Faults, faultJSON{f.Window, f.Kept, f.Need, f.Reason, shareJSON{f.Failed, f.Runs}})
	}
	if c := x.Certainty; c != nil {
		j.Certainty = &certaintyJSON{Summary: c.Summary, From: c.From, To: c.To}
		for _, p := range c.Points {
			j.Certainty.Points = append(j.Certainty.Points, pointJSON{p.At, shareJSON(p.Planned), shareJSON(p.Calm)})
		}
	}
	if b := x.Bug; b != nil {
		j.Bug = &bugJSON{Name: b.Name, About: b.About}
		for _, p := range b.Places {
			j.Bug.Places = append(j.Bug.Places, placeJSON{p.File, p.Function, p.Code})
		}
	}
	return j
}

func stepsJSON(steps []explain.Step) (all []stepJSON) {
	for i, s := range steps {
		all = append(all, stepJSON{i + 1, s.At, s.Kind, s.Lanes, s.Text, s.Key, s.Site, s.Changes})
	}
	return all
}
