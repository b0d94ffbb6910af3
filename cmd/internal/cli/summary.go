package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/cause"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

func (a *app) summaryCommand() *cobra.Command {
	var out output.Writer
	var whole labs.Share
	st := store.Store{}
	c := &cobra.Command{
		Use:   "summary DIR...",
		Short: "Combine the results of seeds that ran on several machines",
		Long: `summary combines the results of lab run --part from several machines, prints the overall
verdict, and saves it in a new folder as campaign.json. It searches each DIR recursively for the
summary.json files of the parts.

The parts must have the same programs and options, and no seed may occur twice. If a part is
missing or incomplete, summary names it, and the verdict cannot be pass.

Results from older versions, or from runs without --part, do not record the whole range of seeds.
They are unknown unless you give that range with --seed and --seeds.`,
		Example: `  lab run LAB --seeds 4000 --part 3/40
  lab summary parts/`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("no folders given: name folders that contain a %s", store.SummaryFile)
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if (c.Flags().Changed("seed") || c.Flags().Changed("seeds")) && whole.Seeds < 1 {
				return usage.Errorf("--seeds must be at least 1, and is required with --seed: " +
					"use the same values as for lab run")
			}
			if err := a.openOutput(&out); err != nil {
				return err
			}
			defer out.Discard()
			st.Started = time.Now()
			return a.doSummary(args, whole, &out, st)
		},
	}
	c.Flags().StringVar(&st.Dir, "store", defaultStore, "the `folder` for saved runs")
	c.Flags().Uint64Var(&whole.Seed, "seed", 1, "with --seeds, the first expected `seed`")
	c.Flags().IntVar(&whole.Seeds, "seeds", 0, "the expected `number` of seeds (default: as recorded in the parts)")
	verboseOutputFlags(c, &out)
	return c
}

// A savedSet holds the results of a multi-seed run and the path of its summary.json.
type savedSet struct {
	*labs.Set
	path string
}

// compare returns an error unless both are parts of one set, as far as the older of them shows.
func (s savedSet) compare(other savedSet) error {
	basics := func(s savedSet) map[string]string {
		spec := runspec.Spec{On: s.On, Nodes: s.Nodes, Bug: s.Bug, Image: s.Image, Set: s.Pinned, Knobs: s.Knobs}
		spec.Nemesis = strings.Split(s.Nemesis, ",")
		return maps.Collect(spec.Flags(0))
	}
	if s.Lab != other.Lab {
		return fmt.Errorf("their labs differ: %s and %s", s.Lab, other.Lab)
	}
	if !maps.Equal(s.knownSignatures(), other.knownSignatures()) {
		return errors.New("they treat different signatures as --known")
	}
	if err := runspec.Compare(basics(s), basics(other)); err != nil || s.Flags == nil || other.Flags == nil {
		return err
	}
	if err := runspec.Compare(s.Flags, other.Flags); err != nil || s.Fingerprint == other.Fingerprint {
		return err
	}
	return errors.New("their programs, arguments or compose files differ")
}

func (s savedSet) knownSignatures() map[string]bool {
	all := map[string]bool{}
	for _, f := range s.Sum.Known {
		all[f.Signature] = true
	}
	return all
}

// walkResults is [filepath.WalkDir], except that root may be a link to a directory, such as store/latest.
func walkResults(root string, visit fs.WalkDirFunc) error {
	_, linkErr := os.Readlink(root)
	info, err := os.Stat(root)
	if linkErr == nil && err == nil && info.IsDir() {
		root += string(filepath.Separator)
	}
	return filepath.WalkDir(root, visit)
}

// findSets reads the multi-seed runs saved under dirs, and returns them sorted by seed.
func findSets(dirs []string) (sets []savedSet, err error) {
	for _, dir := range dirs {
		err := walkResults(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() && strings.HasPrefix(d.Name(), ".unfinished-") { // left by a process that was killed
				return fs.SkipDir
			}
			if err != nil || d.IsDir() || d.Name() != store.SummaryFile {
				return err
			}
			set, err := readSet(path)
			sets = append(sets, savedSet{set, path})
			return err
		})
		if errors.As(err, new(*usage.Error)) {
			return nil, err
		}
		if err != nil {
			return nil, usage.Errorf("cannot read %s: %w", dir, usage.Cause(err))
		}
	}
	if len(sets) == 0 {
		return nil, usage.Errorf("%s: no %s was found", strings.Join(dirs, ", "), store.SummaryFile)
	}
	slices.SortStableFunc(sets, func(a, b savedSet) int { return cmp.Compare(a.Seed, b.Seed) })
	return sets, nil
}

