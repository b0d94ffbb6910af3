// Package campaign distributes many runs of one lab to workers on any number of machines, over NATS JetStream. It hands out
// portions of seeds and adds up the results, counting each portion once. It knows nothing about flags and runtimes; the caller
// supplies the function that a worker runs.
package campaign

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"faultlab/internal/sites"
	"faultlab/labs"
	"faultlab/labs/internal/guidance"
)

// A Task is one unit of work: a portion of seeds, or one run to shrink.
type Task struct {
	Campaign string   `json:"campaign"`
	Number   int      `json:"number"` // of a portion, from 0; negative for a run to shrink
	Run      string   `json:"run"`    // the options that all runs share, in the caller's format
	Seed     uint64   `json:"seed"`
	Seeds    int      `json:"seeds"`
	Offset   int      `json:"offset,omitempty"` // the number of the campaign's seeds before Seed
	Vary     []uint64 `json:"vary,omitempty"`
	Promise  string   `json:"promise,omitempty"` // the violated guarantee of the run to shrink; "" if a node broke

	Signature string      `json:"signature,omitempty"` // of the group of the run to shrink
	Sites     sites.Table `json:"sites,omitempty"`     // of earlier batches, for the seeds that sweep
}

// A Result is the outcome of a Task.
type Result struct {
	Number     int       `json:"number"`
	Worker     string    `json:"worker"`
	Sum        *labs.Sum `json:"sum,omitempty"`
	Promise    string    `json:"promise,omitempty"`    // of the run that was shrunk
	Regression string    `json:"regression,omitempty"` // the smallest run; "" if it no longer failed
	Error      string    `json:"error,omitempty"`      // why the task failed; this ends the campaign

	Signature string          `json:"signature,omitempty"` // see Task
	Search    *guidance.Batch `json:"search,omitempty"`    // set by Task.Do
}

const (
	workStream   = "faultlab-work"
	resultStream = "faultlab-results"
	workPrefix   = "faultlab.work."
	resultPrefix = "faultlab.results."

	silence   = 20 * time.Second    // a task is redelivered after this long without a worker's heartbeat
	breath    = 5 * time.Second     // interval of a worker's heartbeats
	keep      = 14 * 24 * time.Hour // retention of unread messages and idle consumers
	deathsMax = 9                   // a task that has killed this many workers is not tried again
)

// buildToken returns the NATS subject token that identifies a build of lab. A task goes only to workers with the same
// build, because other builds would produce different runs.
func buildToken(build string) string {
	sum := sha256.Sum256([]byte(build))
	return hex.EncodeToString(sum[:8])
}

