package docker

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
)

// onMockEngine returns a project on an engine with this name that has no BuildKit, and refuses a network unless the
// request turns IPv6 off.
func onMockEngine(t *testing.T, name string) *Compose {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Api-Version", apiMin)
		switch request := path.Base(r.URL.Path); {
		case request == "version":
			fmt.Fprintf(w, `{"ApiVersion":%q,"Os":"linux","Components":[{"Name":%q}]}`, apiMin, name)
		case request == "session", request == "create" && !strings.Contains(string(body), `"EnableIPv6":false`):
			http.Error(w, "refused "+string(body), http.StatusNotFound)
		default:
			fmt.Fprint(w, "{}")
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+server.Listener.Addr().String())
	t.Setenv("DOCKER_AUTH_CONFIG", "{}")
	e, err := connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return &Compose{engine: e, project: &types.Project{}}
}

func TestNetworkOverridesTheEnginesDefaultOfIPv6(t *testing.T) {
	if err := onMockEngine(t, "Engine").createNetwork(t.Context(), "default"); err != nil {
		t.Error(err)
	}
}

func TestOnlyPodmanBuildsPlatformArgumentsWithoutBuildKit(t *testing.T) {
	s := &service{}
	s.config.Build = &types.BuildConfig{Context: t.TempDir(), DockerfileInline: "FROM scratch\nARG TARGETARCH"}
	for name, builds := range map[string]bool{"Podman Engine": true, "Engine": false} {
		_, err := onMockEngine(t, name).buildImage(t.Context(), s)
		if (err == nil) != builds {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
}
