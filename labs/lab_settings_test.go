package labs_test

import (
	"maps"
	"testing"

	"faultlab/labs"
)

func TestDemandsWithTheSameSettingsAreEqual(t *testing.T) {
	set := map[string]string{"sync": "always", "mode": "a,b=c"}
	a, b := labs.Demands{Settings: labs.NewSettings(set)}, labs.Demands{Settings: labs.NewSettings(maps.Clone(set))}
	if a != b || a == (labs.Demands{}) || !maps.Equal(a.Settings.Map(), set) {
		t.Errorf("%v and %v", a, b)
	}
	if (labs.Demands{}).Settings.Map() != nil || labs.NewSettings(nil) != (labs.Settings{}) {
		t.Error("the defaults are settings of their own")
	}
}
