package gosim

import (
	"slices"
	"strings"
)

// instrumented returns the packages that get coverage counters: those outside the standard library, except for widely used
// libraries of serialization, transport and telemetry. Their code is large, and says little about the state of a system.
func instrumented(packages []string) []string {
	libraries := []string{
		"golang.org/x/", "google.golang.org/", "go.opentelemetry.io/", "go.uber.org/", "gopkg.in/", "go.yaml.in/",
		"sigs.k8s.io/yaml", "modernc.org/", "github.com/golang/", "github.com/gogo/", "github.com/grpc-ecosystem/",
		"github.com/prometheus/", "github.com/klauspost/", "github.com/spf13/", "github.com/sirupsen/",
		"github.com/json-iterator/", "github.com/modern-go/", "github.com/cespare/", "github.com/beorn7/",
	}
	return slices.DeleteFunc(slices.Clone(packages), func(name string) bool {
		return slices.ContainsFunc(libraries, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
}
