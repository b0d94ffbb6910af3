# The Makefile includes this file.
#
# make test-builds         the tests that compile programs, grade submissions, start a browser or compare all designs
# make test-designs        all designs under every fault, with their known bugs and probes
# make test-fresh-seeds    500 seeds of all faults for each of the eleven smaller designs; RUN=cdn for one design
# make test-requests       unusual requests for all designs; TIME=2m adds fresh seeds, PKG=./labs/designs/queue chooses a design
# make regress             the regression files of the designs' fixed bugs
# make lint-python         mypy and flake8 on the Python client helper, labs/examples and the course
# make test-real           the tests that run nodes as processes in real time; other work must have a low priority
# make test-manual         every command of the manual, and the other end-to-end tests of the program
# make test-race           the concurrent packages under the race detector; needs a C compiler
# make cpu-times           the CPU seconds of each test of TARGET=test, the longest last
# make test-docker         the designs, compose files and the manual in containers; skipped with a message without Docker
# make test-docker-brief   a sample of test-docker and test-examples; also test-builds-brief, test-manual-brief, test-race-brief
# make test-docker-main    a design and a compose file in containers: the part of test-docker that .ci/run runs
# make test-rest           .ci/slow-tests, and the pages and races that the brief targets leave out
# make test-examples       every verdict of labs/examples, and the cleanup after runs; needs the packages in .ci/setup.sh
# make test-servers        etcd, nats-server, hashicorp/raft, Galera, RabbitMQ, HAProxy, docker/* and cmd/node in the
#                          simulator; SEEDS=50 seeds per set, RUN=Etcd for some tests
# make track-record        the simulated entries of docs/reference/track-record.md and their controls; RUN=etcd for some
# make test-regressions    regressions of ten bugs, after harmless edits and with the fixes; RUN=rare for some bugs
# make test-prefixes       every design, judged on prefixes of its history; SEEDS=20 for more seeds
# make test-named-faults   the main designs under every fault, form and option, with lab check; SEEDS=3 for more seeds,
#                          RUN=sim/queue/disk for some cases
# make test-projects       grade the starters, solutions and wrong solutions of the course projects; SEEDS=10 adds seeds
# make test-glomers        every Gossip Glomers command line with a correct and a wrong node; ON=real for processes
# make test-subjects       every command on every kind of subject; REWRITE=1 regenerates docs/reference/subjects.md
# make test-paths          twelve bugs and their controls on every runtime and through every command; RUN=wasm for some cells
# make test-go-modules     the tests of five public Go modules with SEEDS=20 in lab go test; RUN=raft for one
# make test-sweeps         the property tests of the checkers and of explain, with more cases and all designs
# make test-stories        lab explain keeps the anomaly of every known bug of the main designs; RUN=queue/mirror for some
# make test-bugbench       the search finds the textbook bugs, plans show the designs' mistakes, and the controls pass
# make test-cross          type-check all code and tests for other systems, then make cross
# make test-disks          compare the disk model with a real ext4 on SEEDS=50 random call sequences; needs root
# make test-slow           100 runs of correct nodes that are slow, and the course's grades, on a machine that is kept busy
# make test-arm64          the simulator on Linux for arm64, under QEMU; RUN=conformance for some parts of .ci/arm64
# make bench               the numbers of docs/reference/benchmarks.md; BENCH=Kernel for some of them
# make bench-bugs          the CPU time that the search needs for each known bug; RUN=raft for some, ARGS=--help for the options
# make mutants             mutation testing of the designs, which takes minutes; go tool mutants --help explains the options
#                          LAB=queue NUMBER=40 SEED=1 SEEDS=3 NEMESIS=all TIME=1m AT=FILE:LINE ASSERTIONS=true
# make cross               ./lab for other systems, as lab-OS-ARCH, and go vet of all code and tests for those systems

.PHONY: test-requests regress lint-python test-builds test-designs test-real test-race test-manual test-prefixes test-disks test-arm64 \
	test-named-faults test-slow test-subjects test-paths test-go-modules test-docker test-docker-brief test-examples test-servers track-record \
	test-regressions test-projects test-glomers test-sweeps test-bugbench test-cross test-track-record \
	test-fresh-seeds test-docker-main test-builds-brief test-manual-brief test-race-brief test-rest test-stories \
	cpu-times bench bench-bugs mutants cross

