# Senkei. `make` alone lists the targets.

# Since 1.21, Go fetches the release that go.mod names, or says why it cannot. An older Go only fails to parse the file.
OLD_GO := $(shell go version | grep -Eow 'go1\.(1?[0-9]|20)')
ifneq ($(and $(OLD_GO),$(filter-out help clean,$(MAKECMDGOALS))),)
$(error $(OLD_GO) is too old: Senkei needs Go $(shell sed -n 's/^go //p' go.mod) or later)
endif

NODES    ?= 5
CLIENTS  ?= 10
TIME     ?= 60s
NEMESIS  ?=
SCHEDULE ?=
WORKLOAD ?=
RUNTIME  ?= auto
SEED     ?=
BUG      ?=
COUNT    ?= 1
PACKAGES ?= ./...
TESTFLAGS ?=
SLOW     ?=
BENCH    ?=
SEEDS    ?= 1-10000
PROFILE  ?= swarm
DEPTH    ?= 10
CAMPAIGN ?=
LOAD     ?= :
CUTS     ?= 50
VERSION  := $(shell git describe --always --dirty 2>/dev/null || echo devel)
BUILD    := go build -ldflags='-s -w -X main.version=$(VERSION)' -o
# Says what is built, every five seconds that it goes on, and how long it took.
ALOUD    := @internal/dev/packaging/with-progress.sh
# On a Mac and on Windows, containers take executables of their own.
OTHER    := $(if $(filter-out linux,$(shell go env GOHOSTOS)),-linux-$(shell go env GOHOSTARCH))

# `make lint` vets, so the tests need not. The compiler, the linker, the linters and the tests are all faster if
# they collect garbage less often.
GOTEST    = GOGC=400 go run ./internal/dev/testrun -vet=off -timeout 45m -count=$(COUNT)
# Tests often wait, so more packages run at a time than there are processors.
AT_A_TIME = $(shell expr $$(getconf _NPROCESSORS_ONLN) + $(if $(SLOW),2,1))

# Every target compiles with the same flags, and senkei passes them on to its own builds, so all share one build cache.
# The executables are stripped, so debug information would be compiled in vain.
export CGO_ENABLED = 0
# A user's workspace and GOFLAGS are meant for another module, so only flags that cannot break this one are passed on.
export GOWORK = off
export GO111MODULE = on
export GOFLAGS := -trimpath -gcflags=all=-dwarf=false \
	$(filter -tags=portable -tags=kubernetes -p=% -modcacherw -buildvcs=false -timeout=%,$(shell go env GOFLAGS))
# Property tests draw the same cases in every run. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1
# The shell reads the path from the environment, so that it needs no quoting.
export SCHEDULE

# Warn of each variable on the command line that makes no difference to a dry run of the goals. A dry run does execute
# recipe lines that call $(MAKE), so such a line must do nothing else. Tools read FOR_TOOLS from their environment.
FOR_TOOLS := GO% CGO_% DOCKER_% SENKEI_% RAPID_% XDG_% MAKE% %_PROXY %_proxy CC HOME KUBECONFIG NO_COLOR PATH SHELL TMPDIR TZ
IS_GIVEN   = $(and $(findstring command line,$(origin $1)),$(value $1))
GIVEN     := $(filter-out $(FOR_TOOLS),$(foreach name,$(.VARIABLES),$(if $(call IS_GIVEN,$(name)),$(name))))
DRY_RUN    = $(shell MAKEFLAGS= MAKELEVEL=1 $(MAKE) -n $(MAKECMDGOALS) $(addsuffix =1,$(GIVEN)) $1 2>&1 </dev/null | cksum | tr ' ' -)
ifeq ($(and $(GIVEN),$(MAKELEVEL)),0)
WITH_ALL := $(call DRY_RUN,)
IGNORED  := $(foreach name,$(sort $(GIVEN)),$(if $(filter $(WITH_ALL),$(call DRY_RUN,$(name)=)),$(name)))
$(foreach name,$(IGNORED),$(warning warning: $(name) has no effect on this command; see `make help`))
endif

