package gosim

import (
	"fmt"
	"strings"
	"time"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/sim"
)

// This file has the date that the clocks of a cluster show when it starts.

// The years of a valid date. Nanoseconds since 1970 overflow in 2262, and clocks may be skewed.
const firstYear, lastYear = 1971, 2200

// lastIssueYear separates certificates that are in use from test fixtures that are meant to be not valid yet.
const lastIssueYear = 2049

// DefaultDate returns the date of a cluster whose Options.Date is zero: 1 January 2026, UTC.
func DefaultDate() time.Time { return time.Unix(sim.Epoch, 0).UTC() }

// ParseDate reads a day such as 2027-03-01, which starts at midnight UTC, or a time in the format of RFC 3339. It drops
// fractions of a second.
func ParseDate(text string) (time.Time, error) {
	plain := strings.ToUpper(strings.Join(strings.Fields(text), "T"))
	for _, layout := range []string{time.DateOnly, time.RFC3339, "2006-01-02T15:04:05"} {
		date, err := time.Parse(layout, plain)
		if err != nil {
			continue
		}
		if date.Year() < firstYear || date.Year() > lastYear {
			return time.Time{}, fmt.Errorf("%q must be in the years %d to %d", text, firstYear, lastYear)
		}
		return date.UTC().Truncate(time.Second), nil
	}
	return time.Time{}, fmt.Errorf("%q is not a date: write 2027-03-01, or 2027-03-01T09:00:00Z", text)
}

// ChooseDate returns a date at which the newest X.509 certificate of the services is valid, and the place of that
// certificate. If no certificate was issued after [DefaultDate], it returns that date and "".
//
// The date depends only on the services, and never on the real clock. It is a day after the certificate was issued, so
// that a clock fault does not make the certificate invalid. It is earlier if a certificate would expire too soon.
func ChooseDate(services ...Service) (date time.Time, source string) {
	return dateFor(findCertificates(services))
}

func dateFor(all []certificate) (date time.Time, source string) {
	issued := DefaultDate()
	for _, c := range all {
		if c.notBefore.After(issued) && c.notBefore.Year() <= lastIssueYear {
			issued, source = c.notBefore, c.place
		}
	}
	if source == "" {
		return issued, ""
	}
	margin := 24 * time.Hour
	for _, c := range all {
		if !c.notBefore.After(issued) && c.notAfter.After(issued) {
			margin = min(margin, c.notAfter.Sub(issued)/2)
		}
	}
	return issued.Add(margin).UTC().Truncate(time.Second), source
}

// A datedClock is a machine's clock in a cluster that starts at another date than DefaultDate.
type datedClock struct {
	sim.Clock
	shift time.Duration
}

// Wall returns the time of day.
func (c datedClock) Wall() time.Time { return c.Clock.Wall().Add(c.shift) }

// dated returns a clock that started at the date of the options.
func (o Options) dated(clock sim.Clock) kernel.Clock {
	if o.Date.IsZero() {
		return clock
	}
	return datedClock{clock, o.Date.Sub(DefaultDate())}
}