BENCH = .
# LONG runs the tests of .ci/long, which may get only the CPU time that other suites leave.
LONG = go test -vet=off -count=1 -v -timeout 6h $(EXEC)
# due returns every tenth word of $1 in a rotation, and otherwise all words. It follows rotation.Due.
due = $(if $(LAB_ROTATION),$(shell printf '%s\n' $1 | awk '(NR - 1) % 10 == $(LAB_ROTATION) % 10'),$1)
alternatives = $(subst $() ,|,$(strip $1))
exactly = ^($(call alternatives,$1))$$
SLOW = $(shell grep ^Test .ci/slow-tests)
# The tests named TestCompose... in these packages start compose files, with images made from Debian's packages.
COMPOSE = ./cmd/internal/cli ./labs/compose/... ./nodes/cluster/docker
# test-compose runs those tests with LAB_DOCKER=$1 and the arguments $2. The expression $3 may choose some of them.
test-compose = if docker info >/dev/null 2>&1; then LAB_DOCKER=$1 go test -vet=off -count=1 -run '$(or $3,^TestCompose)' $2; \
	else echo '*** SKIPPED, THE TESTS OF COMPOSE FILES: no Docker engine answers'; fi

lint-python:
	for file in labs/compose/internal/client/_helpers/*.py labs/examples/*/*.py labs/examples/*/reports/*.py \
		labs/examples/testdata/*/*.py; do \
		mypy --config-file labs/examples/mypy.ini --no-error-summary $$file && flake8 --select=E9,F,W6 $$file || exit 1; \
	done
	mypy --config-file labs/examples/mypy.ini --no-error-summary labs/maelstrom/start/python/node.py
	LAB_MYPY=1 go test -vet=off -count=1 -run '^TestPythonProgramsOfTheCourse' ./labs/course

test-builds:
	$(TEST) -skip '$(call exactly,$(SLOW))' $(BUILDS)
	$(TEST) -run '^TestBuild' ./cmd/internal/cli

# These packages grade a fixed part of their programs. make test-slow and make test-projects rotate through all of them.
GRADING = ./labs/course ./labs/grade

test-builds-brief:
	$(TEST) -skip '$(call exactly,$(SLOW))' $(filter-out $(GRADING),$(BUILDS))
	LAB_ROTATION=0 $(TEST) -skip '$(call exactly,$(SLOW))' $(GRADING)
	$(TEST) -skip '$(call exactly,$(SLOW))' -run '^TestBuild' ./cmd/internal/cli

# A rotation repeats the stored seeds of the probes, and searches further only for a probe that those seeds miss. A search of
# 600 seeds misses a probe with a probability below 0.005%, if one run in 60 reaches the probe.
test-designs:
	$(LONG) $(DESIGNS) $(MAIN) -reached $(if $(LAB_ROTATION),600,60)
	LAB_PLAYGROUND=1 $(LONG) ./labs/tools/serve -run 'EveryKnownBug|EveryPhase|EveryRequest'

test-fresh-seeds:
	LAB_FRESH_SEEDS=1 $(LONG) -run '^TestSmallerDesignsPassFreshSeeds$$/$(RUN)' ./labs/designs

# requests_test.go has a design's fuzz target or its tests of single requests.
REQUESTS = FuzzRequests $(shell sed -nE 's/^func (Test[A-Za-z0-9]*).*/\1/p' $(DESIGNS:=/requests_test.go))

test-requests:
	LAB_REQUESTS=$(TIME) $(if $(TIME),$(LONG),$(TEST)) -run '$(call exactly,$(REQUESTS))' $(or $(PKG),$(MAIN) $(DESIGNS))

