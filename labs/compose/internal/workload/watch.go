package workload

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
)

// Delete deletes a key. Its name is exported only because delete is a built-in function.
type Delete struct {
	Key int64 `json:"key"`
}

// revised is the reply to a write or a delete.
type revised struct {
	Value struct {
		Revision int64 `json:"revision"` // 0 if a delete changed nothing
	} `json:"value"`
}

type compact struct {
	Revision int64 `json:"value"`
}

type watch struct {
	After      int64 `json:"value"`
	WaitMillis int64 `json:"wait_ms"`
	// Follower is the index of the client plus 1 if it follows the feed of one node, and otherwise 0.
	Follower int `json:"follower,omitempty"`
}

// delivered is the reply to a successful watch. Its list of events may be empty.
type delivered struct {
	Events []feedEvent `json:"value"`
}

// compacted is the reply to a watch whose events were discarded.
type compacted struct {
	Value string `json:"value"` // always compactedWord
}

const compactedWord = "compacted"

// A feedEvent is a revision, a key and a value. The value of a delete is nil.
type feedEvent [3]*int64

// reached returns the highest revision among the events, but at least the revision passed in.
func (d delivered) reached(after int64) int64 {
	for _, e := range d.Events {
		after = max(after, *e[0])
	}
	return after
}

// The consistency models of the change feed.
const (
	everyChange = "complete"   // the feed has every change
	coalescing  = "coalescing" // the feed may omit a change that a later change of the key replaced
)

func changeFeed() definition {
	return definition{
		name:    "watch",
		aliases: []string{"change-feed", "changefeed", "watches", "cdc"},
		about:   "A change feed delivers every change once, in the order of its revisions.",
		functions: []Function{
			{Name: "write", Params: []Param{{"key", Integer}, {"value", Integer}}, Writing: true,
				About: "Set the key to the value, and return the revision of that change."},
			{Name: "watch", Params: []Param{{"after", Integer}, {"wait_ms", Integer}},
				About: `Return the next events after that revision as [revision, key, value] lists, or "compacted". ` +
					"Wait up to wait_ms for the first event."},
			{Name: "delete", Params: []Param{{"key", Integer}}, Writing: true, Optional: true,
				About: "Delete the key and return the revision of that change, or null if nothing changed."},
			{Name: "compact", Params: []Param{{"revision", Integer}}, Writing: true, Optional: true,
				About: "Discard the events before the revision."},
		},
		bodies: []any{write{}, Delete{}, revised{}, compact{}, watch{}, delivered{}, compacted{}},
		models: []string{everyChange, coalescing},
		options: []option{
			keysOption(), {"compact_every", wholeSeconds, 5, 1, 86400}, {"retries", boolean, 1, 0, 1}, settleOption(),
		},
		varies: variation{
			mix: true, idleWriters: true, optional: "delete compact", values: true, grows: true, boundaries: always,
		},
		call: func(body any) (string, []any) {
			switch in := body.(type) {
			case write:
				return "write", []any{in.Key, stored(in.Value)}
			case Delete:
				return "delete", []any{in.Key}
			case compact:
				return "compact", []any{in.Revision}
			}
			return "watch", []any{body.(watch).After, body.(watch).WaitMillis}
		},
		reply:      feedReply,
		probe:      func(settings) any { return watch{WaitMillis: 1} },
		class:      feedClass,
		generator:  feedGenerator,
		finisher:   newFinalWatches,
		agreement:  feedsAgree,
		guarantees: feedGuarantees,
	}
}

func feedClass(body any) class {
	switch body.(type) {
	case watch:
		return reads
	case compact:
		return others
	}
	return writes
}

func feedReply(body any, raw json.RawMessage) (any, error) {
	v := decode(raw)
	switch body.(type) {
	case compact:
		return acknowledge(raw)
	case watch:
		return watchReply(v)
	}
	var out revised
	revision, ok := storedValue(v)
	if ok && revision != nil && *revision > 0 {
		out.Value.Revision = *revision
		return out, nil
	}
	if _, deletes := body.(Delete); !deletes {
		return nil, errors.New("it must return the revision of the change, a positive integer")
	}
	if ok && revision == nil || v == any(false) {
		return out, nil
	}
	return nil, errors.New("it must return the revision of the change, a positive integer, or null if nothing changed")
}

