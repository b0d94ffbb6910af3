package labs

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Find returns the lab of a saved run or multi-seed run. If a description was saved, the lab is rebuilt from it by the
// first of the labs that has a Restore function.
func Find(labs []Lab, name string, description json.RawMessage) (Lab, error) {
	if description == nil {
		var names []string
		for _, l := range labs {
			if l.Internal.Restore != nil {
				continue
			}
			if l.Name == name {
				return l, nil
			}
			if i := slices.IndexFunc(l.Internal.Stages, func(s Lab) bool { return s.Name == name }); i >= 0 {
				return l.Internal.Stages[i], nil
			}
			names = append(names, l.Name)
		}
		return Lab{}, fmt.Errorf("the run is of lab %q, which this program does not include; its labs are %s",
			name, strings.Join(names, ", "))
	}
	i := slices.IndexFunc(labs, func(l Lab) bool { return l.Internal.Restore != nil })
	if i < 0 {
		return Lab{}, errors.New("the run tested a compose file, and this program does not support compose files")
	}
	lab, err := labs[i].Internal.Restore(description)
	if err != nil {
		return Lab{}, fmt.Errorf("the saved description of the system is invalid: %w", err)
	}
	if lab.Name != name {
		return Lab{}, fmt.Errorf("the run is of lab %q, but its saved description is of lab %q", name, lab.Name)
	}
	return lab, nil
}

// Varied returns the variant of the lab with these settings, or the lab itself if variant is nil. See Lab.Internal.WithVariant.
func (lab Lab) Varied(variant json.RawMessage) (Lab, error) {
	switch {
	case variant == nil:
		return lab, nil
	case lab.Internal.WithVariant == nil:
		return Lab{}, fmt.Errorf("lab %s has no variants", lab.Name)
	}
	varied, err := lab.Internal.WithVariant(variant)
	varied.Internal.variant = variant
	return varied, err
}

// Aborted is the error of a run that could not start or finish, with the log lines up to then. Only a lab with a
// Description returns it.
type Aborted struct {
	Err  error
	Seed uint64
	Run  *Run // has the options and the logs, but no history; its saved folder can be replayed

	unstarted bool // the system never became ready
}

// Error returns the text of Err, and a line with the knobs that the run has set, because their values may be the cause.
func (a *Aborted) Error() string {
	if a.Run == nil || a.Run.Knobs() == nil {
		return a.Err.Error()
	}
	return a.Err.Error() + "\nknobs: " + strings.Join(a.Run.Knobs(), " ")
}

func (a *Aborted) Unwrap() error { return a.Err }
