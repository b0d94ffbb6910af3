// This file is the part of the kit that every stage uses. guide.md describes it, and you do not need to change it.

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"os"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A Cluster is this node, together with the layout of all nodes.
type Cluster struct {
	*Node
	Groups  map[string][]string // members by group
	Regions map[string]string   // region by group
	Group   string              // this node's group

	// Only the Raft project sets these fields.
	Monitored bool       // Report sends the state to lab
	Snapshots *Snapshots // nil if the log must not be compacted

	reported atomic.Value  // the last RaftState
	started  chan struct{} // closed when start has returned
	answered sync.Map      // by group, the index of the member that last answered Ask
}

// Serve runs the node. It handles init and layout, and calls start once before it acknowledges layout.
// start registers handlers, opens logs and starts goroutines. It must not wait for other nodes or for Submit.
func Serve(start func(c *Cluster)) {
	log.SetFlags(0) // lab adds the time to each line
	c := &Cluster{Node: NewNode(), started: make(chan struct{})}
	type layout struct {
		Groups  map[string][]string
		Regions map[string]string
	}
	var once sync.Once
	Handle(c, "layout", func(_ string, l layout) (Body, error) {
		once.Do(func() {
			c.Groups, c.Regions = l.Groups, l.Regions
			for group, members := range l.Groups {
				if slices.Contains(members, c.ID) {
					c.Group = group
				}
			}
			start(c)
			close(c.started)
		})
		return Body{"type": "layout_ok"}, nil
	})
	c.Run()
}

// Handle registers the handler of a message type. Call it in start. The body of each message is decoded into an R, and
// f runs in its own goroutine. f returns the reply, an error, or nil and nil for no reply.
func Handle[R any](c *Cluster, kind string, f func(from string, request R) (Body, error)) {
	kitCheckFields[R]()
	c.Handle(kind, func(m Message) (Body, error) {
		defer kitExitOnPanic("the handler of", kind)
		request, isBody := any(m.Body).(R)
		if !isBody {
			if err := json.Unmarshal(kitEncode(m.Body), &request); err != nil {
				return nil, &Error{Malformed, fmt.Sprintf("cannot decode %s: %v", kind, err)}
			}
		}
		return f(m.Src, request)
	})
}

// Ask sends a request to the members of a group in turn, until one replies or wait is over. It moves on to the next member
// after 200 ms, or after Unavailable, Timeout or Crash. Several members may execute the request, so it must be idempotent.
//
// The error is an *Error. It is definite only if it answers the only attempt. Otherwise it is Timeout.
func Ask[R any](c *Cluster, group string, request Body, wait time.Duration) (R, error) {
	var none R
	members := c.Groups[group]
	if len(members) == 0 {
		log.Fatalf("Ask: there is no group %q", group)
	}
	first := max(slices.Index(c.Groups[c.Group], c.ID), 0) % len(members) // spreads the load over the members
	if last, ok := c.answered.Load(group); ok {
		first = last.(int)
	}

	type answer struct {
		member int
		reply  Body
		err    error
	}
	answers, done := make(chan answer), make(chan struct{})
	defer close(done)
	deadline := time.Now().Add(wait)
	why := "no reply"
	for attempt := 0; time.Until(deadline) > 0; attempt++ {
		member := (first + attempt) % len(members)
		go func() {
			reply, err := c.Call(members[member], request, time.Until(deadline))
			select {
			case answers <- answer{member, reply, err}:
			case <-done:
			}
		}()
		next := time.After(min(200*time.Millisecond, time.Until(deadline)))
		for waiting := true; waiting; {
			select {
			case <-next:
				waiting = false
			case a := <-answers:
				var e *Error
				if errors.As(a.err, &e) && (e.Code == Unavailable || e.Code == Timeout || e.Code == Crash) {
					why = e.Error()
					waiting = attempt+1 >= len(members) // only the first round moves on without a delay
					continue
				}
				c.answered.Store(group, a.member)
				if a.err == nil {
					return Decode[R](a.reply), nil
				}
				if attempt == 0 {
					return none, a.err
				}
				return none, &Error{Timeout, fmt.Sprintf("group %s: %v, but another attempt may have succeeded", group, e)}
			}
		}
	}
	return none, &Error{Timeout, fmt.Sprintf("group %s: %s", group, why)}
}

