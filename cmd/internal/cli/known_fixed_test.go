package cli

import (
	"testing"

	"faultlab/labs/testdata/register"
)

func TestKnownUsesOnlyOpenFilesThatFailOnTheSystemOfTheRun(t *testing.T) {
	t.Chdir(t.TempDir())
	const (
		run  = "run register --nemesis power-loss:all --bug ack-before-sync --time 20s --seeds 7 --known regress"
		open = "lab: register\nopen: later\npromise: R1 keeps\nsignature: [R1, R3]\n"
	)
	const faultless = "faults: []\nrun: {seed: 1, seeds: 1, time: 20s}"
	writeKnown(t, "lost", open+faultless+"\nseeds_suffice: yes")
	expect(t, register.Lab(), run, Failed, "--known skips regress/lost.yaml, which now passes")
	writeKnown(t, "lost", open+faultless)
	expect(t, register.Lab(), run, Failed, "--known skips regress/lost.yaml, which did not fail as it expects")

	writeKnown(t, "lost", open+"run: {seed: 1, seeds: 7, time: 20s, nemesis: 'power-loss:all'}") // it fails only with --bug
	expect(t, register.Lab(), run, Held, "known failure (regress/lost.yaml)", "!now passes")

	writeKnown(t, "lost", open+"run: {nemesis: absent}")
	expect(t, register.Lab(), run, Failed, "--known skips regress/lost.yaml, which cannot run")

	writeKnown(t, "lost", "lab: register\nopen: later\npromise: R1 keeps")
	expect(t, register.Lab(), run, Failed, "which has no signature that identifies a failure")
}
