package queuestages

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/queuestages/msg"
)

// features returns Stage.Work and Stage.Topic.
func (s setup) features() (work, topic []project.Feature) {
	v, c := project.Values(values), s.cluster
	work = []project.Feature{v.Shared(c)}
	switch {
	case !c.Replicated():
		return work, v.Durable()
	case s.consumers:
		handedOver := project.Values(cursors).Shared(c)
		handedOver.Name, handedOver.Least = "committed cursors that a join at another node returns", 2
		return s.consumerFeatures(), []project.Feature{handedOver}
	case len(c) == 1:
		return work, v.Replicated(c, isSend)
	case s.promotion:
		return append(work, project.Successes(5, "sends that are acknowledged in epoch 2", func(op *history.Op) bool {
			out, _ := op.Out.(SendOK)
			return out.Epoch == 2
		})), nil
	}
	for _, g := range c {
		topic = append(topic, c.Alone(g.Name, "sends", isSend), c.Alone(g.Name, "reads of a mirror", s.readsMirror))
	}
	return work, topic
}

func (s setup) consumerFeatures() []project.Feature {
	return []project.Feature{
		project.Successes(5, "joins that assign a part of the shards", func(op *history.Op) bool {
			out, _ := op.Out.(msg.Assigned)
			return len(out.Shards) > 0 && len(out.Shards) < len(s.shards)
		}),
		{Name: "join that gives a member another number of shards", Least: 1, Count: reassignments},
		project.Successes(5, "polls that return records", func(op *history.Op) bool {
			_, isPoll := op.In.(msg.Poll)
			return isPoll && len(recordsOf(op).Records) > 0
		}),
		project.Successes(5, "accepted commits", func(op *history.Op) bool {
			_, isCommit := op.In.(msg.Commit)
			return isCommit
		}),
	}
}

func reassignments(h *history.History) (n int) {
	owned := map[msg.Join]int{}
	for i := range h.Ops {
		join, isJoin := h.Ops[i].In.(msg.Join)
		if out, ok := h.Ops[i].Out.(msg.Assigned); ok && isJoin {
			if before, known := owned[join]; known && before != len(out.Shards) {
				n++
			}
			owned[join] = len(out.Shards)
		}
	}
	return n
}

func cursors(op *history.Op) (written, read []string) {
	switch in := op.In.(type) {
	case msg.Commit:
		if in.Seq > 0 {
			written = []string{fmt.Sprintln(in.Group, in.Shard, in.Seq)}
		}
	case msg.Join:
		out, _ := op.Out.(msg.Assigned)
		for _, c := range out.Shards {
			read = append(read, fmt.Sprintln(in.Group, c.Shard, c.Seq))
		}
	}
	return written, read
}

func isSend(op *history.Op) bool {
	_, ok := op.In.(msg.Send)
	return ok
}

func (s setup) readsMirror(op *history.Op) bool {
	read, ok := op.In.(msg.Read)
	return ok && homeOf(read.Shard) != s.groupAt(op) && recordsOf(op).End > 0
}

// recordsOf returns the reply to a read or a poll, and the zero value for other replies.
func recordsOf(op *history.Op) msg.Records {
	out, _ := withoutEpoch(op.Out).(msg.Records)
	return out
}

func values(op *history.Op) (written, read []string) {
	if send, ok := op.In.(msg.Send); ok {
		written = []string{recordID{send.Producer, send.Number}.String()}
	}
	for _, r := range recordsOf(op).Records {
		read = append(read, recordID{r.Producer, r.Number}.String())
	}
	return written, read
}
