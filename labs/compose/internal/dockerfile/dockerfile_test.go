package dockerfile

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
)

// read reads a Dockerfile in a small Go project.
func read(t *testing.T, text string, build types.BuildConfig) *Image {
	t.Helper()
	const program = "package main\n\nfunc main() {}\n"
	build.Context, build.DockerfileInline = t.TempDir(), text
	for name, text := range map[string]string{
		"go.mod": "module acme.com/kv\n", "main.go": program, "cmd/store/main.go": program, "cmd/tool/main.go": program,
		"conf/a.yaml": "", "secret.txt": "", ".dockerignore": "secret.txt\n.dockerignore\n", ".git/HEAD": "",
		"store/.gitignore": "/.gitignore\n",
	} {
		name = filepath.Join(build.Context, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, []byte(text), 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	image, err := Read(&build, build.Context)
	if err != nil {
		t.Fatal(err)
	}
	return image
}

// describe returns the program, the command and the files of an image, or the error.
func describe(image *Image) string {
	words := slices.Concat(image.Entrypoint, image.Cmd)
	program, err := image.Program(words[0], image.WorkingDir)
	mounts, unknown := image.Mounts(words[0], image.WorkingDir)
	if err := cmp.Or(err, unknown); err != nil {
		return err.Error()
	}
	var files []string
	for _, m := range mounts {
		files = append(files, m.Target)
	}
	return fmt.Sprintf("%s %q %v in %s with %v", program.Label, program.Flags, words, image.WorkingDir, files)
}

const (
	builder = "FROM golang:1.27 AS build\nWORKDIR /src\nCOPY . .\n"
	final   = "\nFROM scratch\nCOPY --from=build /app /app\nENTRYPOINT [\"/app\"]\n"
)

func TestOrdinaryDockerfilesAreUnderstood(t *testing.T) {
	for text, want := range map[string]string{
		builder + "RUN go build -o /app ./cmd/tool" + final:                 "./cmd/tool [] [/app] in / with []",
		builder + "RUN cd cmd/store && go build -o /app main.go" + final:    "./cmd/store/main.go [] [/app] in / with []",
		builder + "RUN go build -o /app acme.com/kv/cmd/tool" + final:       "acme.com/kv/cmd/tool [] [/app] in / with []",
		builder + "RUN go build; mv kv /app" + final:                        ". [] [/app] in / with []",
		builder + "ENV GOFLAGS=-tags=a\nRUN go build -o /app" + final:       `. ["-tags=a"] [/app] in / with []`,
		builder + "ARG TAGS\nRUN go build -tags \"$TAGS\" -o /app" + final:  `. ["-tags="] [/app] in / with []`,
		builder + "RUN <<END\nset -e\ngo build \\\n -o /app .\nEND" + final: ". [] [/app] in / with []",

		builder + "RUN go install ./...\nCMD [\"tool\"]": "./cmd/tool [] [tool] in /src with " +
			"[/src /src/cmd /src/cmd/store /src/cmd/tool /src/conf /src/conf/a.yaml]",

		builder + "RUN go build -o /app\nCMD [\"a\"]\nFROM build\nRUN rm -r * && mkdir /etc\n" +
			"ENTRYPOINT [\"/app\"]": ". [] [/app] in /src with [/src]",

		`ARG GO=1.27
FROM --platform=$BUILDPLATFORM golang:${GO}-alpine AS build
WORKDIR /src
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=bind,source=go.mod,target=go.mod go mod download -x
ARG TARGETOS MODE=fast
RUN --mount=type=bind,target=. CGO_ENABLED=0 GOOS=${TARGETOS:-linux} \
    go build -a -trimpath -tags=netgo -ldflags "-s -w -X main.mode=$MODE -extldflags '-static'" -o /out/ ./cmd/store
FROM alpine:3
RUN apk add --no-cache tzdata >/dev/null && adduser -D app && mkdir -p /data && chown app /data
USER app
WORKDIR /srv
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build --chown=app /out/store /usr/local/bin
COPY conf/*.yaml ./
COPY conf /etc/store
ENTRYPOINT ["store"]
CMD ["-v"]
`: `./cmd/store ["-tags=netgo" "-ldflags=-X main.mode=fast"] [store -v] in /srv with ` +
			`[/data /etc/store /etc/store/a.yaml /srv /srv/a.yaml]`,
	} {
		if got := describe(read(t, text, types.BuildConfig{})); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestStepWithAnUnknownEffectIsAnError(t *testing.T) {
	const build = builder + "RUN go build -o /app"
	for text, want := range map[string]string{
		builder + "RUN make" + final:                                      "Dockerfile:4: lab cannot apply the command make",
		builder + "RUN sed -i s/a/b/ main.go && go build -o /app" + final: "Dockerfile:4: lab cannot apply the command sed",
		builder + "RUN go generate && go build -o /app" + final:           "Dockerfile:4: lab cannot apply go generate",
		builder + "COPY cmd/tool/main.go .\nRUN go build -o /app" + final: "Dockerfile:5: /src/main.go has another place",
		build + " -overlay o.json" + final:                                "Dockerfile:4: lab cannot apply go build -overlay",
		build + ` -ldflags "-X main.v=$(cat V)"` + final:                  "Dockerfile:4: lab cannot compute",
		build + final + "RUN echo sync=off > /app.conf":                   "Dockerfile:8: lab cannot apply a pipe, a redirection",
		build + final + "COPY --from=acme/conf /a.conf /":                 "Dockerfile:8: lab does not know the files of the image",
		build + final + "COPY secret.txt /":                               "Dockerfile:8: secret.txt: the build context has no",
		build + strings.Replace(final, "scratch", "acme/base", 1):         "Dockerfile:5: lab does not know the settings",
		"FROM scratch\nCOPY conf/a.yaml /app\nCMD [\"/app\"]":             `no go build in the Dockerfile makes "/app"`,
		"FROM scratch\nCOPY bin/app /app\nCMD [\"/app\"]":                 ErrPrebuilt.Error(),
	} {
		if got := describe(read(t, text, types.BuildConfig{})); !strings.HasPrefix(got, want) {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestArgumentsAndTargetOfTheBuildSelectTheVariables(t *testing.T) {
	image := read(t, `ARG SYNC=on
FROM scratch AS base
ARG SYNC
ARG LEVEL=1
ENV SYNC=$SYNC BOTH="${SYNC} ${LEVEL}"
FROM base AS wanted
ENV OLD form of $BOTH
FROM base
ENV SYNC=last
`, types.BuildConfig{Target: "wanted", Args: types.MappingWithEquals{"SYNC": new("off")}})
	delete(image.Env, "PATH")
	if got := fmt.Sprint(image.Env); got != "map[BOTH:off 1 OLD:form of off 1 SYNC:off]" {
		t.Errorf("the variables are %s", got)
	}
}
