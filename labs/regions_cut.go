package labs

import "faultlab/checker/history"

// CutOff returns the region that a window cuts off from all others in both directions. It works with any node names. It counts
// the cut links, because a handwritten plan may label any partition "region".
func CutOff(members []history.Member, w history.Window) (region string, ok bool) {
	if w.Kind != "partition" || w.Form != "region" || len(w.Nodes) == 0 {
		return "", false
	}
	regions := map[string]string{}
	for _, m := range members {
		regions[m.ID] = m.Region
	}
	region = regions[w.Nodes[0]]
	inside := 0
	for _, m := range members {
		if m.Region == region {
			inside++
		}
	}
	links := 0
	for _, l := range w.Cuts {
		if (regions[l.From] == region) != (regions[l.To] == region) {
			links++
		}
	}
	return region, links == 2*inside*(len(members)-inside)
}

// OnlyCutOff returns the region that is cut off, if no other harmful fault is active or recent; see [Harmful].
func OnlyCutOff(members []history.Member, active, recent []history.Window) (region string, ok bool) {
	harm := Harmful(active)
	if len(harm) != 1 || len(Harmful(recent)) > 0 {
		return "", false
	}
	return CutOff(members, harm[0])
}
