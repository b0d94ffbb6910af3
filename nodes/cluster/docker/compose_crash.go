package docker

import (
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/postmortem"
)

// This file tells a crash of a service from an ordinary exit, by the same rules as the simulator.

const maxPanicLines = 200 // of a Go panic; the stack of the goroutine that caused it comes first

// keepPanic collects the output of a process from the start of its last Go panic. The caller holds Compose.mu.
func (p *process) keepPanic(line string) {
	switch {
	case postmortem.StartsCrash(line):
		p.panicLines = []string{line}
	case len(p.panicLines) > 0 && len(p.panicLines) < maxPanicLines:
		p.panicLines = append(p.panicLines, line)
	}
}

// crashOf returns the failure that an exit shows, without its node and time, or nil if the exit is no crash.
func crashOf(exit Exited, panicLines []string) *nodes.Broken {
	if name := postmortem.FaultName(exit.Status); name != "" {
		return &nodes.Broken{What: "it received " + name, Cause: name + ": " + exit.Cause()}
	}
	crash := postmortem.Parse(strings.Join(panicLines, "\n"))
	if exit.Status != postmortem.PanicStatus || len(crash.Frames) == 0 || crash.OutOfMemory() {
		return nil
	}
	return crash.Broken()
}

// reportCrash makes Run return the failure of a service whose process has crashed. The caller holds c.mu.
func (c *Compose) reportCrash(s *service, crash *nodes.Broken) {
	c.observeLocked(func() {
		crash.Node, crash.At = s.id, c.Now()
		c.crashes = append(c.crashes, crash)
	})
}

// watchHandlers reports a panic that net/http has recovered, like one that ends the process. The caller holds c.mu.
func (c *Compose) watchHandlers(s *service, line string) {
	if !c.options.ReportCrashes || !c.begun || s.damaged.Load() {
		return
	}
	if crash := s.recovered.Line(line); crash != nil && !s.life.Crashed(crash, 0) {
		c.reportCrash(s, crash)
	}
}