regress: lab
	./lab regress labs/designs/*/regressions

test-real:
	$(TEST) $(REAL)

# These packages share memory between goroutines.
CORE = ./internal/pool ./checker/history ./checker/linear ./labs/tools/serve ./nodes/cluster/host ./nodes/cluster/server ./nodes/cluster/live
CONCURRENT = $(CORE) ./labs/tools/campaign ./labs/compose/internal/client ./labs/compose/internal/harness ./nodes/cluster/docker/internal/powerfs \
	./nodes/cluster/docker/internal/holder ./nodes/cluster/docker/internal/linesink $(call except,./cmd/internal/...,./cmd/internal/cli)
# Only the race detector needs cgo, not the programs that tests build. By default, it delays the exit of each process by 1 s.
RACE = CGO_ENABLED=1 $(TEST) -race -short -exec 'env CGO_ENABLED=0 GORACE=atexit_sleep_ms=0'

# In two further packages, only the tests named TestRace... run. The other tests of labs are single-threaded or slow, and
# those of the process runtime have limits on time and memory.
test-race:
	$(RACE) $(CONCURRENT)
	$(RACE) -run '^TestRace' ./labs ./nodes/cluster/process

# The skipped tests are slow under the race detector. make test and make test-builds-brief run them without it.
test-race-brief:
	$(RACE) -skip '^Test(BugSwitches|EveryDesign|Exercises|Followed|Oversized|PageOfEvery|SavedRun)' $(CORE)

test-manual:
	$(TEST) ./cmd/lab

# The commands of these pages take turns. Those of the README run for every commit.
PAGES = $(shell git grep -lE '^```(sh|console)$$' -- docs ':(glob)labs/*/*.md' ':(glob)labs/designs/*/*.md')
page-tests = $(call alternatives,$(addprefix ^TestManualsCommands/,$1))
packages-of = $(sort $(dir $(addprefix ./,$(shell git grep -lwE '^func ($(call alternatives,$1))' -- '*_test.go'))))

test-manual-brief:
	$(TEST) -skip '$(call exactly,$(SLOW))|$(call page-tests,$(PAGES))' ./cmd/lab

# A test that is due runs all its cases. The race detector compiles most of the program again, so it has only rotation 7.
test-rest:
	LAB_ROTATION= $(LONG) -run '$(call exactly,$(call due,$(SLOW)))|$(call page-tests,$(call due,$(PAGES)))' \
		$(sort ./cmd/lab/ $(call packages-of,$(call due,$(SLOW))))
	$(if $(filter %7,$(or $(LAB_ROTATION),7)),$(MAKE) test-race LAB_ROTATION=)

test-disks:
	LAB_EXT4_SEEDS=$(or $(SEEDS),50) $(LONG) ./nodes/internal/crashfs

test-arm64:
	.ci/arm64 $(RUN)

test-subjects:
	LAB_SUBJECTS=1 $(LONG) ./cmd/lab -run 'EverySubject/$(RUN)' $(if $(REWRITE),-rewrite)

# Cells in real time mostly wait, so more cells than cores run at a time.
test-paths:
	LAB_PATHS=1 $(LONG) -parallel 4 ./cmd/paths -run 'EveryPath//$(RUN)'

test-go-modules:
	LAB_GO_MODULES=$(or $(SEEDS),20) $(LONG) ./cmd/lab -run 'PublicGoModules/$(RUN)'

test-slow:
	LAB_SLOW=100 $(LONG) -run NoSlowNode ./labs/maelstrom
	LAB_SLOW=1 $(LONG) -p 1 ./labs/course ./labs/grade \
		-run 'PointsDoNotDepend|MutantsLosePoints|MistakesOfRaft|HuntPlans|DiskModelDecides|StartersEarn|NoGuaranteeWithAWarning'

# These packages run designs, images and databases in containers. make test-docker-brief runs their tests named TestSmoke...
CONTAINERS = ./nodes/cluster/docker ./nodes/cluster/internal/plaintest ./labs/databases

# due-tests is a regular expression for the tests in the packages $2 whose names match $1, or for a tenth of them in a rotation.
due-tests = ^($(call alternatives,$(call due,$(shell git grep -hoE '^func $1[A-Za-z0-9_]*' -- $(patsubst %,':(glob)%/*_test.go',$(2:/...=/**)) | cut -c 6-))))$$
DOCKER_PAGES = $(shell git grep -lE '^```(sh|console) docker' -- '*.md')

test-docker:
	@test -n '$(DOCKER_PAGES)' || { echo 'git lists no tests: this target needs a clone'; exit 1; }
	LAB_DOCKER=1 $(LONG) -parallel 4 -run '$(call due-tests,Test,$(CONTAINERS))' -skip '^TestCompose' $(CONTAINERS)
	LAB_DOCKER=1 $(LONG) -run '$(call alternatives,$(addprefix ^TestManualsCommands/,$(call due,$(DOCKER_PAGES))) ^$$)' ./cmd/lab
	LAB_DOCKER=1 $(LONG) -parallel 1 -run '^TestManualsWalkThroughs/($(call alternatives,$(call due,multimaster queue settlement) ^$$))' ./cmd/lab
	$(call test-compose,1,-v -parallel 2 -timeout 1h $(COMPOSE),$(call due-tests,TestCompose,$(COMPOSE)))

test-docker-main:
	LAB_DOCKER=brief go test -vet=off -count=1 -timeout 7m -run '^TestSmokeGuaranteesHoldOnContainers$$' ./nodes/cluster/docker
	LAB_DOCKER=brief go test -vet=off -count=1 -timeout 15m -run '^TestManualsCommands/docs/guides/your-own-system' ./cmd/lab

test-docker-brief:
	LAB_DOCKER=brief go test -vet=off -count=1 -parallel 4 -timeout 7m -run '^TestSmoke' $(CONTAINERS)
	LAB_DOCKER=brief go test -vet=off -count=1 -timeout 15m -run '^TestManualsCommands/docs/.*/(containers|installing|your-own-system)' ./cmd/lab
	$(call test-compose,brief,-parallel 2 -timeout 15m ./labs/examples $(COMPOSE))

