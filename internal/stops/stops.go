// Package stops has the events of graceful stops that ended in SIGKILL, on any runtime. Saved runs store the names of
// their types.
package stops

import "time"

// StopCutShort is the event that lab killed a stopping service, because the fault had ended.
type StopCutShort struct{}

// GraceExpired is the event that lab killed a stopping service, because its grace period had ended.
type GraceExpired struct {
	Grace time.Duration `json:"grace_ns"`
}

// A Kill is either event.
type Kill interface {
	// Clause describes the kill of a service. It is the same for all seeds.
	Clause(service string) string
	// Remedy says how to prevent the kill.
	Remedy() string
}

// Clause implements [Kill].
func (StopCutShort) Clause(service string) string {
	return killed(service) + "because the fault ended before its stop_grace_period"
}

// Remedy implements [Kill].
func (StopCutShort) Remedy() string { return "raise the fault's for, or set until_exit in the plan" }

// Clause implements [Kill].
func (e GraceExpired) Clause(service string) string {
	return killed(service) + "because it did not exit within its stop_grace_period of " + e.Grace.String()
}

// Remedy implements [Kill].
func (GraceExpired) Remedy() string {
	return "check that the program gets and handles its stop signal, or raise stop_grace_period"
}

func killed(service string) string {
	return "lab killed " + service + " with SIGKILL during a graceful stop, "
}
