package onlymain

import (
	"os"
	"testing"
)

func TestMain(*testing.M) { os.Exit(4) }
