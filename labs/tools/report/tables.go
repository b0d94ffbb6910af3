package report

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"faultlab/internal/byhand"
	"faultlab/labs"
	"faultlab/nodes"
)

// A probed holds the probes of one component of a system. The probe "raft: new leader" belongs to raft.
type probed struct {
	Of     string
	Probes []fact
}

func probes(reached map[string]int) []probed {
	var names []string
	for name := range reached {
		names = append(names, name)
	}
	slices.Sort(names)
	var out []probed
	for _, name := range names {
		of, what, found := strings.Cut(name, ": ")
		if !found {
			of, what = "", name
		}
		i := slices.IndexFunc(out, func(p probed) bool { return p.Of == of })
		if i < 0 {
			i = len(out)
			out = append(out, probed{Of: of})
		}
		out[i].Probes = append(out[i].Probes, fact{Name: what, Value: Number(reached[name])})
	}
	return out
}

// parameters returns the options of the run, and where it ran.
func parameters(r *labs.Run, o Options) []fact {
	opt := r.Options
	fs := []fact{{Name: "lab", Value: r.Lab}, {Name: "seed", Value: strconv.FormatUint(opt.Seed, 10)}}
	add := func(name, value string) {
		if value != "" && value != "0" {
			fs = append(fs, fact{Name: name, Value: value})
		}
	}
	add("on", opt.On)
	add("faults", list(opt.Nemesis))
	if summary := byhand.Summary(r.History); summary != "" {
		add("plan", summary)
	} else if opt.Plan != nil {
		add("plan", Plural(len(opt.Plan), "fault")+", as given")
	}
	add("admin actions", list(opt.Actions))
	add("bug", opt.Bug)
	add("checked", list(opt.Check))
	settings := opt.Settings.Map()
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		fs = append(fs, fact{Name: name, Value: settings[name]})
	}
	if phase, _ := r.Injected(); phase > 0 {
		add("fault phase", short(phase))
	}
	if r.History.Healed > 0 {
		add("last heal", at(r.History.Healed))
	}
	add("end", at(r.History.End))
	if opt.Rate > 0 {
		add("rate", Number(opt.Rate)+" requests/s")
	}
	add("clients", Number(opt.Clients))
	add("nodes", Number(len(r.Topology.Members)))
	for _, line := range r.Statistics.Lines() {
		name, value, _ := strings.Cut(line, ": ")
		add(name, value)
	}
	add("events", Number(len(r.History.Events)))
	if opt.Recode {
		add("messages", "encoded and decoded in transit")
	}
	add("build", o.Build)
	return fs
}

// members lists the nodes of each region, and the round-trip times between regions.
func members(t nodes.Topology) []fact {
	var fs []fact
	for _, region := range t.Regions() {
		var ids []string
		for _, id := range t.In(region) {
			ids = append(ids, string(id))
		}
		fs = append(fs, fact{Name: "region " + region, Value: strings.Join(ids, " ")})
	}
	for _, rt := range t.RoundTrips {
		fs = append(fs, fact{Name: rt.A + " ⇄ " + rt.B, Value: short(rt.Time), Note: "round trip"})
	}
	return fs
}

// shares is the table of success rates, by fault and by the client's region.
type shares struct {
	Regions []string
	Rows    []shareRow
}

type shareRow struct {
	Kind, Form string
	Cells      []share
}

// A share is one cell of the table of success rates. Level ranges from 0 (at least 99% succeeded) to 4 (under 50%), and
// is -1 if there were no requests.
type share struct {
	Percent, Count, P99 string
	Level               int
}

func newShares(cells []labs.Availability) shares {
	var out shares
	var faults []string
	for _, c := range cells {
		if !slices.Contains(out.Regions, c.Region) {
			out.Regions = append(out.Regions, c.Region)
		}
		if !slices.Contains(faults, c.Fault) && c.Fault != labs.Healed {
			faults = append(faults, c.Fault)
		}
	}
	slices.SortStableFunc(faults, func(a, b string) int { // Calm goes first, even if a region had none
		switch {
		case a == b || a != labs.Calm && b != labs.Calm:
			return 0
		case a == labs.Calm:
			return -1
		}
		return 1
	})
	for _, fault := range append(faults, labs.Healed) {
		kind, form, _ := strings.Cut(fault, ":")
		row := shareRow{Kind: kind, Form: form, Cells: make([]share, len(out.Regions))}
		for i := range row.Cells {
			row.Cells[i] = newShare(labs.Availability{})
		}
		var all labs.Availability
		for _, c := range cells {
			if c.Fault == fault {
				row.Cells[slices.Index(out.Regions, c.Region)] = newShare(c)
				all.Asked, all.OK = all.Asked+c.Asked, all.OK+c.OK
			}
		}
		if all.Asked == 0 {
			continue
		}
		if len(out.Regions) > 1 {
			row.Cells = append(row.Cells, newShare(all))
		}
		out.Rows = append(out.Rows, row)
	}
	return out
}

func newShare(a labs.Availability) share {
	s := share{Percent: percent(a.OK, a.Asked), Level: -1}
	if a.Asked == 0 {
		return s
	}
	s.Count = Number(a.Asked)
	if a.P99 > 0 {
		s.P99 = short(a.P99)
	}
	switch mille := a.OK * 1000 / a.Asked; {
	case mille >= 990:
		s.Level = 0
	case mille >= 950:
		s.Level = 1
	case mille >= 750:
		s.Level = 2
	case mille >= 500:
		s.Level = 3
	default:
		s.Level = 4
	}
	return s
}
