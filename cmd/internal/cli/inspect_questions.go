package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/state"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/trace"
	"faultlab/nodes/cluster/docker"
)

// This file answers the questions of lab inspect.

// maxUnfiltered is the longest period in which lab inspect changes compares whole states, which is slow.
const maxUnfiltered = time.Second

func (in *inspection) events(ctx context.Context) error {
	if in.saved.Traits().Deterministic {
		if err := in.prepareReplay(ctx); err != nil {
			return err
		}
	}
	list, err := in.findEvents(ctx, in.query)
	if err == nil {
		in.print.Events(list)
	}
	return err
}

// findEvents returns the events that match q, up to the limit.
func (in *inspection) findEvents(ctx context.Context, q inspect.Query) (list output.EventList, err error) {
	found := func(e trace.Event) bool {
		if len(list.Events) == in.limit {
			list.Next = &e.At
			return false
		}
		list.Events = append(list.Events, e)
		return true
	}
	if in.replay != nil {
		err = in.replay.Events(ctx, q, found)
		return list, err
	}
	t, err := labs.LoadTrace(in.dir, in.saved, in.lab)
	if err != nil {
		return list, usage.Errorf("%w", err)
	}
	for _, e := range q.Select(t) {
		if !found(e) {
			break
		}
	}
	list.Notes = t.Notes
	return list, nil
}

// prepareDesign is like prepareReplay, and fails unless lab can read the memory of the nodes.
func (in *inspection) prepareDesign(ctx context.Context) error {
	if t := in.saved.Traits(); t.Deterministic && t.UserCode() {
		return usage.Errorf("the nodes of this run are programs, whose memory lab cannot read: " +
			"use lab inspect events, read or disk")
	}
	return in.prepareReplay(ctx)
}

func (in *inspection) state(ctx context.Context) error {
	if err := in.prepareDesign(ctx); err != nil {
		return err
	}
	return in.replay.At(ctx, in.at.time, func(c *inspect.Cursor) error {
		var all []output.NodeState
		filled := 0
		for _, id := range in.members() {
			node := c.Simulator().Node(id)
			s := output.NodeState{Node: id, Down: node == nil, Entries: state.NewReader(in.filter).Read(node)}
			all, filled = append(all, s), filled+min(len(s.Entries), 1)
		}
		for i := range all {
			all[i].Entries = state.Outline(all[i].Entries, max(in.limit/max(filled, 1), 1))
		}
		in.print.States(in.at.time, all)
		return nil
	})
}

func (in *inspection) changes(ctx context.Context) error {
	if err := in.prepareDesign(ctx); err != nil {
		return err
	}
	if in.filter == (state.Filter{}) && in.query.To-in.query.From > maxUnfiltered {
		return usage.Errorf("name a --key or a --path, or a period of at most %s with --from and --to", maxUnfiltered)
	}
	var list output.StepList
	err := in.replay.Changes(ctx, in.query, in.filter, func(s inspect.Step) bool {
		if len(list.Steps) == in.limit {
			list.Next = &s.Cause.At
			return false
		}
		list.Steps = append(list.Steps, s)
		return true
	})
	if err == nil || len(list.Steps) > 0 { // after an interrupt too
		in.print.Steps(list)
	}
	return err
}

// prepareCommand returns the command of the inspection, and loads the services.
func (in *inspection) prepareCommand(ctx context.Context) (inspect.Command, error) {
	switch ids := in.members(); {
	case !in.saved.Traits().Services:
		return inspect.Command{}, usage.Errorf("a command needs the run of a compose file with --on sim")
	case len(in.command) == 0:
		return inspect.Command{}, usage.Errorf("name the command after --, as in: --node %s -- ls /", in.saved.Topology.IDs()[0])
	case len(ids) != 1:
		return inspect.Command{}, usage.Errorf("name one service with --node, such as %s", in.saved.Topology.IDs()[0])
	default:
		return inspect.Command{Node: ids[0], User: in.user, Args: in.command}, in.prepareReplay(ctx)
	}
}

// commandError returns the error of a command that has no exit status.
func commandError(command inspect.Command, at time.Duration, err error) error {
	return usage.Errorf("run %s in %s at %.3f s: %w", command.Args[0], command.Node, at.Seconds(), err)
}

func (in *inspection) exec(ctx context.Context) error {
	command, err := in.prepareCommand(ctx)
	if err != nil {
		return err
	}
	result, err := in.replay.Exec(ctx, in.at.time, command)
	if err != nil {
		return commandError(command, in.at.time, err)
	}
	in.print.Command(in.at.time, command.Node, result)
	if result.Status != 0 {
		return silentExit{result.Status}
	}
	return nil
}

