package queue

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// The limits of a request.
const (
	maxNameBytes  = 4096    // of a key, producer, consumer group or member
	maxValues     = 10_000  // of a send, and names of a delivery
	maxBatchBytes = 2 << 20 // of a send's records, each with its key and producer, and of a delivery's names

	maxRecordNameBytes = maxNameBytes + len("/18446744073709551615")
)

// validate is [replicated.Design.Validate]. It refuses the requests that are invalid in every state, except those that
// node.accept and node.describe answer with Refused.
func validate(n *replicated.Node, _ nodes.Topology, request any) any {
	if err := n.Beside().(*node).layout.validate(request); err != nil {
		return wire.Error{Code: wire.Malformed, Text: err.Error()}
	}
	return nil
}

func (l *Layout) validate(request any) error {
	switch b := request.(type) {
	case Send:
		return cmp.Or(validName("key", b.Key), validName("producer", b.Producer),
			validBatch("values", b.Values, len(b.Key)+len(b.Producer)))
	case Join:
		return validConsumer(b.Group, b.Member)
	case Leave:
		return validConsumer(b.Group, b.Member)
	case Poll:
		return validConsumer(b.Group, b.Member)
	case Commit:
		return validConsumer(b.Group, b.Member)
	case Deliver:
		if slices.ContainsFunc(b.Names, func(name string) bool { return name == "" || len(name) > maxRecordNameBytes }) {
			return fmt.Errorf("names: each name must have 1 to %d bytes", maxRecordNameBytes)
		}
		return validBatch("names", b.Names, 0)
	case Report:
		return l.validRegion("home", b.Home)
	case Resend:
		return l.validRegion("home", b.Home)
	case Reconcile:
		return l.validRegion("home", b.Home)
	case Promote:
		return cmp.Or(l.validRegion("home", b.Home), l.validRegion("to", b.To))
	case PromoteNow:
		return l.validate(Promote{Home: b.Home, To: b.To})
	case RemoveRegion:
		return l.validRegion("region", b.Region)
	case SnapshotNow:
		return l.validGroup(b.Group)
	case Reload:
		return l.validGroup(b.Group)
	case Lead:
		if g := l.Group(b.Group); g != nil && !slices.Contains(g.Voters, b.Node) {
			return fmt.Errorf("node: %.40q is not one of the members %v of group %s", b.Node, g.Voters, g.Name)
		}
		return l.validGroup(b.Group)
	case Split:
		if at, ok := spanOf(b.Range); ok && at.size() == 1 {
			return errors.New("range: a range of one hash has no middle")
		}
		return l.validRange("range", b.Range)
	case Merge:
		return cmp.Or(l.validRange("left", b.Left), l.validRange("right", b.Right), adjacent(b))
	case Flip:
		return l.validRange("shard", b.Shard.Range)
	}
	return nil
}

func validName(field, name string) error {
	if len(name) > maxNameBytes {
		return fmt.Errorf("%s: it has %d bytes, and the limit is %d", field, len(name), maxNameBytes)
	}
	return nil
}

func validConsumer(group, member string) error {
	return cmp.Or(validName("group", group), validName("member", member))
}

// validBatch checks the size of a list. Each element is stored with overhead further bytes.
func validBatch(field string, list []string, overhead int) error {
	if len(list) > maxValues {
		return fmt.Errorf("%s: there are %d, and the limit is %d", field, len(list), maxValues)
	}
	bytes := 0
	for _, v := range list {
		bytes += overhead + len(v)
	}
	if bytes > maxBatchBytes {
		return fmt.Errorf("%s: their records have %d bytes, and the limit is %d", field, bytes, maxBatchBytes)
	}
	return nil
}

// validRegion checks the name of a region or of its keyspace.
func (l *Layout) validRegion(field, region string) error {
	if !slices.Contains(l.Regions, region) {
		return fmt.Errorf("%s: %.40q is not one of the regions %v", field, region, l.Regions)
	}
	return nil
}

func (l *Layout) validGroup(group string) error {
	if l.Group(group) == nil {
		return fmt.Errorf("group: there is no consensus group %.40q", group)
	}
	return nil
}

func (l *Layout) validRange(field, text string) error {
	at, ok := spanOf(text)
	if !ok {
		return fmt.Errorf("%s: %.40q is not a range of hashes such as A/0000-3fff", field, text)
	}
	return l.validRegion(field, at.home)
}

func adjacent(b Merge) error {
	left, _ := spanOf(b.Left)
	right, _ := spanOf(b.Right)
	if left.home != right.home || int(left.to)+1 != int(right.from) {
		return errors.New("right: the range does not start where left ends")
	}
	return nil
}

// possible reports whether a shard of this name can ever exist, provided that its keyspace does.
func (s Shard) possible() bool {
	at, ok := spanOf(s.Range)
	initial := at.size() == firstSize && at.from%firstSize == 0
	return ok && s.Epoch%epochs > 0 && (s.Epoch > 1 || initial)
}
