package gotest

import (
	"fmt"
	"os"
	"path/filepath"

	"faultlab/labs"
)

// Save writes go-tests.json into a folder, and the output of each group's first run as PACKAGE/TEST-SEED.log.
func (r *Results) Save(dir string) error {
	for p, t := range r.All() {
		for _, g := range t.Groups {
			folder := filepath.Join(dir, filepath.FromSlash(p.ImportPath))
			if err := os.MkdirAll(folder, 0o777); err != nil {
				return err
			}
			name := filepath.Join(folder, fmt.Sprintf("%s-%d.log", t.Name, g.Seeds[0]))
			if err := os.WriteFile(name, []byte(Text(g.Lines)), 0o666); err != nil {
				return err
			}
		}
	}
	text, err := labs.JSON(r)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "go-tests.json"), text, 0o666)
}