// Decode converts a Body, or any value that can be encoded as JSON, into a T. The result shares no memory with v.
// The node exits if v does not fit T.
func Decode[T any](v any) T { return kitDecode[T](kitEncode(v)) }

// A RaftState is the state that a node of the Raft project reports to lab.
type RaftState struct {
	Term                    int
	Vote, Leader            string // in Term; "" for none
	LastIndex, LastTerm     int    // of the last entry of the log
	CommitIndex, CommitTerm int    // of the last entry that is known to be committed
}

// Report sends the state to lab if it has changed. Outside the Raft project it does nothing.
func (c *Cluster) Report(s RaftState) {
	if !c.Monitored || c.reported.Load() == s {
		return
	}
	c.reported.Store(s)
	c.mu.Lock()
	defer c.mu.Unlock()
	// Reports are frequent, and this is faster than Send.
	fmt.Fprintf(c.out, `{"src":%q,"dest":"monitor","body":{"type":"state","msg_id":1,"node":%q,"term":%d,"vote":%q,`+
		`"leader":%q,"last_index":%d,"last_term":%d,"commit_index":%d,"commit_term":%d}}`+"\n",
		c.ID, c.ID, s.Term, s.Vote, s.Leader, s.LastIndex, s.LastTerm, s.CommitIndex, s.CommitTerm)
	c.out.Flush()
}

// Reported returns the state of the last report.
func (c *Cluster) Reported() RaftState {
	s, _ := c.reported.Load().(RaftState)
	return s
}

func (c *Cluster) monitor(report Body) {
	report["msg_id"], report["node"] = 1, c.ID
	c.Send("monitor", report)
}

// Snapshots describes a state machine that can be saved and restored. The applier calls its functions.
type Snapshots struct {
	Every   int // committed entries between two snapshots
	Save    func() string
	Restore func(state string)
}

// ReplaceLog closes a log, replaces its content with the lines, and returns the reopened log. After a crash, the file has
// either all old lines or all new lines.
func ReplaceLog(old *Log, lines ...Body) *Log {
	name := old.file.Name()
	file, err := os.Create(name + ".new")
	if err == nil {
		(&Log{file: file}).Append(lines...)
		err = errors.Join(file.Close(), old.file.Close(), os.Rename(name+".new", name), syncFolderOf(name))
	}
	if err == nil {
		file, err = os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
	}
	if err != nil {
		log.Fatalf("replace %s: %v", name, err)
	}
	return &Log{file: file}
}

func kitEncode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		log.Fatalf("cannot encode a %T as JSON: %v", v, err)
	}
	return text
}

func kitDecode[T any](text []byte) (v T) {
	if err := json.Unmarshal(text, &v); err != nil {
		log.Fatalf("cannot decode %.200s into a %T: %v", text, v, err)
	}
	return v
}

// kitCheckFields exits if T is a struct with a field that JSON would silently drop.
func kitCheckFields[T any]() {
	t := reflect.TypeFor[T]()
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		if f := t.Field(i); !f.IsExported() && !f.Anonymous && f.Tag.Get("json") != "-" {
			log.Fatalf("JSON ignores the field %s of %v: start its name with a capital letter", f.Name, t)
		}
	}
}

// kitExitOnPanic prints the calls that led to a panic, and then its cause. A verdict quotes only the end of the log, so the list
// leaves out the calls of the kit and of the standard library.
func kitExitOnPanic(where, input string) {
	cause := recover()
	if cause == nil {
		return
	}
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	stack := ""
	for f, more := frames.Next(); more; f, more = frames.Next() {
		if file := path.Base(f.File); strings.HasPrefix(f.Function, "main.") && file != "project.go" && file != "node.go" {
			stack = fmt.Sprintf("at %s:%d in %s\n%s", file, f.Line, f.Function, stack)
		}
	}
	log.Fatalf("%s%s %.200s panicked: %v", stack, where, input, cause)
}

// A kitApplier is the half of a Replica that does not depend on the consensus algorithm. It calls apply for committed
// commands, and passes each result to the Submit that waits for it. Commands are JSON text until they are applied.
type kitApplier[C, R any] struct {
	c     *Cluster
	apply func(C) R
	state sync.Mutex // held during apply and View

	mu      sync.Mutex // guards the fields below
	more    *sync.Cond // signals that queue has grown
	queue   []kitJob
	applied int
	prefix  string // makes the ids of this process differ from those of all others, including earlier ones of this node
	lastID  int
	results map[string]chan R // by command id
}

