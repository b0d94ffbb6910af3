//go:build extra

package good

import "testing"

func TestTagged(t *testing.T) {}
