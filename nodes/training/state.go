package training

import (
	"slices"
	"strconv"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const longest = 10000 // steps of a job

// NoJob is why nobody can be told of a job.
const NoJob = "there is no such job"

// A state is what the coordinators replicate.
type state struct {
	bug        string
	Jobs       []job
	Workers    int // that a job may have
	Resizes    int // so far
	Generation int
	Job        int        // whose generation it is, from 1; 0: there has been none
	Hosts      []nodes.ID // by rank
	Lives      []uint64
}

type job struct {
	Submit
	Saved int      // the step of its last whole checkpoint
	Sums  []uint64 // of that one's chunks
}

func (j *job) done() bool { return j.Saved == j.Steps }

func name(number int) string { return "j" + strconv.Itoa(number) }

// named returns a job, nil if there is none of that name.
func (s *state) named(job string) *job {
	for i := range s.Jobs {
		if name(i+1) == job {
			return &s.Jobs[i]
		}
	}
	return nil
}

// turn is whose turn it is: of the jobs that are not done the first one of the highest priority. 0: there is none.
func (s *state) turn() (number int) {
	for i := range s.Jobs {
		if j := &s.Jobs[i]; !j.done() && (number == 0 || j.Priority > s.Jobs[number-1].Priority && s.bug != inOrder) {
			number = i + 1
		}
	}
	return number
}

// Do takes a job, or what the leader has found out.
func (s *state) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Submit:
		if why := b.wrong(); why != "" {
			return replicated.Refused{Why: why}
		}
		if i := slices.IndexFunc(s.Jobs, func(j job) bool { return j.ID == b.ID }); i >= 0 {
			if s.Jobs[i].Submit != b {
				return replicated.Refused{Why: "this id belongs to job " + name(i+1) + ", which has other parameters"}
			}
			env.Reached("training: a job was submitted again")
			return Accepted{name(i + 1)}
		}
		s.Jobs = append(s.Jobs, job{Submit: b})
		env.Emit(Queued{name(len(s.Jobs)), b.Priority})
		return Accepted{name(len(s.Jobs))}
	case Resize:
		if b.Workers < Fewest || b.Workers > Most {
			return replicated.Refused{Why: "a job has 4 to 12 workers"}
		}
		s.Workers = b.Workers
		s.Resizes++
		env.Emit(Resized{b.Workers, s.Resizes})
	case Form:
		if b.Generation != s.Generation+1 {
			return replicated.Done{} // another leader was first
		}
		s.Generation, s.Job, s.Hosts, s.Lives = b.Generation, b.Job, b.Hosts, b.Lives
		j := &s.Jobs[b.Job-1]
		env.Emit(Formed{Generation: b.Generation, Job: name(b.Job), Task: j.Submit, From: j.Saved, Hosts: b.Hosts, Lost: b.Lost})
	case Whole:
		if b.Generation != s.Generation || b.Step <= s.Jobs[s.Job-1].Saved {
			return replicated.Done{}
		}
		j := &s.Jobs[s.Job-1]
		j.Saved, j.Sums = b.Step, b.Sums
		env.Emit(Kept{b.Generation, name(s.Job), b.Step, b.Sums})
	}
	return replicated.Done{}
}

// wrong says why a job cannot be done.
func (b Submit) wrong() string {
	switch {
	case b.ID == "":
		return "a job has an id"
	case b.Steps < 1 || b.Steps > longest:
		return "a job has 1 to 10000 steps"
	case b.Exchange != "ring" && b.Exchange != "servers":
		return "gradients are added up in a ring or by servers"
	}
	return ""
}

// Read answers nothing: the leader alone knows how far a job is.
func (s *state) Read(any) (answer any, reads bool) { return nil, false }
