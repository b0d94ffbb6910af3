//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"testing"
	"time"

	"faultlab/labs/compose/internal/file"
)

func TestGoServiceGetsTheSettingsAndFilesOfItsDockerfile(t *testing.T) {
	s, _ := loadSimulated(t, "services:\n  a: {x-lab-go: bin/server, build: ., environment: {B: compose}}"+setClient, map[string]string{
		"a.conf": "copied",
		"Dockerfile": `FROM alpine
ENV A=image B=image
WORKDIR /srv
COPY server a.conf ./
ENTRYPOINT ["./server"]
CMD ["-show", "a.conf"]
`})
	expectText(t, logOf(mustSimulate(t, s, time.Second, "none"), "a"),
		`as ["./server" "-show" "a.conf"]`, `in /srv on a with ["A=image" "B=compose" `, `a.conf has "copied"`)
}

func TestDockerfileSelectsTheProgramAndItsFlags(t *testing.T) {
	const start = `FROM golang\nCOPY . /src\nWORKDIR /src\n`
	const tagged = start + `RUN go build -tags fast -o /app ./cmd/tool\nCMD /app -v`
	for _, c := range [][3]string{
		{tagged, "", "./cmd/tool [-tags=fast] [/app -v]"},
		{tagged, "x-lab-go: cmd/tool", "cmd/tool [-tags=fast] [/app -v]"},
		{tagged, "x-lab-go: cmd/store", "cmd/store [] [/app -v]"},
		{`FROM scratch\nCOPY store /\nENTRYPOINT [\"/store\"]`, "command: -v", "./cmd/store [] [/store -v]"},
		{`FROM scratch\nCOPY other /\nCMD [\"/other\"]`, "", "its image"},
		{tagged + `\nCOPY script /opt/antithesis/test/v1/t/finally_check`, "", "its image"},
		{start + `RUN make\nCMD /app`, "", "its image"},
	} {
		text := `services: {a: {build: {dockerfile_inline: "` + c[0] + `"}, ` + c[1] + "}}" + setClient
		f, err := file.Load(t.Context(), []string{projectWith(t, text)}, file.Options{Simulated: true})
		if err != nil {
			t.Fatal(err)
		}
		s := &System{file: f, simulation: &simulation{}}
		if err := s.planServices(); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		got := "its image"
		for _, p := range s.simulation.programs() {
			got = fmt.Sprint(p.source.Label, " ", p.source.Flags, s.simulation.services[0].Program.Args)
		}
		if got != c[2] {
			t.Errorf("%s\n got %s\nwant %s", text, got, c[2])
		}
	}
}

func TestNamedProgramWithAnUnknownDockerfileIsRefused(t *testing.T) {
	expectRefusal(t, map[string]string{
		"compose.yaml": "services:\n  a: {x-lab-go: bin/server, build: .}" + setClient,
		"Dockerfile":   "FROM alpine\nRUN configure\n",
	}, "services.a.build: Dockerfile:2: lab cannot apply the command configure", "build")
}