.PHONY: FORCE help test-linearizable hunt demo test-power sim build install package image image-farm image-go clean test \
	test-all test-race test-toolchains test-arm64 lint api-check release-check test-faults test-images test-crashes test-generated test-maelstrom test-kubernetes \
	bugs course play exercises explore bench bench-node bench-failover bench-memory bench-checker bench-history \
	bench-isolation bench-sim bench-bugs bench-power

help:
	@awk -F ':.*## ' '/^##@ / {print "\n" substr($$0, 5)} /^##  / {printf "%21s%s\n", "", substr($$0, 6)} \
		/^[a-z0-9-]+:.*## / {printf "  %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

##@ Test a cluster

test-linearizable: build ## run a cluster under faults, and check its history
##   Variables: SCHEDULE=FILE or NEMESIS=KINDS; TIME NODES CLIENTS WORKLOAD RUNTIME SEED BUG
	bin/senkei run --runtime $(RUNTIME) --nodes $(NODES) --clients $(CLIENTS) $(if $(WORKLOAD),--workload $(WORKLOAD)) \
		$(if $(and $(SCHEDULE),$(filter file,$(origin TIME))),,--time $(TIME)) \
		$(if $(SCHEDULE),--schedule "$$SCHEDULE",$(if $(NEMESIS),--nemesis $(NEMESIS))) $(if $(SEED),--seed $(SEED)) $(if $(BUG),--bug $(BUG))

hunt: build ## play every attack on the reference store for five minutes (RUNTIME SEED BUG)
	bin/senkei hunt --runtime $(RUNTIME) $(if $(SEED),--seed $(SEED)) $(if $(BUG),--bug $(BUG))

demo: build ## put a built-in bug into the reference store and see it found
	@bin/senkei demo --runtime $(RUNTIME) $(if $(SEED),--seed $(SEED)); \
	code=$$?; [ $$code -eq 1 ] || { echo "demo: the violation was not found (exit code $$code)"; exit 1; }
	@go run ./internal/dev/democheck store/latest

test-power: build ## cut the power of a majority 50 times under load (RUNTIME BUG CUTS)
	bin/senkei run --runtime $(RUNTIME) --nodes 3 --clients 4 --time $$((8 * $(CUTS)))s --schedule docs/faults/power.yaml $(if $(BUG),--bug $(BUG))

sim: build ## simulate a cluster for each seed (SEEDS=1-10000 PROFILE=swarm BUG=)
	bin/senkei sim --seeds $(SEEDS) --profile $(PROFILE) $(if $(BUG),--bug $(BUG))

##@ Build

build: ## build bin/senkei, bin/senkei-node and bin/senkei-agent, all static
	$(ALOUD) "bin/senkei, bin/senkei-node and bin/senkei-agent" $(BUILD) bin/ ./cmd/...
	$(if $(OTHER),$(ALOUD) bin/senkei-node$(OTHER) env GOOS=linux $(BUILD) bin/senkei-node$(OTHER) ./cmd/senkei-node)
	$(if $(OTHER),$(ALOUD) bin/senkei-agent$(OTHER) env GOOS=linux $(BUILD) bin/senkei-agent$(OTHER) ./cmd/senkei-agent)

PREFIX    ?= /usr/local
PLATFORMS ?=
# Some shells pass PREFIX=~/.local as it is.
INSTALLED  = $(DESTDIR)$(patsubst ~/%,$(HOME)/%,$(PREFIX))

install: ## install senkei with completions, man pages and licences (PREFIX=/usr/local DESTDIR=)
	$(ALOUD) "senkei with its completions and man pages" \
		go run ./internal/dev/install --version $(VERSION) --prefix "$(INSTALLED)"
	@echo "Installed $(INSTALLED)/bin/senkei"

package: ## write packages for Linux, macOS and Windows into dist/ (PLATFORMS=linux/amd64,darwin/arm64)
	$(ALOUD) "the packages in dist/" go run -C internal/dev/packaging . \
		--root ../../.. --version $(VERSION) --to ../../../dist $(if $(PLATFORMS),--platforms $(PLATFORMS))

