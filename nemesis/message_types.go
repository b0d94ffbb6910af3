package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/internal/spelling"
	"faultlab/nodes"
)

// This file limits a loss or a delay to some types of message; see [Fault.Types].

// A MessageType describes a message between two nodes, or between a node and one of [Ground.Helpers].
type MessageType struct {
	Name      string // "vote", "relay.adopt" or "lin-kv.cas"; "" if the message has no type
	Consensus bool   // it belongs to a design's consensus protocol
}

// A messageSelector is a cluster that can degrade links for only some messages. Package sim documents the method.
type messageSelector interface {
	DegradeSelected(context.Context, []nodes.Link, nodes.Quality, func(nodes.Link, any) bool) (func(context.Context) error, error)
}

const (
	nameTypes      = "types"
	triggeringType = "triggering" // in Fault.Types, the type of the message that triggers Fault.Step
	emptyTypes     = `"types" needs a message type, such as vote; omit the field to hit all messages`
)

var optionTypes = Option{nameTypes, "message types joined by +, such as vote+resolve", func(f *Fault, text string) bool {
	f.Types = strings.Split(text, "+")
	if f.Quality != nil && f.Quality.LossPerMille > 0 {
		f.quality().LossPerMille = 1000 // unless per-mille is given too
	}
	return !slices.Contains(f.Types, "")
}}

// allIfTypes is the Kind.implies of the kinds that have [optionTypes].
func allIfTypes(set settings) (form string, only bool) {
	if set.has(nameTypes) {
		return formAll, false
	}
	return "", false
}

// A typeSample selects each type of message with a probability. It needs no list of the types, which lab lacks for a
// user's program. Its text is "25%/7", or "services.25%/7" for a sample of the replies of helpers.
type typeSample struct {
	percent, number int
	ofHelpers       bool
}

func parseTypeSample(text string) (s typeSample, ok bool) {
	text, ofHelpers := strings.CutPrefix(text, spelling.ServiceSample)
	before, after, _ := strings.Cut(text, spelling.SampleSeparator)
	percent, isPercent := number(before, 1, 100)
	n, isNumber := number(after, 0, 1<<30)
	return typeSample{percent, n, ofHelpers}, isPercent && isNumber
}

func (s typeSample) has(name string) bool {
	return seed{0, uint64(s.number)}.stream(name).IntN(100) < s.percent
}

// isOfType reports whether name is the given type, or one of its subtypes.
func isOfType(name, general string) bool {
	return name == general || strings.HasPrefix(name, general+".")
}

// selects reports whether f hits a type of message. A sample spares consensus, so that leaders stay in office. It also
// spares requests to helpers, because a program may assume that a helper executes every request in order.
func (f Fault) selects(m MessageType, toHelper, fromHelper bool) bool {
	spared := m.Name == "" || m.Consensus || toHelper
	return slices.ContainsFunc(f.Types, func(entry string) bool {
		if s, ok := parseTypeSample(entry); ok {
			return !spared && s.ofHelpers == fromHelper && s.has(m.Name)
		}
		return isOfType(m.Name, entry)
	})
}

// missingTypes returns the entries of f.Types that are no samples, and match none of the names.
func (f Fault) missingTypes(names []string) []string {
	return only(f.Types, func(entry string) bool {
		_, sample := parseTypeSample(entry)
		return !sample && !slices.ContainsFunc(names, func(name string) bool { return isOfType(name, entry) })
	})
}

// nearestTypes lists the few names that are most similar to the given one.
func nearestTypes(name string, names []string) string {
	name = brief(name)
	distance := func(other string) int {
		_, subtype, _ := strings.Cut(other, ".")
		return min(spelling.Distance(name, other), 1+spelling.Distance(name, subtype))
	}
	sorted := slices.SortedStableFunc(slices.Values(names), func(a, b string) int { return distance(a) - distance(b) })
	return strings.Join(sorted[:min(len(sorted), 5)], ", ")
}