// doSummary merges the results of the multi-seed runs saved under dirs. The parameter whole is the seed range given by
// --seed and --seeds, and is empty without those flags.
func (a *app) doSummary(dirs []string, whole labs.Share, out *output.Writer, st store.Store) error {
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
	recent := sets[max(0, slices.IndexFunc(sets, func(s savedSet) bool { return s.Flags != nil }))]
	for i, s := range sets {
		if err := recent.compare(s); err != nil {
			return usage.Errorf("cannot combine %s and %s: %w", recent.path, s.path, err)
		}
		if i > 0 && s.Seed < sets[i-1].seeds().end {
			return usage.Errorf("%s and %s both have seed %d", sets[i-1].path, s.path, s.Seed)
		}
		if err := sum.Add(s.Sum); err != nil {
			return usage.Errorf("cannot combine %s and %s: %w", first.path, s.path, err)
		}
	}
	all, known := expectedSeeds(sets, whole)
	c := &campaign.Campaign{
		Format: labs.Format, Lab: first.Lab, On: first.On, Nemesis: first.Nemesis, Nodes: first.Nodes, Bug: first.Bug,
		Seed: all.first, Seeds: int(min(all.end-all.first, math.MaxInt)),
		State: campaign.Finished, Started: st.Started.UTC().Truncate(time.Second),
	}
	missing := missingSeeds(sets, all)
	if !known {
		missing = append(missing, fmt.Sprintf("these results do not record their --part, so a part outside %s may be missing; "+
			"give the whole range with --seed and --seeds", all))
	}
	topology, err := lab.Topology(first.Nodes)
	if err == nil && !first.Traits().Services {
		values := map[string]string{}
		for _, word := range first.Pinned {
			name, value, _ := strings.Cut(word, "=")
			values[name] = value
		}
		topology, err = lab.System.Tuned(topology, values)
	}
	if err != nil {
		return usage.Errorf("%s: %w", first.path, err)
	}
	c.Fill(sum, lab, lab.Promises(topology, labs.Demands{}))
	if len(missing) > 0 {
		c.Verdict = max(c.Verdict, history.Undecided(cause.Incomplete))
		c.Reason = strings.TrimPrefix(c.Reason+"; "+strings.Join(missing, "; "), "; ")
	}
	if err := st.Open(lab.Name); err != nil {
		return err
	}
	return a.showCampaign(c, a.unsaved.folder(st.SaveCampaign(c)), out)
}

// labOfSet returns the lab of a saved multi-seed run.
func (a *app) labOfSet(s savedSet) (labs.Lab, error) {
	if !s.Traits().Services {
		return a.lab(s.Lab)
	}
	lab, err := labs.Find(a.readers(), s.Lab, s.Description)
	if err != nil {
		return lab, usage.Errorf("%s: %w", s.path, err)
	}
	return lab, nil
}

func readSet(path string) (*labs.Set, error) {
	text, err := labs.ReadFile(path)
	if err != nil {
		return nil, usage.Errorf("cannot read %s: %w", path, usage.Cause(err))
	}
	set := &labs.Set{}
	if err := json.Unmarshal(text, set); err != nil {
		return nil, usage.Errorf("%s: %w", path, err)
	}
	if set.Format != labs.Format || set.Sum == nil {
		return nil, usage.Errorf("cannot combine %s with other results: an incompatible version of lab wrote it", path)
	}
	share := cmp.Or(set.Share, &labs.Share{Of: 1, Seeds: 1})
	seedless := func(k labs.Kind) bool { return len(k.Seeds) == 0 }
	badSeeds, badPart := set.Seeds < 1 || set.Seeds > maxSeeds, share.Of < 1 || share.Seeds < share.Of
	if badSeeds || badPart || slices.ContainsFunc(set.Sum.Kinds, seedless) {
		return nil, usage.Errorf("%s is damaged: its seeds or its part are invalid", path)
	}
	return set, nil
}