image: build ## build the images senkei/node and senkei/agent
	$(ALOUD) "the image senkei/node" env DOCKER_BUILDKIT=0 docker build -q --build-arg ON=$(OTHER) --target node -t senkei/node .
	$(ALOUD) "the image senkei/agent" env DOCKER_BUILDKIT=0 docker build -q --build-arg ON=$(OTHER) --target agent -t senkei/agent .

image-farm: build ## build the image senkei/senkei for pods (CAMPAIGN=FILE puts its bugs in)
	$(if $(OTHER),$(ALOUD) bin/linux env GOOS=linux $(BUILD) bin/linux/ ./cmd/senkei ./cmd/senkei-node)
	$(if $(CAMPAIGN),$(ALOUD) "a senkei with the bugs of $(CAMPAIGN)" bin/senkei campaign prepare $(CAMPAIGN) $(if $(OTHER),--linux -o bin/linux))
	$(ALOUD) "the image senkei/senkei" env DOCKER_BUILDKIT=0 docker build -q $(if $(OTHER),--build-arg BIN=bin/linux) --target senkei -t senkei/senkei .

GO_IMAGE ?= golang:$(patsubst go%,%,$(shell go env GOVERSION))
image-go: build ## build the image senkei/go, which simulates Go stores without privileges (GO_IMAGE=golang:VERSION)
	$(if $(OTHER),$(ALOUD) bin/linux env GOOS=linux $(BUILD) bin/linux/ ./cmd/senkei ./cmd/senkei-node)
	$(ALOUD) "the image senkei/go" env DOCKER_BUILDKIT=0 docker build -q --build-arg ON=$(OTHER) \
		$(if $(OTHER),--build-arg BIN=bin/linux) --build-arg GO_IMAGE=$(GO_IMAGE) --target go -t senkei/go .

clean: ## remove what was built; recorded runs stay
	rm -rf bin

##@ Test Senkei itself

test: ## the quick tests of every package; needs only Go (PACKAGES=./nemesis COUNT=10)
##   SLOW=1 adds the slow ones, as test-all does
	@$(GOTEST) $(if $(SLOW),,-short) -p $(AT_A_TIME) $(TESTFLAGS) $(PACKAGES)

test-all: ## all tests, with long random campaigns, browsers, the course and containers
	@$(MAKE) --no-print-directory test SLOW=1

# The packages that start goroutines, themselves or through a test server.
CONCURRENT = $(shell grep -lE '^\s*go [A-Za-z_]|\.Go\b|\.AfterFunc\b|httptest\.New' \
	$$(go list -f '{{.Dir}}/*.go' $(PACKAGES)) | xargs -n1 dirname | sort -u)

test-race: export CGO_ENABLED = 1
# A program with the race detector would sleep for a second before it exits.
test-race: export GORACE = atexit_sleep_ms=0
test-race: ## the packages that start goroutines, under the race detector; needs a C compiler
	@$(GOTEST) -race -short -p $(AT_A_TIME) $(TESTFLAGS) $(CONCURRENT)

TOOLCHAINS = $(shell grep '^var toolchains' internal/virtual/overlay/toolchain.go | grep -o 'go1[0-9.]*')
test-toolchains: ## the simulation's suites on each other Go release that it supports
	@for toolchain in $(or $(TOOLCHAINS),$(error found no toolchains)); do \
		case $$(go env GOVERSION) in $${toolchain%.*}.*) echo "$${toolchain%.*} is installed, so test-all covers it"; continue;; esac; \
		GOTOOLCHAIN=$$toolchain go version || { echo "skipped: $$toolchain, because it cannot be installed"; continue; }; \
		GOTOOLCHAIN=$$toolchain GOGC=400 go build -o /dev/null ./internal/virtual/driver || exit 1; \
		GOTOOLCHAIN=$$toolchain GOGC=400 go test -vet=off -p 1 -timeout 30m -count=$(COUNT) -run 'TestCases|TestScenarios' \
			./internal/virtual/conformance ./internal/virtual/world || exit 1; \
	done

