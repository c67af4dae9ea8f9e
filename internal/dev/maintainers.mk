# The targets for work on Senkei itself. The Makefile includes this file, so run make in the root of the repository.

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

##@ For maintainers: lint and release
.PHONY: lint release-check package

STATICCHECK = -modfile=internal/dev/tools/go.mod staticcheck
# The simulation's test programs, which ./... leaves out.
SIMULATED   = $(if $(filter linux-amd64 linux-arm64,$(shell go env GOOS)-$(shell go env GOARCH)),$(wildcard ./internal/gosim/*/testdata/*/))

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

release-check: ## what .ci/run leaves out: other platforms and Go releases, packages, installs, long searches
	.ci/release-check

PLATFORMS ?=
package: ## write packages for Linux, macOS and Windows into dist/ (PLATFORMS=linux/amd64,darwin/arm64)
	$(PROGRESS) "the packages in dist/" go run -C internal/dev/packaging . \
		--root ../../.. --version $(VERSION) --to ../../../dist $(if $(PLATFORMS),--platforms $(PLATFORMS))

##@ For maintainers: longer tests
.PHONY: test-all test-race test-toolchains test-arm64 test-faults test-images test-crashes test-generated \
	test-designs test-maelstrom test-kubernetes bugs course

test-all: ## all tests, with long random campaigns, browsers, the course and containers
	@$(MAKE) --no-print-directory test SLOW=1

# The packages that start goroutines, themselves or through a test server. The paths are relative, because that of the
# checkout may contain a space.
CONCURRENT = $(shell grep -lE '^\s*go [A-Za-z_]|\.Go\b|\.AfterFunc\b|httptest\.New' \
	$$(go list -f '{{.ImportPath}}/*.go' $(PACKAGES) | sed 's/^senkei/./') | xargs -n1 dirname | sort -u)

test-race: export CGO_ENABLED = 1
# A program with the race detector would sleep for a second before it exits.
test-race: export GORACE = atexit_sleep_ms=0
# Under the race detector, tests compute more and wait less.
test-race: AT_A_TIME = $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)
test-race: ## the packages that start goroutines, under the race detector; needs a C compiler
	@$(GOTEST) -race -short -p $(AT_A_TIME) $(TESTFLAGS) $(CONCURRENT)

TOOLCHAINS = $(shell grep '^var toolchains' internal/gosim/overlay/toolchain.go | grep -o 'go1[0-9.]*')
test-toolchains: ## the simulation's suites on each other Go release that it supports
	@for toolchain in $(or $(TOOLCHAINS),$(error found no toolchains)); do \
		case $$(go env GOVERSION) in $${toolchain%.*}.*) echo "$${toolchain%.*} is installed, so test-all covers it"; continue;; esac; \
		GOTOOLCHAIN=$$toolchain go version || { echo "skipped: $$toolchain, because it cannot be installed"; continue; }; \
		GOTOOLCHAIN=$$toolchain GOGC=400 go build -o /dev/null ./internal/gosim/driver || exit 1; \
		GOTOOLCHAIN=$$toolchain GOGC=400 go test -vet=off -p 1 -timeout 30m -count=$(COUNT) -run 'TestCases|TestScenarios' \
			./internal/gosim/conformance ./internal/gosim/world || exit 1; \
	done

KERNELS ?= arm64 arm64-16k
test-arm64: ## the simulation on Debian's kernels for Arm, in an emulator (KERNELS="arm64 arm64-16k")
	for kernel in $(KERNELS); do internal/dev/arm64/boot.sh $$kernel internal/dev/arm64/check.sh || exit 1; done

# The reference node, a store that is linked statically, and one that needs the libraries of its system,
# whose redis-server must be installed.
test-faults: build ## inject, confirm and heal each fault on each runtime, for three stores
	$(PROGRESS) bin/etcd go build -C internal/dev/bench -o "$(CURDIR)/bin/etcd" go.etcd.io/etcd/server/v3
	$(PROGRESS) bin/next/senkei-node go build -ldflags='-s -w -X main.version=next' -o bin/next/ ./cmd/senkei-node
	@failed=0; for system in "node --upgrade node=bin/next/senkei-node" "etcd --binary etcd=bin/etcd" "redis-sentinel --pack"; do \
		bin/senkei faults try $$system || failed=1; done; exit $$failed

test-images: build ## start foreign stores from images like the official ones, and locally, and disturb each
	harness/systems/declared/images/build.sh redis postgres mariadb etcd nats haproxy
	harness/systems/declared/images/try.sh
	examples/systems/compose/try.sh
	examples/systems/running/try.sh
	GOBIN="$(CURDIR)/bin" $(PROGRESS) bin/versitygw go install github.com/versity/versitygw/cmd/versitygw@v1.8.0
	PATH="$(CURDIR)/bin:$$PATH" go test -count=1 -run Versity ./examples/systems/s3

