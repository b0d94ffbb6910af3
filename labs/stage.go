package labs

import "fmt"

// Stage returns stage n of the lab's course project. Stages are numbered from 1.
func (lab Lab) Stage(n int) (Lab, error) {
	switch {
	case len(lab.Stages) == 0:
		return Lab{}, fmt.Errorf("lab %s has no stages", lab.Name)
	case n < 1 || n > len(lab.Stages):
		return Lab{}, fmt.Errorf("lab %s has stages 1 to %d", lab.Name, len(lab.Stages))
	}
	return lab.Stages[n-1], nil
}