// prepareRead returns the operation whose request is sent, and loads the programs.
func (in *inspection) prepareRead(ctx context.Context) (op history.Op, err error) {
	if t := in.saved.Traits(); t.Deterministic && !t.UserCode() {
		return op, usage.Errorf("lab can read the memory of a design's nodes, which tells more: use lab inspect state --key")
	}
	if err := in.prepareReplay(ctx); err != nil {
		return op, err
	}
	ops := in.saved.History.Ops
	writes := func(op history.Op) bool { return in.replay.Lab.Writes != nil && in.replay.Lab.Writes(&op) }
	switch {
	case in.op >= len(ops):
		return op, usage.Errorf("--op %d: the run has the operations 0 to %d", in.op, len(ops)-1)
	case in.op >= 0 && writes(ops[in.op]):
		return op, usage.Errorf("--op %d: that operation writes; lab inspect events --kind invoke lists the others", in.op)
	case in.op >= 0:
		return ops[in.op], nil
	}
	for _, j := range in.saved.Violations() {
		if reads := slices.DeleteFunc(in.saved.Evidence(j.Result), writes); len(reads) > 0 {
			return reads[0], nil
		}
	}
	return op, usage.Errorf("no violation cites a read, so name one with --op; lab inspect events --kind invoke lists them")
}

func (in *inspection) read(ctx context.Context) error {
	op, err := in.prepareRead(ctx)
	if err != nil {
		return err
	}
	replies, err := in.replay.Read(ctx, in.at.time, op, in.members())
	if err == nil {
		in.print.Replies(in.at.time, op.Index, replies)
	}
	return err
}

func (in *inspection) disk(ctx context.Context) error {
	if err := in.prepareReplay(ctx); err != nil {
		return err
	}
	folder, err := in.replay.CopyDisks(ctx, in.at.time, in.members(), in.folder)
	if errors.As(err, &inspect.FolderError{}) {
		return usage.Errorf("--into %s: %w", in.folder, usage.Cause(err))
	} else if err != nil {
		return err
	}
	in.print.Folder(in.at.time, folder)
	return nil
}

func (in *inspection) when(ctx context.Context) error {
	find := in.bisect
	if len(in.command) == 0 && in.filter != (state.Filter{}) {
		find = in.firstChange
	}
	found, err := find(ctx)
	if errors.Is(err, inspect.ErrNoChange) {
		in.print.NoChange(found.Before.At, found.After.At, found.Before.Text)
		return silentExit{Unknown}
	} else if err != nil {
		return err
	}
	// The command or the read takes time itself, and a message may arrive just before its effect shows.
	q := inspect.Query{From: max(0, found.Before.At-in.within.time), To: found.After.At + found.Took, Nodes: in.query.Nodes}
	if found.Step != nil {
		q.Nodes = []string{found.Step.Cause.Node}
	}
	found.EventList, err = in.findEvents(ctx, q)
	if err == nil {
		in.print.Moment(found)
	}
	return err
}

func (in *inspection) firstChange(ctx context.Context) (found output.Moment, err error) {
	if err := in.prepareDesign(ctx); err != nil {
		return found, err
	}
	err = in.replay.Changes(ctx, in.query, in.filter, func(s inspect.Step) bool {
		found.Step, found.Before.At, found.After.At = &s, s.Cause.At, s.Cause.At
		return false
	})
	if err == nil && found.Step == nil {
		found.Before.At, found.After.At = in.query.From, in.query.To
		err = inspect.ErrNoChange
	}
	return found, err
}

func (in *inspection) bisect(ctx context.Context) (found output.Moment, err error) {
	if in.within.time <= 0 {
		return found, usage.Errorf("--within must be more than 0")
	}
	var ask inspect.Question
	switch {
	case len(in.command) > 0:
		ask, err = in.commandQuestion(ctx, &found.Took)
	case !in.saved.Traits().UserCode():
		err = usage.Errorf("name a part of the state with --key or --path")
	default:
		ask, err = in.readQuestion(ctx, &found.Took)
	}
	if err == nil {
		found.Before, found.After, err = inspect.Bisect(in.query.From, in.query.To, in.within.time, ask)
		found.Skipped = found.After.At-found.Before.At > in.within.time
	}
	return found, err
}

// commandQuestion returns a function that answers with the output of the command. The function sets took.
func (in *inspection) commandQuestion(ctx context.Context, took *time.Duration) (inspect.Question, error) {
	command, err := in.prepareCommand(ctx)
	return func(at time.Duration) (string, bool, error) {
		result, err := in.replay.Exec(ctx, at, command)
		switch {
		case errors.Is(err, inspect.ErrDown):
			return "(the service is down or paused)", true, nil
		case err != nil:
			skip := errors.Is(err, docker.ErrNotRunning) || errors.Is(err, inspect.ErrTimeout)
			return "", skip, commandError(command, at, err)
		case result.Status != 0:
			result.Output += fmt.Sprintf("(exit status %d)", result.Status)
		}
		*took = result.Took
		return result.Output, false, nil
	}, err
}

// readQuestion returns a function that answers with the replies to the read. The function sets took.
func (in *inspection) readQuestion(ctx context.Context, took *time.Duration) (inspect.Question, error) {
	op, err := in.prepareRead(ctx)
	return func(at time.Duration) (string, bool, error) {
		replies, err := in.replay.Read(ctx, at, op, in.members())
		var text strings.Builder
		for _, r := range replies {
			fmt.Fprintf(&text, "%s: %s\n", r.Node, r.Text)
			if !r.TimedOut {
				*took = r.Took
			}
		}
		skip := err == nil && slices.ContainsFunc(replies, func(r inspect.Reply) bool { return r.TimedOut })
		return text.String(), skip, err
	}, err
}
