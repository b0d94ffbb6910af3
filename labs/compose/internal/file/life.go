package file

import "strings"

// This file reads x-lab.exits and x-lab.repairs.

// A Repair is a command that an operator runs on the volumes of stopped services.
type Repair struct {
	Name        string
	On          []string
	Unavailable bool     // it applies to all of On if no write succeeds, and not to those that are down
	Rank        []string // prints an integer; Exec then runs only on the service with the highest one
	Exec        []string
	User        string
}

func readExits(v value) (texts map[string][]string) {
	for _, e := range v.entries() {
		if texts == nil {
			texts = map[string][]string{}
		}
		services := v.servicesOfKey(e)
		for _, item := range e.list() {
			before := len(v.reader.problems)
			text := strings.TrimSpace(item.string())
			if text == "" && len(v.reader.problems) == before {
				item.rejectf("an empty text would match every crash: write a part of the crash's message")
			}
			for _, name := range services {
				texts[name] = append(texts[name], text)
			}
		}
	}
	return texts
}

func readRepairs(v value) (all []Repair) {
	for _, e := range v.entries() {
		before := len(v.reader.problems)
		e.checkName()
		e.only("on", "when", "rank", "exec", "user")
		when := e.get("when").string()
		r := Repair{
			Name: e.key, On: e.get("on").services(), Unavailable: when == "unavailable",
			Rank: e.get("rank").command(), Exec: e.get("exec").command(), User: e.get("user").string(),
		}
		switch {
		case len(v.reader.problems) > before:
		case r.On == nil || r.Exec == nil:
			e.rejectf(`a repair needs "on" and "exec", as in {on: db, exec: COMMAND}`)
		case !r.Unavailable && when != "" && when != "down":
			e.get("when").rejectf("%q must be down or unavailable", when)
		case !r.Unavailable && r.Rank != nil:
			e.get("rank").rejectf(`"rank" compares all services, so it needs "when: unavailable"`)
		}
		all = append(all, r)
	}
	return all
}
