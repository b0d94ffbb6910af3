package compose

import (
	"bytes"
	"encoding/json"

	"faultlab/labs"
)

// ChangedSettings reports whether the System's services or x-lab settings differ from those of a saved run. It cannot
// compare the values that a saved run omits, such as the commands of user-defined faults.
func (s *System) ChangedSettings(saved labs.Lab) bool {
	var d description
	return json.Unmarshal(saved.Internal.Description, &d) != nil || !bytes.Equal(d.portable(), s.about.portable())
}

// portable returns the services and the saved settings, without the paths of this machine.
func (d description) portable() []byte {
	if d.Model != "" {
		d.Settings.Workload = ""
	}
	return description{Services: d.Services, Settings: d.Settings, Config: d.Config, Model: d.Model}.saved()
}