type kitCommand struct {
	ID   string `json:"id"`
	Text string `json:"command"`
}

// A kitJob is a command to apply, or a function to call between two commands.
type kitJob struct {
	kitCommand
	call func()
}

func kitNewApplier[C, R any](c *Cluster, apply func(C) R) *kitApplier[C, R] {
	kitCheckFields[C]()
	a := &kitApplier[C, R]{c: c, apply: apply, results: map[string]chan R{}}
	a.prefix = fmt.Sprintf("%s-%x-", c.ID, rand.Int63n(1<<48))
	a.more = sync.NewCond(&a.mu)
	go func() {
		<-c.started
		go a.watch()
		a.run()
	}()
	return a
}

// submit gives a command a unique id, calls propose, and waits until the command has been applied.
func (a *kitApplier[C, R]) submit(command C, wait time.Duration, propose func(kitCommand)) (R, error) {
	timeout := time.After(wait)
	text, result := string(kitEncode(command)), make(chan R, 1)
	a.mu.Lock()
	a.lastID++
	id := fmt.Sprint(a.prefix, a.lastID)
	a.results[id] = result
	a.mu.Unlock()
	propose(kitCommand{id, text})
	select {
	case r := <-result:
		return r, nil
	case <-timeout:
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.results, id)
		var none R
		return none, &Error{Timeout, "the command was not applied in time; it may still be applied"}
	}
}

// awaited reports whether a Submit still waits for the command.
func (a *kitApplier[C, R]) awaited(id string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.results[id] != nil
}

// committed queues the next command of the log. It does not wait for apply.
func (a *kitApplier[C, R]) committed(command kitCommand) { a.enqueue(kitJob{kitCommand: command}) }

// snapshot queues a call of done with the state that results from the commands queued so far.
func (a *kitApplier[C, R]) snapshot(done func(state string)) {
	a.enqueue(kitJob{kitCommand{Text: "a snapshot"}, func() {
		var state string
		a.view(func() { state = a.c.Snapshots.Save() })
		done(state)
	}})
}

// restore queues the replacement of the state with a snapshot.
func (a *kitApplier[C, R]) restore(state string) {
	a.enqueue(kitJob{kitCommand{Text: "a snapshot"}, func() { a.view(func() { a.c.Snapshots.Restore(state) }) }})
}

func (a *kitApplier[C, R]) enqueue(job kitJob) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.queue = append(a.queue, job)
	a.more.Signal()
}

func (a *kitApplier[C, R]) view(f func()) {
	a.state.Lock()
	defer a.state.Unlock()
	f()
}

func (a *kitApplier[C, R]) run() {
	a.mu.Lock()
	for {
		for len(a.queue) == 0 {
			a.more.Wait()
		}
		command := a.queue[0]
		a.mu.Unlock()
		result := a.do(command)
		a.mu.Lock()
		a.queue, a.applied = a.queue[1:], a.applied+1
		if waiter := a.results[command.ID]; waiter != nil {
			waiter <- result
			delete(a.results, command.ID)
		}
	}
}

func (a *kitApplier[C, R]) do(job kitJob) (result R) {
	defer kitExitOnPanic("apply of", job.Text)
	if job.call != nil {
		job.call()
	} else {
		a.view(func() { result = a.apply(kitDecode[C]([]byte(job.Text))) })
	}
	return result
}

// watch exits if a command is stuck. It counts its own wake-ups, so a pause of the whole process does not count.
func (a *kitApplier[C, R]) watch() {
	for applied, stuck := 0, 0; ; {
		time.Sleep(time.Second)
		a.mu.Lock()
		if len(a.queue) == 0 || a.applied != applied || a.queue[0].call != nil { // a call may wait for a stalled disk
			applied, stuck = a.applied, 0
		} else if stuck++; stuck == 5 {
			log.Fatalf("apply of %.200s has been blocked for 5 s: apply and View must not call Submit, View, Ask or Call, "+
				"or wait for a lock that is held during such a call", a.queue[0].Text)
		}
		a.mu.Unlock()
	}
}
