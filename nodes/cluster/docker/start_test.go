package docker

import (
	"os"
	"strings"
	"testing"

	"github.com/testcontainers/testcontainers-go"
)

// The name of a session that is not made from the table of processes is a UUID. See package nameless.
func TestStartupDoesNotScanProcessTable(t *testing.T) {
	if id := testcontainers.SessionID(); strings.Count(id, "-") != 4 {
		t.Errorf("the session's name is %s, for which all processes were read", id)
	}
	if at := os.Getenv("HOST_PROC"); at == os.DevNull {
		t.Error("others cannot find the table either")
	}
}
