package compose

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/nodes/cluster/gosim"
)

// This file decides the date at which a simulated System starts.

// chooseDate records the date of the simulation. That is x-lab.date if it is set, or else the date of the run that is
// being repeated, or else a date at which the project's certificates are valid. A repeated run gets a later date if a
// certificate has been issued again, because its services could not start otherwise.
func (s *System) chooseDate() {
	if s.about.Date = s.file.Settings.Date; !s.about.Date.IsZero() {
		return
	}
	client := s.simulation.client
	machines := append(slices.Clip(s.simulation.services),
		gosim.Service{ID: "client", Program: client.Program, Root: client.Root, Mounts: client.Mounts})
	date, source := gosim.ChooseDate(machines...)
	switch saved := s.options.SavedDate; {
	case saved != nil && saved.IsZero() && source != "":
		s.noteOnce(fmt.Sprintf("the run has no recorded date, so it starts on %s, before the certificate in %s is valid; "+
			"x-lab.date sets another date", gosim.DefaultDate().Format(time.DateOnly), source))
	case saved != nil && (source == "" || !date.After(*saved)):
		s.about.Date = *saved
	default:
		s.about.Date = date
		if source != "" {
			s.noteOnce(fmt.Sprintf("the simulated date is %s, so that the certificate in %s is valid",
				date.Format(time.RFC3339), source))
		}
	}
}

// date returns the date at which a simulation starts.
func (d description) date() time.Time {
	if d.Date.IsZero() {
		return gosim.DefaultDate()
	}
	return d.Date
}

// dateComplaint matches the errors of Go, OpenSSL, Java and rustls for a certificate that is not valid at the current time.
var dateComplaint = regexp.MustCompile(`(?i)not ?yet ?valid|not ?valid ?yet|cert\w*( has| is)? ?expired`)

// dateCause names the simulated date if an error of start-up or the end of a log rejects the dates of a certificate.
// Otherwise it returns "".
func (c *simulated) dateCause(err error) string {
	logs := slices.Concat(slices.Collect(maps.Values(c.output.tails))...)
	if !dateComplaint.MatchString(strings.Join(append(logs, err.Error()), "\n")) {
		return ""
	}
	return fmt.Sprintf("the simulated date is %s; x-lab.date sets another", c.system.about.date().Format(time.RFC3339))
}
