package docker

// AsJob returns the event for this exit if the service counts as a finished job; see ComposeOptions.PossibleJobs. The
// event has no policy and no gist, so no verdict blames the exit.
func (e Exited) AsJob() Exited { return Exited{Job: true, Log: e.Log, Ran: e.Ran} }

// LastLine returns the start of the last line that the process wrote, or "".
func (e Exited) LastLine() string {
	lines := e.ownLines()
	if len(lines) == 0 {
		return ""
	}
	return string(short([]byte(lines[len(lines)-1])))
}
