package good

import "testing"

func TestSamePackageName(t *testing.T) {}