// checkTypes returns an error if f.Types is invalid.
func (g Ground) checkTypes(f Fault) error {
	switch q := f.Quality; {
	case f.Types == nil:
		return nil
	case len(f.Types) == 0:
		return errors.New(emptyTypes)
	case f.Kind != loss.Name && f.Kind != slow.Name:
		return errors.New(`only loss and slow take "types"`)
	case q != nil && *q != nodes.Quality{LossPerMille: q.LossPerMille, Delay: q.Delay, Jitter: q.Jitter, Spread: q.Spread}:
		return errors.New(`with "types", "quality" may only have loss_per_mille, delay, jitter and spread`)
	case len(f.Links) > 0 && f.Form != formAll && !slices.ContainsFunc(f.Links, betweenNodes):
		return errors.New(`"types" does not apply to the requests and replies of clients`)
	}
	for _, entry := range f.missingTypes(g.MessageTypes) {
		if entry == "" || strings.Contains(entry, "%") {
			return fmt.Errorf("%q is neither a message type nor a sample of the types, such as 25%%/1", brief(entry))
		}
		if triggers := entry == triggeringType && f.Step != nil; len(g.MessageTypes) > 0 && !triggers {
			return fmt.Errorf("there is no message type %q: the nearest are %s", brief(entry), nearestTypes(entry, g.MessageTypes))
		}
	}
	return nil
}

func betweenNodes(l nodes.Link) bool { return l.From != nodes.Clients && l.To != nodes.Clients }

const noMessageTypes = "lab cannot see the types of these messages: use a design or --bin, in the simulator or as processes"

// showsTypes reports whether faults can select messages by their types.
func (g Ground) showsTypes(cluster any) bool {
	return has[messageSelector](cluster) && !g.policy().Servers
}

// reachesHelpers reports whether the faults of k can hit messages even without a link between two nodes.
func (k Kind) reachesHelpers(g Ground) bool { return k.set.has(nameTypes) && len(g.Helpers) > 0 }

// degradeTypes is like [degrade] for a fault with types. It also hits the messages between its nodes and the helpers.
// The fault has taken effect only once it has hit a message.
func degradeTypes(ctx context.Context, t Target, f Fault, ids []nodes.ID, links []nodes.Link) (func(context.Context) error, Strike, error) {
	if t.TypeOf == nil || !t.Ground.showsTypes(t.Cluster) {
		return noHeal, Strike{Why: noMessageTypes}, nil
	}
	helpers := t.Ground.Helpers
	w := Strike{Nodes: ids, Hurts: only(links, betweenNodes), Types: f.Types, Took: true}
	hit := map[string]bool{} // has each type that was sent
	selects := func(l nodes.Link, body any) bool {
		m := t.TypeOf(l, body)
		if _, seen := hit[m.Name]; !seen {
			hit[m.Name] = f.selects(m, slices.Contains(helpers, l.To), slices.Contains(helpers, l.From))
		}
		return hit[m.Name]
	}
	w.late = func(w *Strike) {
		sent := slices.Sorted(maps.Keys(hit))
		if types := only(sent, func(name string) bool { return hit[name] }); len(types) > 0 {
			w.Types = types
		} else if w.Took {
			w.Took, w.Why = false, "no message of type "+strings.Join(f.Types, " or ")+" was sent on its links"
			if named := f.missingTypes(nil); len(named) > 0 && len(sent) > 0 {
				w.Why += "; nearest observed: " + nearestTypes(named[0], sent)
			}
		}
	}
	heal, err := toggleLinks(ctx, t, f.Every, func(ctx context.Context) (func(context.Context) error, error) {
		return t.Cluster.(messageSelector).DegradeSelected(ctx, slices.Concat(w.Hurts, both(ids, helpers)), *f.Quality, selects)
	})
	return heal, w, err
}
