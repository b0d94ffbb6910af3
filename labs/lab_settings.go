package labs

import (
	"encoding/json"
	"maps"
	"slices"
)

// Settings are the settings of a server or the knobs of a design, by name. The zero value means the defaults. Settings can be
// compared with ==, and so can the [Demands] that contain them.
type Settings struct {
	text string // JSON, with sorted keys
}

// NewSettings converts a map from names to values into Settings. A nil map means the defaults.
func NewSettings(set map[string]string) Settings {
	if set == nil {
		return Settings{}
	}
	text, err := json.Marshal(set)
	if err != nil {
		panic(err) // a map of strings always encodes
	}
	return Settings{string(text)}
}

// Map returns the settings by name, or nil for the defaults.
func (s Settings) Map() (set map[string]string) {
	if s.text == "" {
		return nil
	}
	if err := json.Unmarshal([]byte(s.text), &set); err != nil {
		panic(err) // NewSettings wrote it
	}
	return set
}

// Words returns the settings as "name=value", in the order of names.
func (s Settings) Words() (words []string) {
	set := s.Map()
	for _, name := range slices.Sorted(maps.Keys(set)) {
		words = append(words, name+"="+set[name])
	}
	return words
}
