package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
)

// This file has the flag --check, which selects the results that count towards the verdict.

// tierWords are the values of --check that select a whole category of results, such as all guarantees or all
// implementation checks.
var tierWords = []string{labs.CheckGuarantees, labs.CheckImplementation, labs.CheckAll, labs.CheckDefault}

// checkFlag adds --check to a command. byDefault is the text that follows "default: " in the flag's help.
func checkFlag(c *cobra.Command, words *[]string, byDefault string) {
	c.Flags().StringSliceVar(words, "check", nil, runspec.CheckHelp+" (default: "+byDefault+")")
	c.RegisterFlagCompletionFunc("check", cobra.FixedCompletions(tierWords, cobra.ShellCompDirectiveNoFileComp))
}

// selection validates the values of --check, and returns them in the form of labs.Options.Check. o holds the run's
// other options.
func selection(words []string, lab labs.Lab, t nodes.Topology, o labs.Options) ([]string, error) {
	if len(words) == 0 {
		return nil, usage.Errorf("--check is empty: use %s, or ids", strings.Join(tierWords, ", "))
	}
	promises := lab.Promises(t, o.Demands)
	known := slices.Clone(tierWords)
	for _, g := range promises {
		known = append(known, g.ID)
	}
	for _, audit := range lab.Audits {
		known = append(known, audit.ID)
	}
	o.Check = nil
	for _, word := range words {
		same := func(name string) bool { return strings.EqualFold(name, strings.TrimSpace(word)) }
		if i := slices.IndexFunc(known, same); i >= 0 {
			o.Check = append(o.Check, known[i])
		} else if i := slices.IndexFunc(promises, func(g labs.Guarantee) bool { return same(g.Name) }); i >= 0 {
			o.Check = append(o.Check, promises[i].ID)
		} else if g, ok := lab.Assertion(strings.TrimSpace(word)); ok {
			o.Check, promises = append(o.Check, g.ID), append(slices.Clip(promises), g)
		} else {
			return nil, usage.Errorf("--check: lab %s: %s", lab.Name, usage.Unknown("tier or id", word, known))
		}
	}
	if !slices.ContainsFunc(promises, func(g labs.Guarantee) bool { return o.Tier(g) != labs.TierAdvisory }) {
		return nil, usage.Errorf("--check %s selects nothing that can decide a run of %s: advisory checks never do, and "+
			"disk audits cannot be selected on their own (see lab list %s --verbose)",
			strings.Join(words, ","), lab.Name, lab.Name)
	}
	return o.Check, nil
}

// reselect judges a loaded run again, using the --check values in words. If the flag was not given, words is nil and
// nothing changes.
func reselect(run *labs.Run, lab labs.Lab, words []string) (err error) {
	if words == nil {
		return nil
	}
	if run.Options.Check, err = selection(words, lab, run.Topology, run.Options); err == nil {
		run.Judge(lab)
	}
	return err
}

// hasImplementationChecks reports whether a run of the lab with options o has any implementation checks.
func hasImplementationChecks(lab labs.Lab, o labs.Options) bool {
	t, err := lab.Topology(o.Nodes)
	return err == nil && slices.ContainsFunc(lab.Promises(t, o.Demands), func(g labs.Guarantee) bool {
		return g.Tier == labs.TierImplementation
	})
}

// checkArgument returns the --check argument to append to a printed command, or "" if the flag was not given.
func checkArgument(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return " --check " + shellQuote(strings.Join(words, ","))
}