func watchReply(v any) (any, error) {
	if text, ok := v.(string); ok && strings.EqualFold(text, compactedWord) {
		return compacted{compactedWord}, nil
	}
	items, ok := v.([]any)
	if !ok && v != nil {
		return nil, errors.New(`it must return a list of events, or "compacted"`)
	}
	out := delivered{make([]feedEvent, len(items))}
	for i, item := range items {
		if parts, _ := item.([]any); len(parts) == 3 {
			revision, hasRevision := integer(parts[0])
			key, hasKey := integer(parts[1])
			if value, hasValue := storedValue(parts[2]); hasRevision && hasKey && hasValue {
				out.Events[i] = feedEvent{&revision, &key, value}
				continue
			}
		}
		return nil, fmt.Errorf("an event must be the integers [revision, key, value], with a null value for a delete, and not %s",
			abbreviate(encode(item)))
	}
	return out, nil
}

// revisionOf returns the revision of an acknowledged change, and 0 for any other operation.
func revisionOf(op *history.Op) int64 {
	out, _ := op.Out.(revised)
	return out.Value.Revision
}

func feedView(op *history.Op) (checker.FeedOp, bool) {
	switch in := op.In.(type) {
	case write:
		return checker.FeedOp{Change: &checker.FeedEvent{Revision: revisionOf(op), Key: decimal(in.Key), Value: decimal(in.Value)}}, true
	case Delete:
		return checker.FeedOp{Change: &checker.FeedEvent{Revision: revisionOf(op), Key: decimal(in.Key)}}, true
	case compact:
		return checker.FeedOp{Compact: &in.Revision}, true
	}
	out, _ := op.Out.(delivered)
	w := checker.FeedOp{After: op.In.(watch).After, Events: make([]checker.FeedEvent, len(out.Events))}
	_, w.Compacted = op.Out.(compacted)
	for i, e := range out.Events {
		w.Events[i] = checker.FeedEvent{Revision: *e[0], Key: decimal(*e[1])}
		if e[2] != nil {
			w.Events[i].Value = decimal(*e[2])
		}
	}
	return w, true
}

func feedGuarantees(s settings) []labs.Guarantee {
	feed := checker.Feed{
		View: feedView, Coalescing: s.Consistency == coalescing, SelfCompacting: !s.defines("compact"),
	}
	results := &labs.Facts[history.Result]{Of: func(h *history.History) history.Result { return feed.Check(h) }}
	var all []labs.Guarantee
	addGuarantee := func(id, name, statement string, anomalies ...string) {
		feed.Anomalies = append(feed.Anomalies, anomalies...)
		all = append(all, guarantee(id, name, statement, results.Judge(func(r history.Result) history.Result {
			examples, _ := r.Evidence["examples"].(map[string]history.Result)
			for _, anomaly := range anomalies {
				if example, found := examples[anomaly]; found {
					return example
				}
			}
			if r.Verdict == history.Fail {
				return history.Passed("found no %s anomaly", strings.Join(anomalies, " or "))
			}
			return r
		})))
	}
	ordered := []string{checker.FeedBackwards, checker.FeedDuplicate}
	if s.values["retries"] == 0 {
		ordered = append(ordered, checker.FeedReapplied)
	}
	addGuarantee("C1", "ordered-events", "A watch delivers events in revision order, and never repeats an event.", ordered...)
	addGuarantee("C2", "no-gaps", "A watch skips no event after the revision from which it resumes, unless it reports a compaction.",
		checker.FeedGap)
	addGuarantee("C3", "real-events", "Every event that a watch delivers is a change that a client made.", checker.FeedInvented)
	addGuarantee("C4", "same-events", "All watchers and writers agree on the events of a revision.", checker.FeedDisagreement)
	addGuarantee("C5", "ordered-revisions", "The revisions of acknowledged changes never decrease in real time.", checker.FeedRevision)
	if !feed.SelfCompacting {
		addGuarantee("C6", "real-compactions", "A watch reports a compaction only for a compacted revision.", checker.FeedCompaction)
	}
	return append(all, guarantee("W1", "all-delivered",
		"After the last fault is healed, the change feed delivers every acknowledged change that was not compacted.",
		checker.Func(func(h *history.History) history.Result { return checkDelivery(feed, s.settle(), h) })))
}