KERNELS ?= arm64 arm64-16k
test-arm64: ## the simulation on Debian's kernels for Arm, in an emulator (KERNELS="arm64 arm64-16k")
	for kernel in $(KERNELS); do internal/dev/arm64/boot.sh $$kernel internal/dev/arm64/check.sh || exit 1; done

STATICCHECK = -modfile=internal/dev/tools/go.mod staticcheck
# The simulation's test programs, which ./... leaves out.
SIMULATED   = $(if $(filter linux-amd64 linux-arm64,$(shell go env GOOS)-$(shell go env GOARCH)),$(wildcard ./internal/virtual/*/testdata/*/))

lint: export GOGC = 400
lint: export GOMEMLIMIT = 4GiB
lint: ## gofmt, go vet and staticcheck; flake8 and mypy for Python
	@test -z "$$(gofmt -l .)" || { gofmt -l .; echo "run gofmt -w on these files"; exit 1; }
	go vet ./... $(SIMULATED)
	go vet -tags kubernetes ./cmd/senkei/...
	for module in bench packaging; do go vet -C internal/dev/$$module ./... || exit 1; done
	go tool $(STATICCHECK) ./... $(SIMULATED)
	go run ./internal/dev/overlaylint "$$(go tool -n $(STATICCHECK))"
	flake8 --max-line-length 100 examples/python docs/course/raft
	for folder in examples/python docs/course/raft; do mypy --strict --cache-dir /dev/null $$folder/*.py || exit 1; done

api-check: ## compare every importable package with every release (docs/compatibility.md)
	go test -C internal/dev/released/api .
	go run -C internal/dev/released/api .

release-check: ## what .ci/run leaves out: other platforms and Go releases, packages, installs, long searches
	.ci/release-check

# The reference node, a store that is linked statically, and one that needs the libraries of its system,
# whose redis-server must be installed.
test-faults: build ## inject each fault on each runtime, see it, heal it, and see that, for three stores
	$(ALOUD) bin/etcd go build -C internal/dev/bench -o "$(CURDIR)/bin/etcd" go.etcd.io/etcd/server/v3
	$(ALOUD) bin/next/senkei-node go build -ldflags='-s -w -X main.version=next' -o bin/next/ ./cmd/senkei-node
	@failed=0; for system in "node --upgrade node=bin/next/senkei-node" "etcd --binary etcd=bin/etcd" "redis-sentinel --pack"; do \
		bin/senkei faults try $$system || failed=1; done; exit $$failed

test-images: build ## start foreign stores from images like the official ones, and locally, and disturb each
	harness/systems/declared/images/build.sh redis postgres mariadb etcd nats haproxy
	harness/systems/declared/images/try.sh
	examples/systems/compose/try.sh
	examples/systems/running/try.sh
	GOBIN="$(CURDIR)/bin" $(ALOUD) bin/versitygw go install github.com/versity/versitygw/cmd/versitygw@v1.8.0
	PATH="$(CURDIR)/bin:$$PATH" go test -count=1 -run Versity ./examples/systems/s3

test-crashes: ## kill Senkei at 20 moments of a storm, heal, and look for what is left
	SENKEI_CRASHES=20 go test -count=1 -timeout 45m -v -run TestAStormThatIsKilled ./cmd/senkei

test-generated: ## check stores with generated defects, and count the verdicts (SEEDS=1-10000 KEEP=DIR)
	go test -C internal/dev/defects -vet=off -timeout 0 -run TestGeneratedStores $(TESTFLAGS) -seeds $(SEEDS) \
		$(if $(KEEP),-v -keep "$(abspath $(KEEP))")

RUNS ?= 20
JOBS ?= 10
test-maelstrom: ## run each node of examples/maelstrom and its mistake at full length (RUNS=20 JOBS=10 WORKLOAD)
	go test -count=1 -timeout 2h -v -run 'TestTrial/$(if $(filter command line,$(origin WORKLOAD)),^$(WORKLOAD)$$)' \
		./examples/maelstrom -runs $(RUNS) -jobs $(JOBS)

# LOAD is what brings images to the nodes, such as "kind load docker-image". KUBECONFIG says which cluster.
TRIAL := harness/campaign/kubernetes/testdata
TRIALS ?= TestOnARealCluster|TestLiveRunsInPods|TestWhatPodsCost
test-kubernetes: CAMPAIGN = $(TRIAL)/trial.yaml
test-kubernetes: image-farm ## run a campaign with accidents on a real cluster (KUBECONFIG LOAD)
	go build -ldflags='-s -w' -o $(TRIAL)/accident/accident ./$(TRIAL)/accident
	DOCKER_BUILDKIT=0 docker build -q -t senkei/accident $(TRIAL)/accident && rm $(TRIAL)/accident/accident
	for image in senkei accident; do $(LOAD) senkei/$$image || exit 1; done
	SENKEI_KUBERNETES=1 go test -count=1 -timeout 2h -v -run "$(TRIALS)" ./harness/campaign/kubernetes

bugs: build ## look for every bug of the catalogue in simulated nodes, and write node/bugs/catalogue.md (SEEDS=1-1000)
	bin/senkei bugs find --report node/bugs/catalogue.md $(if $(filter command line,$(origin SEEDS)),--seeds $(SEEDS))

course: ## run every command of docs/course, also those that need containers or some minutes
	SENKEI_COURSE=whole go test -v -timeout 60m -run 'TestEveryCommandOfTheCourse' ./cmd/senkei

##@ Learn Raft

play: ## write bin/senkei-play.html, Raft to watch and to break, which opens from the disk (BUG=)
	$(ALOUD) bin/senkei-play.html go run ./harness/play/write bin/senkei-play.html $(BUG)
	@echo "Open it in a browser, and press Space."

exercises: build ## the course's three exercises, each with what must be observed
	@for e in docs/exercises/*.yaml; do echo "== $$e"; \
		bin/senkei run --runtime $(RUNTIME) --schedule $$e --time 14s || exit 1; done

explore: build ## follow every interleaving of a small Raft cluster (DEPTH=10)
	bin/senkei explore --depth $(DEPTH)

##@ Measure

bench: ## run the benchmarks
	go test -run '^$$' -bench . -benchtime 3s ./...

bench-node: build bin/senkei-bench ## measure the node beside etcd (BENCH=flags)
	bin/senkei-bench node $(BENCH)

bench-failover: build bin/senkei-bench ## kill leaders of both and time the next write (BENCH=flags)
	bin/senkei-bench failover $(BENCH)

bench-memory: build bin/senkei-bench ## watch memory and disk of a node over a million puts (BENCH=flags)
	bin/senkei-bench memory $(BENCH)

bench-checker: bin/senkei-bench ## measure the checker beside Porcupine (BENCH=flags)
	bin/senkei-bench checker $(BENCH)

bench-history: build bin/senkei-bench ## measure reading and checking of long histories (BENCH=flags)
	bin/senkei-bench history $(BENCH)

bench-isolation: build bin/senkei-bench ## measure reading and checking of transactions (BENCH=flags)
	bin/senkei-bench isolation $(BENCH)

bench-sim: build bin/senkei-bench ## measure simulated Go stores beside local processes (BENCH=flags)
	bin/senkei-bench sim $(BENCH)

bench-bugs: build bin/senkei-bench ## look for fixed bugs of other Go stores, for hours (BENCH=flags)
	bin/senkei-bench bugs $(BENCH)

bench-power: build ## count the bugs that the main test finds on Docker, beside random halves, for over an hour (BENCH=flags)
	go run ./internal/dev/power $(BENCH)

bin/senkei-bench: FORCE
	$(ALOUD) $@ go build -C internal/dev/bench -o "$(CURDIR)/$@" .

FORCE:
