package designs_test

import (
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// traced runs a design without faults, and returns its sends and writes.
func traced(t *testing.T, lab labs.Lab, o labs.Options) (events []trace.Event) {
	t.Helper()
	o.Seed, o.Nemesis, o.Knobs, o.Calm = 1, []string{"none"}, labs.KnobsDefault, time.Millisecond
	o.On, o.Record.Trace = "sim", &labs.TraceOptions{}
	o.Start = func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
	run, err := labs.Do(context.Background(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range run.Trace.Events {
		if e.Kind == nodes.ActionSend || e.Kind == nodes.ActionWrite {
			events = append(events, e)
		}
	}
	return events
}

var encoded = regexp.MustCompile(`[A-Za-z0-9+=]{40}`)

func TestEveryMessageAndWriteIsReadable(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			describe, records := lab.System.Describe, map[string]nodes.LogRecord{}
			lab.System.Describe = func(v any) (nodes.Description, bool) {
				d, ok := describe(v)
				if r, isRecord := v.(nodes.LogRecord); isRecord {
					records[d.Type] = r
				}
				return d, ok
			}
			events, reported := traced(t, lab, labs.Options{Time: time.Second, Rate: 50, Clients: 6}), map[string]bool{}
			for _, r := range records {
				checkDamaged(t, describe, r)
			}
			if typ := followed[lab.Name]; typ != "" {
				checkFollowed(t, events, typ)
			}
			for _, e := range events {
				problem := ""
				switch {
				case e.Type == "" || e.Text == "":
					problem = "has no type or no text"
				case e.Type == "record":
					problem = "is not decoded"
				case encoded.MatchString(e.Text):
					problem = "has encoded data in its text"
				case !json.Valid([]byte(e.Body)) && !strings.HasSuffix(e.Body, "…"):
					problem = "has a body that is not JSON"
				}
				if problem != "" && !reported[e.Type] {
					reported[e.Type] = true
					t.Errorf("a %s %s: name %q, type %q, text %q", e.Kind, problem, e.Name, e.Type, e.Text)
				}
			}
		})
	}
}

// checkDamaged checks that a record is still described when it is cut short or has a huge number in it.
func checkDamaged(t *testing.T, describe func(any) (nodes.Description, bool), r nodes.LogRecord) {
	t.Helper()
	whole := r.Data
	for i := range min(len(whole), 100) {
		for _, r.Data = range [][]byte{whole[:i], slices.Concat(whole[:i], []byte("\xff\xff\xff\xff\xff\x7f"), whole[i+1:])} {
			if d, ok := describe(r); !ok || d.Type == "" || d.Text == "" {
				t.Fatalf("the record %x of log %s is described as %+v", r.Data, r.Log, d)
			}
		}
	}
}

// followed names a request of each design that packs its log entries by hand.
var followed = map[string]string{"multi-master": "txn", "queue": "send", "settlement": "pay"}

// checkFollowed checks that clients' requests of a type appear unchanged in a relay, in an append and in a log record.
func checkFollowed(t *testing.T, events []trace.Event, typ string) {
	t.Helper()
	var requests []string
	found := map[string]bool{}
	for _, e := range events {
		if _, client := trace.Client(e.Node); client && e.Type == typ {
			requests = append(requests, e.Body)
		} else if !found[e.Type] && strings.Contains(e.Body, `"type":"`+typ+`"`) {
			found[e.Type] = slices.ContainsFunc(requests, func(r string) bool { return strings.Contains(e.Body, r) })
		}
	}
	for _, carrier := range []string{"relay." + typ, "MsgApp", "raft.entries"} {
		if !found[carrier] {
			t.Errorf("no %s contains a client's %s", carrier, typ)
		}
	}
}

func TestTrafficOfAnIdleClusterIsRoutine(t *testing.T) {
	const from, to = 2 * time.Second, 3 * time.Second
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			all, others, byType := 0, 0, map[string]int{}
			for _, e := range traced(t, lab, labs.Options{Time: to, Requests: []history.Op{}}) {
				// Raft's replies do not tell whether the entry or the read that they confirm is routine.
				if e.At < from || e.At >= to || e.Type == "MsgAppResp" || strings.Contains(e.Text, "confirms a read") {
					continue
				}
				if all++; !e.Routine {
					others++
					byType[e.Type]++
				}
			}
			if all == 0 || others*10 > all {
				t.Errorf("%d of %d messages and writes are not routine, and the limit is 10%%: %v", others, all, byType)
			}
		})
	}
}
