package queuestages

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project/queuestages/msg"
	"faultlab/nodes"
)

// reply returns a plausible reply. Each shard has one record, and each member owns A/0 in generation 1.
func reply(in any) any {
	switch in.(type) {
	case msg.Send:
		return msg.SendOK{Seq: 1}
	case msg.Join:
		return msg.Assigned{Generation: 1, Shards: []msg.Cursor{{Shard: "A/0"}}}
	case msg.Leave:
		return msg.Assigned{Generation: 1}
	case msg.Commit:
		return msg.Committed{}
	case Promote:
		return Promoted{}
	case Report:
		return Reported{Epoch: 1}
	}
	return msg.Records{}
}

// generate returns the operations of one run of a stage.
func generate(stage int, seed uint64) (ops []history.Op) {
	s, r := setups()[stage-1], rand.New(rand.NewPCG(seed, 0))
	w := newWorkload(s, r)
	var homes []nodes.ID
	for _, g := range s.cluster {
		homes = append(homes, g.Members...)
	}
	var now time.Duration
	for _, phase := range []history.Phase{history.WarmUp, history.Safety, history.Recovery, history.Final} {
		for i := range 9 * 30 {
			member := nodes.Member{ID: nodes.ID(fmt.Sprint("c", 1+i%9)), Zone: string(homes[i%9%len(homes)])}
			c := &labs.Client{Member: member, Rand: r}
			now += 25 * time.Millisecond
			if request, ok := w.Next(c, phase); ok {
				op := history.Op{
					Node: string(request.To[0]), In: request.Body, Out: reply(request.Body),
					Call: now, Return: now, Phase: phase, Outcome: history.OK,
				}
				w.Done(c, &op)
				ops = append(ops, op)
			}
		}
	}
	return ops
}

// shapes names the rare properties of the requests of a run.
func shapes(t *testing.T, s setup, ops []history.Op) map[string]bool {
	found := map[string]bool{}
	note := func(shape string, has bool) { found[shape] = found[shape] || has }
	sends, regions, leftEarly := map[recordID]msg.Send{}, map[recordID]string{}, map[string]bool{}
	groups, members, names := map[string]bool{}, map[consumerID]bool{}, map[string]string{}
	promoted := ""
	for _, op := range ops {
		kind := strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T", op.In), "msg."))
		if c, fenced := claimOf(op.In); fenced {
			member := members[consumerID{c.group, c.member}]
			note(kind+" in generation 0", member && c.generation == 0)
			note(kind+" in a future generation", member && c.generation > 1)
			note(kind+" of a stranger", groups[c.group] && !member)
			note(kind+" in an unknown group", !groups[c.group])
		}
		switch in := op.In.(type) {
		case msg.Send:
			id := recordID{in.Producer, in.Number}
			if first, retry := sends[id]; retry && first != in {
				t.Errorf("%s was sent as %+v and as %+v", id, first, in)
			}
			note("retry in the other region", regions[id] != "" && regions[id] != s.groupAt(&op))
			sends[id], regions[id] = in, s.groupAt(&op)
			note("value over 4 KiB", len(in.Value) > 4<<10 && len(in.Value) < 64<<10)
			note("value over 64 KiB", len(in.Value) > 64<<10)
			note("value with NUL", strings.Contains(in.Value, "\x00"))
		case msg.Read, msg.Poll:
			read := asRead(in)
			note(kind+" of 13 to 99", read.Max > 12 && read.Max < 100)
			note(kind+" of over 100", read.Max > 100)
			note(kind+" far beyond the end", read.After > len(ops))
		case msg.Join:
			note("name in two groups", names[in.Member] != "" && names[in.Member] != in.Group)
			groups[in.Group], members[consumerID{in.Group, in.Member}], names[in.Member] = true, true, in.Group
			note("join after an early leave", leftEarly[in.Group])
		case msg.Leave:
			leftEarly[in.Group] = !groups[in.Group]
			note("final leave in an unknown group", !groups[in.Group] && op.Phase == history.Final)
		case msg.Commit: // no poll returns a record
			note("commit beyond the polls", in.Seq > 0 && in.Generation == 1 && members[consumerID{in.Group, in.Member}])
			if in.Seq > 1 {
				t.Errorf("%+v is beyond the end", in)
			}
		case Promote:
			if promoted != "" && promoted != in.Home {
				t.Error("both keyspaces are promoted")
			}
			promoted = in.Home
		case Report:
			note("report of the other keyspace", promoted != "" && in.Home != promoted)
			if s.groupAt(&op) != in.Home {
				t.Errorf("%+v goes to %s", in, op.Node)
			}
		}
	}
	return found
}

func TestClientsSendEveryShapeThatTheProtocolAllows(t *testing.T) {
	all := []string{
		"value over 4 KiB", "value over 64 KiB", "value with NUL",
		"read of 13 to 99", "read of over 100", "read far beyond the end",
	}
	for stage, own := range map[int][]string{
		1: nil,
		3: {
			"poll of 13 to 99", "poll of over 100", "poll far beyond the end", "commit beyond the polls",
			"poll in generation 0", "poll in a future generation", "poll of a stranger", "poll in an unknown group",
			"commit in generation 0", "commit in a future generation", "commit of a stranger", "commit in an unknown group",
			"name in two groups", "join after an early leave", "final leave in an unknown group",
		},
		4: {"retry in the other region"},
		5: {"retry in the other region", "report of the other keyspace"},
	} {
		missing := slices.Concat(all, own)
		for seed := range uint64(60) {
			found := shapes(t, setups()[stage-1], generate(stage, seed))
			missing = slices.DeleteFunc(missing, func(shape string) bool { return found[shape] })
		}
		if len(missing) > 0 {
			t.Errorf("stage %d lacks %q", stage, missing)
		}
	}
}
