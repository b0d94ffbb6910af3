package cmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/campaign"
)

// share narrows the flags' seeds to the part that --part names, such as 3/40. With index/40, the number comes from Kubernetes'
// JOB_COMPLETION_INDEX.
func (f *runFlags) share() error {
	which, all, ok := strings.Cut(f.part, "/")
	of, err := strconv.Atoi(strings.TrimSpace(all))
	wrong := func() error {
		return badly("--part %s: expected a part such as 3/40, the third of 40; in an indexed Kubernetes job, index/40 takes the number from JOB_COMPLETION_INDEX", f.part)
	}
	if !ok || err != nil || of < 1 {
		return wrong()
	}
	n := 0
	if which = strings.TrimSpace(which); which == "index" {
		n, err = strconv.Atoi(os.Getenv("JOB_COMPLETION_INDEX"))
		n++
	} else {
		n, err = strconv.Atoi(which)
	}
	if err != nil || n < 1 || n > of {
		return wrong()
	}
	if f.seeds < of {
		return badly("--part %s: cannot split %s into %d parts", f.part, count(f.seeds, "seed"), of)
	}
	f.parsedPart = &labs.Share{Number: n, Of: of, Seed: f.seed, Seeds: f.seeds}
	from, to := portion(f.seeds, n-1, of), portion(f.seeds, n, of)
	f.seed, f.seeds = f.seed+uint64(from), to-from
	return nil
}

// portion returns seeds*n/of. If the product could overflow, it divides first.
func portion(seeds, n, of int) int {
	if seeds < math.MaxInt/of {
		return seeds * n / of
	}
	return seeds / of * n
}

func (a *app) summaryCommand() *cobra.Command {
	var out output
	var whole labs.Share
	st := store{}
	c := &cobra.Command{
		Use:   "summary DIR...",
		Short: "Combine the results of seeds that ran on several machines",
		Long: `summary combines the results of lab run --part from several machines, prints the overall
verdict, and saves it in a new folder as campaign.json. It searches each DIR recursively for the
summary.json files of the parts.

A seed that occurs in two parts is an error. If a part is missing or incomplete, summary names
it, and the verdict cannot be pass.

Results from older versions, or from runs without --part, do not record the whole range of seeds.
For those, give the range with --seed and --seeds.`,
		Example: `  lab run LAB --seeds 4000 --part 3/40
  lab summary parts/`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return badly("no folders given: name folders that contain a %s", summaryFile)
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if (c.Flags().Changed("seed") || c.Flags().Changed("seeds")) && whole.Seeds < 1 {
				return badly("--seeds must be at least 1, and is required with --seed: use the same values as for lab run")
			}
			if err := out.open(a); err != nil {
				return err
			}
			defer out.discard()
			st.started = time.Now()
			return a.doSummary(args, whole, &out, st)
		},
	}
	c.Flags().StringVar(&st.dir, "store", defaultStore, "the `folder` for saved runs")
	c.Flags().Uint64Var(&whole.Seed, "seed", 1, "with --seeds, the first expected `seed`")
	c.Flags().IntVar(&whole.Seeds, "seeds", 0, "the expected `number` of seeds (default: as recorded in the parts)")
	out.tableFlags(c)
	return c
}

// A savedSet is a set and the path of its summary.json.
type savedSet struct {
	*labs.Set
	path string
}

// findSets reads the sets below dirs, and returns them in the order of their seeds.
func findSets(dirs []string) (sets []savedSet, err error) {
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() && strings.HasPrefix(d.Name(), ".unfinished-") { // left by a process that was killed
				return fs.SkipDir
			}
			if err != nil || d.IsDir() || d.Name() != summaryFile {
				return err
			}
			set, err := readSet(path)
			sets = append(sets, savedSet{set, path})
			return err
		})
		if f := (*failure)(nil); errors.As(err, &f) {
			return nil, err
		}
		if err != nil {
			return nil, badly("cannot read %s: %w", dir, cause(err))
		}
	}
	if len(sets) == 0 {
		return nil, badly("%s: no %s was found", strings.Join(dirs, ", "), summaryFile)
	}
	slices.SortStableFunc(sets, func(a, b savedSet) int { return cmp.Compare(a.Seed, b.Seed) })
	return sets, nil
}

