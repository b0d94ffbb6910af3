# make              build ./lab
# make quick        gofmt, go vet and the fast tests: run it after each change
# make test         the tests of the simulator, the checkers and the three main designs: run it before a commit
# make lint         gofmt, go vet and staticcheck
# make one          the tests of one package: PKG=./nemesis RUN=SameSeed
# make install      copy lab to DESTDIR/PREFIX/bin (default: /usr/local/bin), on macOS with its Linux build; also make uninstall
# make package      write an archive for each system, a .deb and the image to dist
# make generate     regenerate all generated files, including golden files; read the diff afterwards
# make docs         regenerate only the tables and outputs of the manual
# make picture      regenerate only the pictures in docs and the designs' plots; needs chromium
#
# The other test suites and the benchmarks are in .ci/suites.mk.

export CGO_ENABLED = 0
# The program and the tests use the same flags, so that each package is compiled once. The program is linked without
# debug information, so the compiler need not generate any.
export GOFLAGS := $(shell go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false
CROSS = darwin-arm64 windows-amd64 linux-arm64
HERE = $(shell go env GOOS)-$(shell go env GOARCH)
# Containers need a Linux build. A lab for another system finds it in its own folder.
INSIDE = $(if $(filter linux-%,$(HERE)),,linux-$(shell go env GOARCH))
SYSTEMS = $(sort $(CROSS) linux-amd64 $(INSIDE))
PREFIX = /usr/local
VERSION = $(shell sed -n 's/^const version = "\(.*\)"/\1/p' cmd/internal/cli/version.go)
COMMIT = $(shell git describe --always --abbrev=12 --exclude='*' --dirty=+changes 2>/dev/null)

# build links the program $1 twice. The second link embeds the commit and the build ID of the first, which depends only on the
# source (cmd/internal/cli/version.go). GOGC makes the compiler faster, at the cost of memory.
build = GOGC=$${GOGC:-400} go build -trimpath -buildvcs=false -ldflags "-s -w" -o $1 ./cmd/lab && \
	go build -trimpath -buildvcs=false -ldflags "-s -w -X faultlab/cmd/internal/cli.commit=$(COMMIT) -X faultlab/cmd/internal/cli.source=$$(go tool buildid $1 | sed 's/.*\///')" -o $1 ./cmd/lab

.PHONY: lab install uninstall package generate docs picture format-check lint quick one test test-packages test-main-designs \
	clean $(SYSTEMS)

lab:
	$(call build,lab)

install: lab $(INSIDE)
	install -d "$(DESTDIR)$(PREFIX)/bin"
	install -m 755 lab $(addprefix lab-,$(INSIDE)) "$(DESTDIR)$(PREFIX)/bin"

uninstall:
	rm -f $(foreach name,lab $(addprefix lab-,$(INSIDE)),"$(DESTDIR)$(PREFIX)/bin/$(name)")

package: lab $(filter-out $(HERE),$(SYSTEMS))
	docker/package $(VERSION) $(SYSTEMS)

# The packages whose tests compare the output of scripts with files in testdata.
SCRIPTED = ./labs/maelstrom ./nodes/nodestest ./nodes/raftlog ./nodes/replicated \
	$(addprefix ./nodes/designs/,controlplane multicloud multimaster queue rollout settlement)

# The program embeds the first files, so they are written before make docs builds it.
generate:
	$(TEST) ./nodes/designs/graph -run Communities -renew
	go generate ./labs/examples ./labs/tools/explain/internal/places
	$(TEST) ./nodes/cluster/gosim -run ListOfSystemCalls -rewrite
	$(TEST) $(SCRIPTED) -run Script -rewrite
	$(TEST) ./labs -v -run SameAsBefore -renew
	$(MAKE) docs picture

docs: lab
	$(TEST) ./labs/maelstrom -run Guide -rewrite
	$(TEST) ./cmd/bugbench -run PagesHave -rewrite
	./lab tables README.md docs/*/*.md labs/*/*.md labs/designs/*/*.md
	$(TEST) ./cmd/lab -run Manual -rewrite

chromium = chromium --headless --no-sandbox --disable-gpu --disable-background-networking --log-level=3 --hide-scrollbars
headless = $(chromium) --virtual-time-budget=5000

# The playground's page keeps polling its server, so its picture waits for real time.
picture: lab
	./lab scale multi-master --plot labs/designs/multimaster/scaling.svg
	./lab scale queue --plot labs/designs/queue/scaling.svg
	./lab scale settlement --plot labs/designs/settlement/scaling.svg
	store=$$(mktemp -d) && trap 'kill $$up; wait; rm -rf $$store' EXIT; \
	./lab run multi-master --nemesis partition --store $$store --quiet && \
	$(headless) --window-size=1120,790 --screenshot=docs/report.png file://$$store/latest/report.html && \
	{ ./lab run queue --bug ack-before-quorum --nemesis partition --store $$store --quiet; \
	./lab up $$store/latest --store $$store >$$store/up 2>&1 </dev/null & up=$$!; \
	until page=$$(grep -so 'http://.*' $$store/up); do kill -0 $$up || exit 1; sleep 1; done; \
	$(chromium) --timeout=10000 --window-size=1280,800 --screenshot=docs/playground.png "$$page"; } && \
	{ ./lab explain --store $$store --quiet; \
	$(headless) --window-size=1280,706 --screenshot=docs/explain.png file://$$store/latest/explain.html; }

# These packages run programs in real time, so the simulator's tests may run beside them only at a low priority.
REAL = ./nodes/cluster/process ./labs/maelstrom
# make quick leaves out the designs' own suites. The golden hashes in ./labs still run every design.
QUICK = ./internal/... ./checker/... ./nemesis/... ./nodes/... ./cmd/... ./labs ./labs/internal/... ./labs/tools/report
# It also leaves out the packages that compile programs, and the tests named TestSweep..., which run many seeds.
COMPILING = ./nodes/cluster/guest ./cmd/mutants ./nodes/cluster/docker
# make test leaves these packages to make test-builds and make test-designs. make test-builds also runs the tests of ./cmd/internal/cli
# named TestBuild..., which compile programs.
BUILDS = ./labs/compose ./labs/course ./labs/examples ./labs/grade ./nodes/cluster/gosim ./nodes/cluster/guest \
	./cmd/bugbench ./cmd/mutants ./internal/ci ./labs/compose/composetest ./labs/compose/internal/client \
	./labs/tools/explain/page ./labs/tools/explain/page/internal/diagram ./labs/internal/browsertest ./labs/tools/serve \
	./labs/databases ./labs/internal/judging ./nodes/cluster/docker ./labs/designs ./labs/compose/internal/workload
DESIGNS = $(addprefix ./labs/designs/,analytics cdn controlplane edge graph identity lakehouse multicloud recommender rollout training)
# make test runs only a fifth of the single faults and known bugs of these designs.
MAIN = ./labs/designs/multimaster ./labs/designs/queue ./labs/designs/settlement
# make test also runs these tests of BUILDS, in which small ordinary programs and images run in the simulator.
ORDINARY = ^Test(Ordinary|Guest|Images|AServiceRunsItsImage)
# Of ./cmd/lab, it runs only the rules for the source code. make test-manual runs the other tests.
RULES = RepositoryRules
# except lists the packages $1 that have tests, without the packages $2.
except = $(filter-out $(patsubst ./%,faultlab/%,$2),$(shell go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $1))
# TIMEOUT ends a package whose tests hang. A slow or busy machine must stay well below it.
TIMEOUT = 1h
TEST = go test -vet=off -timeout $(TIMEOUT) $(EXEC)

format-check:
	@unformatted=$$(gofmt -l .); test -z "$$unformatted" || { echo "not formatted by gofmt:" $$unformatted; exit 1; }

lint: format-check
	go vet ./...
	go -C labs/examples/go-service vet ./server
	cd cmd/bugbench/testdata && go vet $$(go list ./... | grep -v /client)
	go tool staticcheck ./...

quick: format-check
	go vet ./...
	@$(TEST) -short -skip '^TestSweep|$(call exactly,$(SLOW))' $(call except,$(QUICK),$(REAL) $(COMPILING))

# The two parts run at the same time, because each leaves a core idle while its last package runs.
test:
	@$(MAKE) --no-print-directory -j 2 test-packages test-main-designs

test-packages:
	@GOGC=$${GOGC:-400} $(TEST) -skip '^TestBuild|$(call exactly,$(SLOW))' $(call except,./...,$(REAL) $(BUILDS) $(DESIGNS) $(MAIN) ./cmd/lab)
	@GOGC=$${GOGC:-400} $(TEST) -run '$(ORDINARY)|$(RULES)' ./nodes/cluster/gosim ./labs/compose ./cmd/lab

test-main-designs:
	@GOGC=$${GOGC:-400} $(TEST) -p 1 -short $(MAIN) -fewer-bugs

one:
	$(TEST) -count=1 -v -run '$(RUN)' $(or $(PKG),$(error name a package, as in: make one PKG=./nemesis RUN=SameSeed))

$(SYSTEMS):
	export GOOS=$(word 1,$(subst -, ,$@)) GOARCH=$(word 2,$(subst -, ,$@)); $(call build,lab-$@$(if $(findstring windows,$@),.exe))

clean:
	rm -rf lab lab-* dist

include .ci/suites.mk
