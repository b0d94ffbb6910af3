package graph

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// ResultsKept is the number of finished jobs whose results are kept.
const ResultsKept = 8

// The type jobs is the replicated state of the coordinator's Raft group, which is named S. It records all jobs and the
// assignment of communities to shards.
type jobs struct {
	bug    string
	Places []string // the shard of each community
	Move   *Move    // the move in progress, or nil
	Moves  int      // the number of moves started so far
	Jobs   []Job    // job n is at index n-1
}

// A Job is a computation over the whole graph. Jobs run one at a time, and each failure starts a new attempt.
type Job struct {
	ID      string
	Task    Task
	Attempt int // 0 until the job has a snapshot
	Whole   []Mark
	Steps   int // the number of steps that the job took; 0 until it ends
	Sum     uint64
	Parts   [][]byte
}

func newJobs(bug string) *jobs {
	s := &jobs{bug: bug}
	for c := range Communities {
		s.Places = append(s.Places, foundingPlace(c))
	}
	return s
}

// current returns the first unfinished job and its number, or 0 and nil if all jobs have finished.
func (s *jobs) current() (number int, j *Job) {
	for i := range s.Jobs {
		if s.Jobs[i].Steps == 0 {
			return i + 1, &s.Jobs[i]
		}
	}
	return 0, nil
}

// running returns the current job if it has the given number and is in the given attempt. Otherwise it returns nil.
func (s *jobs) running(number, attempt int) *Job {
	if n, j := s.current(); j != nil && n == number && j.Attempt == attempt {
		return j
	}
	return nil
}

func (s *jobs) named(id string) (number int) {
	return slices.IndexFunc(s.Jobs, func(j Job) bool { return j.ID == id }) + 1
}

// begin returns the point from which an attempt starts: the job's last complete checkpoint, or step 0 if it has none.
func (s *jobs) begin(j *Job) (m Mark) {
	if len(j.Whole) == 0 {
		return Mark{}
	}
	if s.bug == lastInTheList {
		return slices.MaxFunc(j.Whole, func(a, b Mark) int { return strings.Compare(strconv.Itoa(a.Step), strconv.Itoa(b.Step)) })
	}
	return j.Whole[len(j.Whole)-1]
}

// Do applies a request from the coordinator's log, and returns the reply.
func (s *jobs) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Run:
		if s.named(b.ID) == 0 {
			s.Jobs = append(s.Jobs, Job{ID: b.ID, Task: Task{What: b.What, From: b.From}})
		}
	case Shot:
		if j := s.running(b.Job, 0); j != nil {
			j.Task.At, j.Task.Dropped, j.Task.Places = b.At, b.Dropped, slices.Clone(s.Places)
			s.attempt(env, b.Job, j)
		}
	case Attempt:
		if j := s.running(b.Job, b.Number-1); j != nil {
			if b.Without {
				j.Whole = nil
			}
			s.attempt(env, b.Job, j)
		}
	case Whole:
		if n, j := s.current(); n == b.Job && b.Mark.Step > s.begin(j).Step {
			j.Whole = append(j.Whole, b.Mark)
			env.Emit(Marked{Place{n, j.Attempt, b.Mark.Step}})
		}
	case Over:
		if j := s.running(b.Job, b.Attempt); j != nil {
			j.Steps, j.Parts, j.Whole, j.Task.Places, j.Task.Dropped = b.Steps, b.Parts, nil, nil, nil
			for _, part := range b.Parts {
				readValues(part, func(v int, value []int64) { j.Sum += SumOf(v, value) })
			}
			if old := b.Job - 1 - ResultsKept; old >= 0 {
				s.Jobs[old].Parts = nil
			}
			env.Emit(Ended{Place{b.Job, b.Attempt, b.Steps}, j.Sum})
		}
	case Move:
		return s.move(b)
	case Moved:
		if s.Move != nil && b.Move == s.Moves {
			s.Places[s.Move.Community] = s.Move.To
			env.Emit(Lives{s.Move.Community, s.Move.To})
			s.Move = nil
		}
	}
	return Entered{}
}

func (s *jobs) attempt(env nodes.Env, number int, j *Job) {
	j.Attempt++
	env.Emit(Began{Place{number, j.Attempt, s.begin(j).Step}, j.Task.What, j.Task.From, j.Task.At})
}

// move starts to move a community, unless another move is in progress or a snapshot is being taken. It returns Done once
// the community is in the requested shard.
func (s *jobs) move(b Move) any {
	switch _, j := s.current(); {
	case b.Community < 0 || b.Community >= Communities || !slices.Contains(Shards, b.To):
		return replicated.Refused{Why: "there is no such community or shard"}
	case s.Move != nil:
		return replicated.NotYet{Why: "a community is on its way"}
	case s.Places[b.Community] == b.To:
		return replicated.Done{}
	case j != nil && j.Attempt == 0:
		return replicated.NotYet{Why: "a snapshot is being taken"}
	}
	s.Moves++
	s.Move = &b
	return replicated.NotYet{Why: "it is on its way"}
}

// Read answers a Result request with the job's values, or with Running until the job ends. For a job that has no
// snapshot yet, it returns a nil answer, which makes the request wait.
func (s *jobs) Read(request any) (answer any, reads bool) {
	b, reads := request.(Result)
	if !reads {
		return nil, false
	}
	n, err := strconv.Atoi(strings.TrimPrefix(b.Job, "j"))
	if err != nil || n < 1 || n > len(s.Jobs) {
		return replicated.Refused{Why: "there is no such job"}, true
	}
	j := &s.Jobs[n-1]
	switch {
	case j.Attempt == 0:
		return nil, true
	case j.Steps == 0:
		return Running{b.Job, j.Task.At}, true
	case j.Parts == nil:
		return replicated.Refused{Why: fmt.Sprint("only the last ", ResultsKept, " results are kept")}, true
	}
	r := Values{At: j.Task.At, Steps: j.Steps, Values: make([][]int64, len(b.Of))}
	for _, part := range j.Parts {
		readValues(part, func(v int, value []int64) {
			for i, asked := range b.Of {
				if asked == v {
					r.Values[i] = value
				}
			}
		})
	}
	return r, true
}