test-crashes: ## kill Senkei at 20 moments of a storm, heal, and look for what is left
	SENKEI_CRASHES=20 go test -count=1 -timeout 45m -v -run TestAStormThatIsKilled ./cmd/senkei

test-generated: ## check stores with generated defects, and count the verdicts (SEEDS=1-10000 KEEP=DIR)
	go test -C internal/dev/defects -vet=off -timeout 0 -run TestGeneratedStores $(TESTFLAGS) -seeds $(SEEDS) \
		$(if $(KEEP),-v -keep "$(abspath $(KEEP))")

# In RELEASES, a word with a slash is the path of an executable, and any other is a commit.
RELEASE_LIST = $(foreach release,$(RELEASES),$(if $(findstring /,$(release)),$(abspath $(release)),$(release)))
DRAWN_STORES = -run TestDrawnStores -stores $(STORES) $(if $(RELEASES),-releases "$(RELEASE_LIST)")

test-designs: ## make a default run on each design and defect of a small store (SEEDS=1-3 CELLS=REGEXP KEEP=DIR)
##   STORES=1-300 draws stores and their settings instead, and RELEASES="COMMIT ./senkei" compares the verdicts
##   EXECUTABLE=PATH tests that senkei instead of this checkout's
	go test -C internal/dev/designs -vet=off -timeout 0 $(if $(STORES),$(DRAWN_STORES),-run 'TestTable/($(CELLS))') \
		$(TESTFLAGS) $(if $(EXECUTABLE),-senkei "$(abspath $(EXECUTABLE))") \
		-seeds $(if $(filter command line,$(origin SEEDS)),$(SEEDS),1-3) $(if $(KEEP),-keep "$(abspath $(KEEP))")

RUNS ?= 20
JOBS ?= 10
test-maelstrom: ## run each node of examples/maelstrom and its mistake at full length (RUNS=20 JOBS=10 WORKLOAD)
	go test -count=1 -timeout 2h -v -run 'TestTrial/$(if $(filter command line,$(origin WORKLOAD)),^$(WORKLOAD)$$)' \
		./examples/maelstrom -runs $(RUNS) -jobs $(JOBS)

# LOAD is what brings images to the nodes, such as "kind load docker-image". KUBECONFIG says which cluster.
LOAD ?= :
TRIAL := internal/campaign/kubernetes/testdata
TRIALS ?= TestOnARealCluster|TestLiveRunsInPods|TestWhatPodsCost
test-kubernetes: CAMPAIGN = $(TRIAL)/trial.yaml
test-kubernetes: image-farm ## run a campaign whose pods fail, on a real cluster (KUBECONFIG LOAD)
	go build -ldflags='-s -w' -o $(TRIAL)/accident/accident ./$(TRIAL)/accident
	DOCKER_BUILDKIT=0 docker build -q -t localhost/senkei/accident $(TRIAL)/accident && rm $(TRIAL)/accident/accident
	for image in senkei accident; do $(LOAD) localhost/senkei/$$image || exit 1; done
	SENKEI_KUBERNETES=1 go test -count=1 -timeout 2h -v -run "$(TRIALS)" ./internal/campaign/kubernetes

bugs: build ## look for every bug of the catalogue in simulated nodes, and write node/bugs/catalogue.md (SEEDS=1-1000)
	bin/senkei bugs find --report node/bugs/catalogue.md $(if $(filter command line,$(origin SEEDS)),--seeds $(SEEDS))

course: ## run every command of docs/course, also those that need containers or some minutes
	SENKEI_COURSE=whole go test -v -timeout 60m -run 'TestEveryCommandOfTheCourse' ./cmd/senkei

##@ For maintainers: benchmarks
.PHONY: bench bench-node bench-failover bench-memory bench-checker bench-history bench-isolation bench-sim \
	bench-bugs bench-power

BENCH ?=

bench: ## run the benchmarks
	go test -run '^$$' -bench . -benchtime 3s ./...

bench-node: build bin/senkei-bench ## measure the node beside etcd (BENCH=flags)
	bin/senkei-bench node $(BENCH)

bench-failover: build bin/senkei-bench ## kill leaders of the node and of etcd, and time the next write (BENCH=flags)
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
	$(PROGRESS) $@ go build -C internal/dev/bench -o "$(CURDIR)/$@" .

.PHONY: FORCE
FORCE:
