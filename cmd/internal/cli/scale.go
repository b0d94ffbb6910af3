package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/scaling"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/nodes"
)

func (a *app) scaleCommand() *cobra.Command {
	var study scaling.Study
	var format, plot string
	var designs []string
	for _, l := range a.labs {
		if l.Scaling != nil {
			designs = append(designs, l.Name)
		}
	}
	c := &cobra.Command{
		Use:   "scale DESIGN",
		Short: "Measure a design's throughput and latency as shards are added",
		Long: `scale starts one cluster for each number of shards or ranges, and for each share of requests
that span two of them. Each client keeps one request in flight. scale prints throughput, latency
by kind of request and its cost model, and writes a plot. It injects no faults and checks no
guarantees.

Without --clients, scale doubles the clients per shard until every cluster is saturated: a CPU is
fully used, or the throughput stops rising. "Of linear" compares the throughput per shard with that
of the smallest cluster at the same share, if both are saturated. Real nodes share this machine, so
their defaults are --shards 1,2 --cross 0,10 --time 2s.`,
		Example: `  lab scale multi-master
  lab scale settlement --shards 2,4 --cross 25 --format json
  lab scale queue --shards 1 --split
  lab scale queue --on process`,
		ValidArgs: designs,
		Args:      atMost(1, "one design"),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if len(args) == 0 {
				return usage.Errorf("no design given (%s)", usage.Choices(designs))
			}
			study.Lab, err = a.lab(args[0])
			switch formats := []string{"text", "json"}; {
			case err != nil:
				return err
			case study.Lab.Scaling == nil:
				return usage.Errorf("%s has no load for lab scale (%s)", args[0], usage.Choices(designs))
			case !slices.Contains(formats, format):
				return usage.Errorf("%s", usage.Unknown("format", format, formats))
			case plot != "" && !strings.HasSuffix(strings.ToLower(plot), ".svg"):
				return usage.Errorf("--plot %s: the name must end in .svg", plot)
			}
			return a.scale(c.Context(), study, format, cmp.Or(plot, args[0]+"-scaling.svg"))
		},
	}
	f := c.Flags()
	f.StringVar(&study.On, "on", onSim, "the `runtime`: sim, process or docker")
	f.IntSliceVar(&study.Shards, "shards", nil, "the `numbers` of shards or ranges (default: 1,2,4 and so on)")
	f.IntSliceVar(&study.Cross, "cross", nil, "the `percentages` of requests that span two shards (default: 0,10,50)")
	f.IntVar(&study.Clients, "clients", 0, "the `number` of clients per shard (default: enough to saturate)")
	f.DurationVar(&study.Time, "time", 0, "how long each cluster is measured (default: the design's)")
	f.BoolVar(&study.Split, "split", false, "also measure a hot shard before and after it splits")
	f.StringVar(&plot, "plot", "", "the SVG `file` to write (default: DESIGN-scaling.svg)")
	f.StringVar(&format, "format", "text", "the output `format`: text or json")
	return c
}

// scale runs a study. It prints the result even if the plot cannot be written.
func (a *app) scale(ctx context.Context, study scaling.Study, format, plot string) error {
	on, err := runtimeNamed(study.On)
	if err != nil {
		return err
	}
	study.Start, study.Real = on.start, on.real
	progress := startProgress{bar: a.bar(false)}
	done := progress.begin("")
	result, err := study.Run(ctx, progress.step)
	done()
	switch broken, ok := errors.AsType[*nodes.Broken](err); {
	case ctx.Err() != nil:
		return &statusError{Unknown, errors.New("interrupted")}
	case ok && !broken.Excused():
		return &statusError{Failed, err}
	case ok || errors.Is(err, scaling.ErrStalled):
		return &statusError{Unknown, err}
	case err != nil:
		return withStatus(err)
	}
	plotErr := atomicfile.Replace(plot, result.Plot())
	out := terminal.NewPrinter(a.out, a.screen)
	if format == "json" {
		encoder := json.NewEncoder(a.out)
		encoder.SetIndent("", "  ")
		err = encoder.Encode(result)
	} else {
		result.Print(out)
	}
	if plotErr != nil {
		return usage.Errorf("--plot: cannot write %s: %w", plot, usage.Cause(plotErr))
	}
	if format == "text" {
		out.Line("Plot: " + plot)
	}
	return err
}