// doSummary adds up the sets below dirs. whole is the range of --seed and --seeds; it has no seeds without those flags.
func (a *app) doSummary(dirs []string, whole labs.Share, out *output, st store) error {
	sets, err := findSets(dirs)
	if err != nil {
		return err
	}
	first := sets[0]
	lab, err := a.labOfSet(first)
	if err != nil {
		return err
	}
	sum := &labs.Sum{}
	for i, s := range sets {
		if s.Lab != first.Lab || s.On != first.On || s.Nemesis != first.Nemesis || s.Nodes != first.Nodes || s.Bug != first.Bug {
			return badly("cannot combine %s and %s: their lab, runtime, nodes, faults or bug differ", first.path, s.path)
		}
		if !slices.Equal(s.Pinned, first.Pinned) || s.Knobs != first.Knobs {
			return badly("cannot combine %s and %s: their --set or --knobs differ", first.path, s.path)
		}
		if i > 0 && s.Seed < sets[i-1].seeds().end {
			return badly("%s and %s both have seed %d", sets[i-1].path, s.path, s.Seed)
		}
		if err := sum.Add(s.Sum); err != nil {
			return badly("cannot combine %s and %s: %w", first.path, s.path, err)
		}
	}
	all, known := expectedSeeds(sets, whole)
	c := &campaign.Campaign{
		Format: labs.Format, Lab: first.Lab, On: first.On, Nemesis: first.Nemesis, Nodes: first.Nodes, Bug: first.Bug,
		Seed: all.first, Seeds: int(min(all.end-all.first, math.MaxInt)),
		State: campaign.Finished, Started: st.started.UTC().Truncate(time.Second),
	}
	missing := missingSeeds(sets, all)
	if !known {
		missing = append(missing, storesWithoutSets(dirs, sets)...)
		out.say(fmt.Sprintf("note: these results do not record their --part, so a missing part outside %s would go unnoticed; "+
			"give the whole range with --seed and --seeds", all))
	}
	topology, err := lab.Topology(first.Nodes)
	if err == nil && lab.Description == nil {
		values := map[string]string{}
		for _, word := range first.Pinned {
			name, value, _ := strings.Cut(word, "=")
			values[name] = value
		}
		topology, err = lab.System.Tuned(topology, values)
	}
	if err != nil {
		return badly("%s: %w", first.path, err)
	}
	c.Fill(sum, lab, lab.Promises(topology, labs.Demands{}))
	if len(missing) > 0 {
		c.Verdict = max(c.Verdict, history.Undetermined)
		c.Reason = strings.TrimPrefix(c.Reason+"; "+strings.Join(missing, "; "), "; ")
	}
	if err := st.open(lab.Name); err != nil {
		return err
	}
	dir := st.path(lab.Name, fmt.Sprintf("%d-to-%d", c.Seed, c.Seed+uint64(c.Seeds)-1))
	tmp, err := os.MkdirTemp(filepath.Dir(dir), ".unfinished-")
	if err == nil {
		defer os.RemoveAll(tmp)
		err = errors.Join(c.Save(tmp), os.Chmod(tmp, 0o755))
	}
	if err == nil {
		dir, err = labs.Place(tmp, dir)
	}
	if err != nil {
		return badly("cannot write to the store %s: %w", st.dir, cause(err))
	}
	return a.showCampaign(c, dir, out)
}

// labOfSet returns the lab of a saved set.
func (a *app) labOfSet(s savedSet) (labs.Lab, error) {
	if s.Description == nil {
		return a.lab(s.Lab)
	}
	lab, err := labs.Find(a.readers(), s.Lab, s.Description)
	if err != nil {
		return lab, badly("%s: %w", s.path, err)
	}
	return lab, nil
}

func readSet(path string) (*labs.Set, error) {
	text, err := labs.ReadFile(path)
	if err != nil {
		return nil, badly("cannot read %s: %w", path, cause(err))
	}
	set := &labs.Set{}
	if err := json.Unmarshal(text, set); err != nil {
		return nil, badly("%s: %w", path, err)
	}
	if set.Format != labs.Format || set.Sum == nil {
		return nil, badly("cannot combine %s with other results: an incompatible version of lab wrote it", path)
	}
	share := cmp.Or(set.Share, &labs.Share{Of: 1, Seeds: 1})
	seedless := func(k labs.Kind) bool { return len(k.Seeds) == 0 }
	if set.Seeds < 1 || set.Seeds > maxSeeds || share.Of < 1 || share.Seeds < share.Of || slices.ContainsFunc(set.Sum.Kinds, seedless) {
		return nil, badly("%s is damaged: its seeds or its part are invalid", path)
	}
	return set, nil
}
