package controlplane

import "time"

// The lab derives its bounds from these constants, so that its checks follow a change of the timers.
const (
	// ReportEvery is the interval between a machine's reports.
	ReportEvery = reportEvery
	// ReadingEvery is the interval between a controller's load readings.
	ReadingEvery = decideEach * controllerTick
	// SummaryEvery is the interval between the summaries that a leader sends to other regions.
	SummaryEvery = summaryEach * controllerTick

	// SilentAfter is the age of its last report at which a machine counts as silent.
	SilentAfter = max(heardFor, second) * controllerTick
	// IncidentOpensWithin is the longest time from a machine's last report to the incident that names it.
	IncidentOpensWithin = (heardFor + blameAfter + 2*decideEach) * controllerTick
	// IncidentClosesWithin is the longest time from the restart of a worn machine to the end of its incident.
	IncidentClosesWithin = errorsSeen*reportEvery + (closeAfter+2*decideEach)*controllerTick
	// BreakerFor is how long three failed repairs block automatic repairs of a machine, and the time in which they count.
	BreakerFor = 30 * time.Second
	// LentFor is how long a region runs another region's replicas without a renewal.
	LentFor = lentFor * controllerTick

	// StartsWithin is the longest time that a replica takes to start.
	StartsWithin = startMost + unpark
	// CopyAfter is the time before a machine fetches a volume that moves to it.
	CopyAfter = copyTicks * machineTick
	// WearsFor is the longest time from the start of wear to a machine's death.
	WearsFor = (wearsFor + 2) * reportEvery
	// DeadFor is how long a machine that died of wear stays down.
	DeadFor = deadFor
)
