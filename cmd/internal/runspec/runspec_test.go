package runspec

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"faultlab/labs"
)

// filled returns a Spec in which every flag has a value of its own. It finds the fields by reflection, so a field that
// the table lacks fails the round trips.
func filled() (s Spec) {
	value := reflect.ValueOf(&s).Elem()
	for i := range value.NumField() {
		name := value.Type().Field(i).Name
		if slices.Contains([]string{"Files", "Next", "given"}, name) {
			continue
		}
		for _, sample := range []any{
			true, i, uint64(i), time.Duration(i) * time.Minute, "it's " + name,
			[]string{name, `a="b,c"`}, []uint64{0, 1 << 63},
		} {
			if reflect.TypeOf(sample) == value.Field(i).Type() {
				value.Field(i).Set(reflect.ValueOf(sample))
			}
		}
	}
	return s
}

func wantEqual(t *testing.T, got, want Spec) {
	t.Helper()
	got.given = nil
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestCommandLineRoundTrip(t *testing.T) {
	seedZero := filled()
	seedZero.Seed = 0
	for _, want := range []Spec{filled(), seedZero} {
		got, flags := Default(), pflag.NewFlagSet("", pflag.ContinueOnError)
		got.Bind(flags)
		if err := flags.Parse(want.Words()); err != nil {
			t.Fatal(err)
		}
		got.Args = flags.Args()
		wantEqual(t, got, want)
	}
}

func TestRegressionFieldsRoundTrip(t *testing.T) {
	got, want := Default(), filled()
	for name, text := range want.Flags(0) {
		if err := got.Parse(name, text); (err != nil) != slices.Contains(Names(Typed), name) {
			t.Errorf("%s: error %v", name, err)
		}
	}
	want.Args, want.Plan, want.HostAccess = nil, "", false
	wantEqual(t, got, want)
}

func TestOptionsRoundTrip(t *testing.T) {
	want := filled().Options()
	if got := Of(labs.Lab{}, want).Options(); !reflect.DeepEqual(got, want) || got.Rate != filled().Rate {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestCompareNamesTheField(t *testing.T) {
	all := maps.Collect(filled().Flags(0))
	for name := range all {
		other := maps.Clone(all)
		delete(other, name)
		if err := Compare(other, all); err == nil || !strings.Contains(err.Error(), "--"+name+" differs") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
