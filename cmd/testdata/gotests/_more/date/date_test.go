package date

import (
	"testing"
	"time"
)

func TestDate(t *testing.T) { t.Error("it is", time.Now().Format(time.DateOnly)) }
