package docker

import "time"

// JobFinished is the event of a service that exited with status 0 after start-up, and that lab takes for a one-shot
// job although the file does not declare it as one; see ComposeOptions.PossibleJobs.
type JobFinished struct {
	Ran      time.Duration `json:"ran_ns"`
	LastLine string        `json:"last_line,omitempty"`
}

// Notice describes the event, without the name of the service.
func (JobFinished) Notice() string { return "finished with status 0" }

// AsJob returns the event for this exit if the service counts as a finished job.
func (e Exited) AsJob() JobFinished {
	job := JobFinished{Ran: e.Ran}
	lines := e.ownLines()
	if len(lines) > 0 {
		job.LastLine = string(short([]byte(lines[len(lines)-1])))
	}
	return job
}
