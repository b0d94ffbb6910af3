package cmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// coveredFile is in a lab's folder in the results directory. A CI job that keeps the file continues where the last job stopped.
const coveredFile = "covered.json"

// covered records what the successive sets of a lab have covered.
type covered struct {
	Format  int      `json:"format"`
	Next    uint64   `json:"next"`    // the seed after those of the last set
	Reached []string `json:"reached"` // probes that some run reached
}

// covered reads a lab's coveredFile. If there is none, the next seed is 1.
func (s store) covered(lab string) (c covered, err error) {
	path := filepath.Join(s.dir, lab, coveredFile)
	text, err := labs.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return covered{Format: labs.Format, Next: 1}, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	if err == nil && c.Format != labs.Format {
		err = fmt.Errorf("format %d; this version reads format %d", c.Format, labs.Format)
	}
	if err != nil {
		return c, badly("cannot read %s: %w (delete the file to start again from seed 1)", path, cause(err))
	}
	return c, nil
}

// cover adds a set to c and saves the result. It returns the probes that no earlier set had reached.
func (s store) cover(c covered, set *labs.Set) (news []string, err error) {
	for _, probe := range set.Reached {
		if !slices.Contains(c.Reached, probe) {
			news = append(news, probe)
		}
	}
	c.Next, c.Reached = set.Seed+uint64(len(set.Runs)), append(c.Reached, news...)
	slices.Sort(c.Reached)
	text, err := labs.JSON(c)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(s.dir, set.Lab, coveredFile)
	tmp := path + ".unfinished"
	if err := errors.Join(os.WriteFile(tmp, text, 0o666), os.Rename(tmp, path)); err != nil {
		return nil, badly("cannot write to the store %s: %w", s.dir, cause(err))
	}
	return news, nil
}

// first returns the first seed of a set. named is true if --seed was given.
func (f runFlags) first(c covered, named bool) uint64 {
	if f.next || f.during > 0 && !named {
		return min(c.Next, math.MaxUint64/2)
	}
	return f.seed
}

// coverage returns notes that describe what a set covered.
func coverage(set *labs.Set, took time.Duration, news []string) []string {
	judged := 0
	for _, c := range set.Guarantees {
		if c.Verdict(len(set.Runs)) != history.NotJudged {
			judged++
		}
	}
	notes := []string{fmt.Sprintf("covered: %s in %s, starting at seed %d; %d of %s judged; %s injected",
		count(len(set.Runs), "seed"), short(took.Round(time.Second)), set.Seed,
		judged, count(len(set.Guarantees), "check"), count(len(set.Struck), "form")+" of fault")}
	if len(news) > 0 {
		notes = append(notes, count(len(news), "probe")+" reached for the first time: "+strings.Join(news, "; "))
	}
	return notes
}
