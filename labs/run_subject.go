package labs

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"

	"faultlab/internal/policy"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A Subject is a system under test on one runtime: a design in the simulator, a program as processes, the containers
// of a compose file.
type Subject interface {
	// Start starts a cluster. A deterministic subject must allow concurrent clusters.
	Start(context.Context, nodes.Spec) (Cluster, error)
	// Unstarted returns a cluster that only shows which faults the subject supports. It is never run or closed.
	Unstarted() Cluster
	Traits() Traits
	// Fingerprint identifies the user's programs and files, wherever they are stored. It is "" for built-in nodes.
	Fingerprint() string
}

// Traits are the properties of a subject on which the engine and the commands depend.
type Traits struct {
	Deterministic bool // the same options give the same run; otherwise runs take real time
	Kernel        bool // the programs run on the simulated Linux kernel
	Services      bool // the nodes are the services of a compose file, which also defines the lab
	Foreign       bool // a user's nodes replace those of the lab, and report no internal events
	Stdio         bool // the nodes exchange their messages through standard input and output
}

// UserCode reports whether a run executes programs or images that the user named.
func (t Traits) UserCode() bool { return t.Services || t.Foreign }

// Costly reports whether even a short run takes seconds.
func (t Traits) Costly() bool { return !t.Deterministic || t.Kernel }

// Traits returns the traits of o.Subject. Without a subject, it derives them from the lab and the options, which do
// not show whether Options.Program runs on the simulated kernel.
func (lab Lab) Traits(o Options) Traits { return o.traits(lab.Internal.Description) }

// traits implements [Lab.Traits] for a lab with that description.
func (o Options) traits(description json.RawMessage) Traits {
	if o.Subject != nil {
		return o.Subject.Traits()
	}
	t := Traits{Services: description != nil, Foreign: o.thirdParty(), Stdio: len(o.Program) > 0}
	t.Deterministic = !o.realTime()
	t.Kernel = t.Services && t.Deterministic
	return t
}

// Traits returns the traits of the run's subject; see [Lab.Traits].
func (run *Run) Traits() Traits { return run.Options.traits(run.Description) }

func (t Traits) policy() policy.Rules { return policy.Of(t) }

// policyOf returns the rules for the faults of g. A user's lab may set g.Services without being a compose file.
func policyOf(g nemesis.Ground) policy.Rules {
	return Traits{Services: g.Services != nil, Kernel: g.Simulated()}.policy()
}

// thirdParty reports whether the nodes are third-party, so that their internal events and leaders are unknown.
func (o Options) thirdParty() bool { return o.Image != "" || len(o.Program) > 0 }

// realTime reports whether a run uses real time. A run that was loaded has only the name of its runtime.
func (o Options) realTime() bool { return o.Real || o.On == "process" || o.On == "docker" }

// With returns the options with s as their subject.
func (o Options) With(s Subject) Options {
	o.Subject = s
	o.Real = !s.Traits().Deterministic
	o.Fingerprint = s.Fingerprint()
	return o
}

// StartCluster starts a cluster with o.Start if that is set, and otherwise with o.Subject.
func (o Options) StartCluster(ctx context.Context, spec nodes.Spec) (Cluster, error) {
	if o.Start != nil {
		return o.Start(spec)
	}
	return o.Subject.Start(ctx, spec)
}

// unstarted returns a cluster that shows which faults the subject supports, and a function that releases the cluster.
// Without a subject, it has to start one.
func (o Options) unstarted(lab Lab, t nodes.Topology) (c Cluster, release func(), err error) {
	if o.Subject != nil {
		return o.Subject.Unstarted(), func() {}, nil
	}
	c, err = o.Start(o.spec(lab, t, nil))
	return c, func() { c.Close() }, err
}

// Fingerprint returns a hash of the words, for [Subject]. The absolute path of a readable file stands for its content.
func Fingerprint(words ...string) string {
	all := sha256.New()
	for _, word := range words {
		if filepath.IsAbs(word) {
			if file, _, err := openRegular(word); err == nil {
				content := sha256.New()
				if _, err := io.Copy(content, file); err == nil {
					word = string(content.Sum(nil))
				}
				file.Close()
			}
		}
		fmt.Fprintf(all, "%q", word)
	}
	return fmt.Sprintf("%.16x", all.Sum(nil))
}