// Work executes the tasks of this build's campaigns until ctx ends. A task in progress is then returned to the queue at once;
// the task of a worker that dies is redelivered after a timeout. Work waits for a server that is down, and returns an
// [ErrRefused] if waiting cannot help. To serve a user's system, append Campaign.Fingerprint to build.
func Work(ctx context.Context, c *nats.Conn, name, build string, do func(context.Context, Task) (Result, error), say func(string)) (err error) {
	js, err := jetstream.New(c)
	if err != nil {
		return err
	}
	ctx, stop := watch(ctx, c)
	defer func() { err = cmp.Or(stop(), err) }()
	token, warned := buildToken(build), false
	var tasks jetstream.Consumer
	for ctx.Err() == nil {
		if tasks == nil {
			work, _, err := streams(ctx, js)
			if err == nil {
				tasks, err = consumer(ctx, work, "workers-"+token, workPrefix+token+".>")
			}
			if permanent(err) {
				return refused(err)
			}
			if err != nil {
				if !warned && c.IsConnected() && ctx.Err() == nil {
					say("waiting for JetStream: " + err.Error())
					warned = true
				}
				pause(ctx, time.Second)
				continue
			}
		}
		batch, err := tasks.Fetch(1, jetstream.FetchMaxWait(time.Second))
		if err != nil {
			tasks = nil
			pause(ctx, time.Second)
			continue
		}
		for msg := range batch.Messages() {
			every := min(breath, tasks.CachedInfo().Config.AckWait/4) // an administrator may have shortened it
			if err := work(ctx, js, msg, every, name, do, say); err != nil {
				return err
			}
		}
		if err := batch.Error(); err != nil && !errors.Is(err, nats.ErrTimeout) { // the server may have lost its consumers
			tasks = nil
			pause(ctx, time.Second)
		}
	}
	return nil
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// work executes one task, and acknowledges it once the server has the result. The parameter "every" is the heartbeat
// interval.
func work(ctx context.Context, js jetstream.JetStream, msg jetstream.Msg, every time.Duration, name string, do func(context.Context, Task) (Result, error), say func(string)) error {
	var t Task
	if err := json.Unmarshal(msg.Data(), &t); err != nil {
		say("dropped a malformed task: " + err.Error())
		return msg.Term()
	}
	if t.Seeds < 1 || t.Campaign == "" || strings.ContainsAny(t.Campaign, " \t\r\n") { // it could never be finished
		say("dropped a task without seeds or a valid campaign name")
		return msg.Term()
	}
	alive, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for pause(alive, every); alive.Err() == nil; pause(alive, every) {
			msg.InProgress()
		}
	}()
	subject, id := resultPrefix+t.Campaign, fmt.Sprintf("%s/%d", t.Campaign, t.Number)
	var r Result
	if meta, err := msg.Metadata(); err == nil && meta.NumDelivered > deathsMax {
		r.Error = fmt.Sprintf("seeds %d to %d: %d workers in a row died on this task; they may have run out of memory",
			t.Seed, t.Seed+uint64(t.Seeds)-1, deathsMax)
	} else {
		began := time.Now()
		r, err = do(ctx, t)
		if ctx.Err() != nil {
			msg.Nak()
			return nil
		}
		if err != nil {
			r.Error = err.Error()
		}
		switch {
		case r.Error != "":
			say(t.Campaign + ": " + r.Error)
		case t.Number < 0:
			say(fmt.Sprintf("%s: shrank seed %d in %s", t.Campaign, t.Seed, time.Since(began).Round(time.Millisecond)))
		default:
			say(fmt.Sprintf("%s: seeds %d to %d in %s, %d did not pass", t.Campaign, t.Seed, t.Seed+uint64(t.Seeds)-1, time.Since(began).Round(time.Millisecond), r.Sum.Runs-r.Sum.Passed))
		}
	}
	r.Number, r.Promise, r.Worker = t.Number, t.Promise, name
	r.Signature = t.Signature
	errorID := fmt.Sprint(id, "/", time.Now().UnixNano()) // or the server would drop the result of a resumed campaign
	if r.Error != "" {
		id = errorID
	}
	err := publish(ctx, js, subject, id, r)
	if permanent(err) { // such as a result above the stream's size limit, which the leader would await forever
		say(t.Campaign + ": " + err.Error())
		err = publish(ctx, js, subject, errorID, Result{Number: t.Number, Worker: name, Error: err.Error()})
	}
	if err != nil {
		return err
	}
	if ctx.Err() != nil {
		msg.Nak()
		return nil
	}
	// If the acknowledgement is lost, another worker repeats the task, and the duplicate result is ignored.
	for range 3 {
		ack, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := msg.DoubleAck(ack)
		cancel()
		if err == nil || ctx.Err() != nil {
			break
		}
	}
	return nil
}

// publish sends a message, and retries until the server has it or ctx ends. The server drops a second message with the same id
// within its deduplication window.
func publish(ctx context.Context, js jetstream.JetStream, subject, id string, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	for {
		try, cancel := context.WithTimeout(ctx, 5*time.Second)
		_, err := js.Publish(try, subject, text, jetstream.WithMsgID(id))
		cancel()
		switch {
		case err == nil || ctx.Err() != nil:
			return nil
		case permanent(err):
			return fmt.Errorf("%w a message of %d bytes: %w", ErrRefused, len(text), err)
		}
		pause(ctx, time.Second)
		streams(ctx, js) // recreate the streams if the server lost its disk
	}
}
