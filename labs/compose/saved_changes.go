package compose

import (
	"bytes"
	"encoding/json"

	"faultlab/labs"
)

// ChangedSettings reports whether the System's services or x-lab settings differ from those of a saved run. It cannot
// compare the values that a saved run omits, such as the commands of user-defined faults.
func (s *System) ChangedSettings(saved labs.Lab) bool {
	settings := func(text json.RawMessage) []byte {
		var d description
		if json.Unmarshal(text, &d) != nil {
			return nil
		}
		if d.Model != "" { // its path depends on the folder
			d.Settings.Workload = ""
		}
		return description{Services: d.Services, Settings: d.Settings, Config: d.Config, Model: d.Model}.saved()
	}
	return !bytes.Equal(settings(saved.Description), settings(s.about.saved()))
}
