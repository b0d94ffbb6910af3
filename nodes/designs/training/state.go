package training

import (
	"slices"
	"strconv"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const longest = 10000 // the maximum number of steps in a job

// NoJob is the reason for rejecting a request that names an unknown job.
const NoJob = "there is no such job"

// A state is the state machine that the coordinators replicate.
type state struct {
	bug        string
	Jobs       []job
	Workers    int // the maximum number of workers for a job
	Resizes    int // the number of Resize requests applied so far
	Generation int
	Job        int        // the job of the current generation, from 1; 0 before the first generation
	Hosts      []nodes.ID // the worker that hosts each rank
	Lives      []uint64
}

type job struct {
	Submit
	Saved int      // the step of the last complete checkpoint
	Sums  []uint64 // the checksums of that checkpoint's chunks
}

func (j *job) done() bool { return j.Saved == j.Steps }

func name(number int) string { return "j" + strconv.Itoa(number) }

// named returns the job with the given name, or nil.
func (s *state) named(job string) *job {
	for i := range s.Jobs {
		if name(i+1) == job {
			return &s.Jobs[i]
		}
	}
	return nil
}

// turn returns the number of the job that should run: the oldest unfinished job of the highest priority. It returns 0 if
// all jobs are finished.
func (s *state) turn() (number int) {
	for i := range s.Jobs {
		if j := &s.Jobs[i]; !j.done() && (number == 0 || j.Priority > s.Jobs[number-1].Priority && s.bug != inOrder) {
			number = i + 1
		}
	}
	return number
}

// Do applies a log entry: a Submit or Resize from a client, or a Form or Whole from the leader.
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
			return replicated.Done{} // another leader has already started this generation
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

// wrong returns the reason why the request is invalid, or "" if it is valid.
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

// Read treats no request as read-only. Only the leader knows a job's progress, so leader.Asked answers Status.
func (s *state) Read(any) (answer any, reads bool) { return nil, false }