test-examples:
	$(call test-compose,1,-v -parallel 2 -timeout 60m ./labs/examples)

test-servers:
	LAB_SERVERS=$(or $(SEEDS),50) $(LONG) -run '^TestServers.*$(RUN)' ./labs/examples

track-record test-track-record:
	LAB_TRACK_RECORD=1 $(LONG) -run '^TestTrackRecord$$/$(RUN)' ./labs/examples

test-regressions:
	LAB_REGRESSIONS=1 $(LONG) -run '^TestRegressionsSurviveEdits$$/($(RUN))' ./labs/examples

test-prefixes:
	LAB_PREFIX_SEEDS=$(or $(SEEDS),4) $(LONG) -run '^TestStreamedAndWhole' ./labs

test-named-faults:
	LAB_NAMED_FAULTS=$(or $(SEEDS),1) $(LONG) -run '^TestNamedFaults/$(RUN)' ./cmd/lab

test-projects:
	LAB_PROJECTS=1 LAB_SEEDS=$(SEEDS) $(LONG) -run '^Test(Projects.*|Kit|CourseGradesJavaAndRust)$$' ./labs/course ./cmd/lab

test-glomers:
	LAB_GLOMERS=$(or $(ON),1) $(LONG) -run '^TestGossipGlomers' ./cmd/internal/cli

test-sweeps:
	$(LONG) ./labs -run 'ABranchRepeats|TracingChanges|OtherLoads' -every-design
	$(LONG) ./labs/tools/explain -run 'CanBeFollowed|DamagedTrace' -every-design -damaged-traces 100
	LAB_SEEDS=1 $(LONG) ./labs/designs -run AProtocolDeclares
	$(LONG) ./checker/linear -run 'Agree|SessionOrder|Opaque' -histories 2500 -longest 12
	$(LONG) ./checker/txn -run 'BruteForce|Adyas|BriefAndFull' -seeds 1000
	$(LONG) ./checker ./checker/history ./checker/txn/internal/polygraph \
		-run 'Corrupted|OnAnyClock|BatchesAgree|LeasesAccept|EachSpan|Separated|ExportedProcess|BruteForce'
	if [ $(HERE) = linux-amd64 ]; then \
		$(LONG) ./nodes/cluster/gosim/internal/native -run Objdump -files /lib/x86_64-linux-gnu/libc.so.6; fi

test-stories:
	LAB_STORIES=1 $(LONG) -run '^TestExplanationOfEveryKnownBug/$(RUN)' ./cmd/internal/output

test-bugbench:
	LAB_BUGBENCH=1 $(LONG) -run '^Test(SearchFinds|PlansShow)' ./cmd/bugbench

cpu-times:
	@export LAB_CPU_TIMES=$$(mktemp) && trap 'rm -f $$LAB_CPU_TIMES' EXIT; \
	$(MAKE) $(or $(TARGET),test) EXEC='-exec $(CURDIR)/.ci/cpu-time -timeout 6h'; status=$$?; sort -n $$LAB_CPU_TIMES; exit $$status

bench:
	go test -timeout 60m -run '^$$' -bench '$(BENCH)' -benchmem ./...

bench-bugs: lab
	go run ./cmd/bugbench --run '$(RUN)' $(ARGS)

mutants:
	go tool mutants $(foreach v,lab=$(LAB) number=$(NUMBER) seed=$(SEED) seeds=$(SEEDS) nemesis=$(NEMESIS) time=$(TIME) at=$(AT) least=$(LEAST) assertions=$(ASSERTIONS),$(if $(filter %=,$v),,--$v))

cross: $(CROSS)
	for system in $(CROSS); do GOGC=400 GOOS=$${system%-*} GOARCH=$${system#*-} go vet ./... || exit 1; done

# A build for another system compiles every dependency, so each system has one rotation in ten.
CROSS_TURNS = linux-arm64 - - - darwin-arm64 - - - - windows-amd64

test-cross:
	LAB_CROSS='$(CROSS)' $(LONG) -run TypeChecks ./internal/ci
	$(MAKE) cross CROSS='$(filter-out $(filter-out $(call due,$(CROSS_TURNS)),$(CROSS_TURNS)),$(CROSS))'
