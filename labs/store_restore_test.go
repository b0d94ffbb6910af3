package labs_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func described() labs.Lab {
	lab := register.Lab()
	lab.Internal.Description = json.RawMessage(`{"made":"here"}`)
	return lab
}

func TestADescribedRunIsReadOnlyByALabThatRestoresIt(t *testing.T) {
	run, err := labs.Do(t.Context(), described(), options("none"))
	if err != nil {
		t.Fatal(err)
	}
	dir := save(t, run)
	if _, _, _, err := labs.Load(dir, []labs.Lab{register.Lab()}); err == nil {
		t.Error("a built-in lab of the same name judged the run")
	}
	var saved struct{ Made string }
	var reader labs.Lab
	reader.Internal.Restore = func(text json.RawMessage) (labs.Lab, error) { return described(), json.Unmarshal(text, &saved) }
	loaded, _, _, err := labs.Load(dir, []labs.Lab{reader})
	if err != nil || saved.Made != "here" || loaded.Verdict != run.Verdict || loaded.Description == nil {
		t.Errorf("description %+v, error %v", saved, err)
	}
}

func TestARunThatCannotStartKeepsItsLogs(t *testing.T) {
	o, broken := options("none"), errors.New("service n1 exited")
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		s.Observer.Log(time.Second, "migrate", "no such table")
		return nil, broken
	}
	_, err := labs.Do(t.Context(), described(), o)
	var aborted *labs.Aborted
	if !errors.As(err, &aborted) || !errors.Is(err, broken) {
		t.Fatalf("got %v", err)
	}
	dir, err := aborted.Run.Save(t.TempDir()+"/run", labs.Origin{}, described().System, nil)
	if err != nil {
		t.Fatal(err)
	}
	if log := string(read(t, dir, "nodes/migrate/log")); log != "1.000000 no such table\n" {
		t.Errorf("the log is %q", log)
	}
	if text := string(read(t, dir, "error.txt")); !strings.Contains(text, broken.Error()) {
		t.Errorf("the error is %q", text)
	}
}

func TestRaceInterruptDuringStartUpIsNoError(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	o := options("none")
	o.Real, o.Start = true, func(nodes.Spec) (labs.Cluster, error) {
		stop()
		return nil, ctx.Err()
	}
	if run, err := labs.Do(ctx, described(), o); err != nil || !run.Stopped || run.Verdict != history.Undetermined {
		t.Errorf("got %v, %v", run, err)
	}
}

func TestASimulatedSetGoesOnAfterALaterSeedDoesNotStart(t *testing.T) {
	o := options("none")
	start := o.Start
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		if s.Seed == 2 {
			return nil, errors.New("service n1 exited\nits last line")
		}
		return start(s)
	}
	o.Seed = 1
	set, err := labs.DoSet(t.Context(), described(), o, 3, nil, nil)
	if err != nil || len(set.Runs) != 3 || set.Verdict != history.Undetermined || !strings.HasSuffix(set.Reason, "service n1 exited") {
		t.Fatalf("%+v, %v", set, err)
	}
	o.Seed = 2
	if _, err := labs.DoSet(t.Context(), described(), o, 3, nil, nil); err == nil {
		t.Error("a set whose first seed does not start has a verdict")
	}
}

func TestASeedThatDoesNotStartNamesItsKnobs(t *testing.T) {
	lab, o := tunable(), options("none")
	start := o.Start
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		if s.Seed == 2 {
			return nil, errors.New("service n1 exited")
		}
		return start(s)
	}
	lab.Internal.Description = described().Internal.Description
	o.Seed, o.Settings = 1, labs.NewSettings(map[string]string{"size": "3"})
	set, err := labs.DoSet(t.Context(), lab, o, 2, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if line := set.Runs[1]; strings.Join(line.Knobs, " ") != "size=3" || !strings.Contains(line.Reason, "size=3") {
		t.Errorf("%+v", line)
	}
}
