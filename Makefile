# Senkei. `make` alone lists the targets. Those for work on Senkei itself are in internal/dev/maintainers.mk.

# Since 1.21, Go fetches the release that go.mod names, or says why it cannot. An older Go only fails to parse the file.
OLD_GO := $(shell go version | grep -Eow 'go1\.(1?[0-9]|20)')
ifneq ($(and $(OLD_GO),$(filter-out help clean,$(MAKECMDGOALS))),)
$(error $(OLD_GO) is too old: Senkei needs Go $(shell sed -n 's/^go //p' go.mod) or later)
endif

VERSION := $(shell git describe --always --dirty 2>/dev/null || echo devel)
BUILD   := go build -ldflags='-s -w -X main.version=$(VERSION)' -o

# $(PROGRESS) NAME COMMAND... runs a build, and prints its name and its elapsed time every five seconds.
PROGRESS := @internal/dev/packaging/with-progress.sh

# On a Mac and on Windows, containers need executables for Linux, which get this suffix. It is empty on Linux.
CROSS := $(if $(filter-out linux,$(shell go env GOHOSTOS)),-linux-$(shell go env GOHOSTARCH))

# Every target compiles with the same flags, and senkei passes them on to its own builds, so all share one build cache.
# The executables are stripped, so debug information would be compiled in vain.
export CGO_ENABLED = 0
# A user's workspace and GOFLAGS are meant for another module, so only flags that cannot break this one are passed on.
export GOWORK = off
export GO111MODULE = on
export GOFLAGS := -trimpath -gcflags=all=-dwarf=false \
	$(filter -tags=portable -tags=kubernetes -p=% -modcacherw -buildvcs=false -timeout=%,$(shell go env GOFLAGS))

.PHONY: help
help:
	@awk -F ':.*## ' '/^##@ / {print "\n" substr($$0, 5)} /^##  / {printf "%21s%s\n", "", substr($$0, 6)} \
		/^[a-z0-9-]+:.*## / {printf "  %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

##@ Test a cluster
.PHONY: test-linearizable hunt demo test-power sim

NODES    ?= 5
CLIENTS  ?= 10
TIME     ?=
NEMESIS  ?=
SCHEDULE ?=
WORKLOAD ?=
RUNTIME  ?= auto
SEED     ?=
BUG      ?=

# The shell reads the path from the environment, so that it needs no quoting.
export SCHEDULE

# A schedule replaces NEMESIS.
FAULT_FLAG = $(if $(SCHEDULE),--schedule "$$SCHEDULE",$(if $(NEMESIS),--nemesis $(NEMESIS)))
TIME_FLAG  = $(if $(TIME),--time $(TIME))
SEED_FLAG  = $(if $(SEED),--seed $(SEED))
BUG_FLAG   = $(if $(BUG),--bug $(BUG))

test-linearizable: build ## run a cluster under faults, and check its history
##   Variables: SCHEDULE=FILE or NEMESIS=KINDS; TIME NODES CLIENTS WORKLOAD RUNTIME SEED BUG
	bin/senkei run --runtime $(RUNTIME) --nodes $(NODES) --clients $(CLIENTS) $(if $(WORKLOAD),--workload $(WORKLOAD)) \
		$(TIME_FLAG) $(FAULT_FLAG) $(SEED_FLAG) $(BUG_FLAG)

hunt: build ## play every attack on the reference store for five minutes (RUNTIME SEED BUG)
	bin/senkei hunt --runtime $(RUNTIME) $(SEED_FLAG) $(BUG_FLAG)

demo: build ## put a built-in bug into the reference store and see it found
	@bin/senkei demo --runtime $(RUNTIME) $(SEED_FLAG); \
	code=$$?; [ $$code -eq 1 ] || { echo "demo: the violation was not found (exit code $$code)"; exit 1; }
	@go run ./internal/dev/democheck store/latest

CUTS ?= 50
test-power: build ## cut the power of a majority 50 times under load (RUNTIME BUG CUTS)
	bin/senkei run --runtime $(RUNTIME) --nodes 3 --clients 4 --time $$((8 * $(CUTS)))s --schedule docs/faults/power.yaml $(BUG_FLAG)

SEEDS   ?= 1-10000
PROFILE ?= swarm
sim: build ## simulate a cluster for each seed (SEEDS=1-10000 PROFILE=swarm BUG=)
	bin/senkei sim --seeds $(SEEDS) --profile $(PROFILE) $(BUG_FLAG)

##@ Build
.PHONY: build install image image-farm image-go clean

build: ## build bin/senkei, bin/senkei-node and bin/senkei-agent, all static
	$(PROGRESS) "bin/senkei, bin/senkei-node and bin/senkei-agent" $(BUILD) bin/ ./cmd/...
	$(if $(CROSS),$(PROGRESS) bin/senkei-node$(CROSS) env GOOS=linux $(BUILD) bin/senkei-node$(CROSS) ./cmd/senkei-node)
	$(if $(CROSS),$(PROGRESS) bin/senkei-agent$(CROSS) env GOOS=linux $(BUILD) bin/senkei-agent$(CROSS) ./cmd/senkei-agent)

PREFIX ?= /usr/local
# Some shells pass PREFIX=~/.local as it is.
INSTALLED = $(DESTDIR)$(patsubst ~/%,$(HOME)/%,$(PREFIX))

install: ## install senkei with completions, man pages and licences (PREFIX=/usr/local DESTDIR=)
	$(PROGRESS) "senkei with its completions and man pages" \
		go run ./internal/dev/install --version $(VERSION) --prefix "$(INSTALLED)"
	@echo "Installed $(INSTALLED)/bin/senkei"

image: build ## build the images localhost/senkei/node and localhost/senkei/agent
	$(PROGRESS) "the image localhost/senkei/node" env DOCKER_BUILDKIT=0 docker build -q --build-arg ON=$(CROSS) --target node -t localhost/senkei/node .
	$(PROGRESS) "the image localhost/senkei/agent" env DOCKER_BUILDKIT=0 docker build -q --build-arg ON=$(CROSS) --target agent -t localhost/senkei/agent .

CAMPAIGN ?=
image-farm: build ## build the image localhost/senkei/senkei for pods (CAMPAIGN=FILE adds the built-in bugs that it names)
	$(if $(CROSS),$(PROGRESS) bin/linux env GOOS=linux $(BUILD) bin/linux/ ./cmd/senkei ./cmd/senkei-node)
	$(if $(CAMPAIGN),$(PROGRESS) "a senkei with the bugs of $(CAMPAIGN)" bin/senkei campaign prepare $(CAMPAIGN) $(if $(CROSS),--linux -o bin/linux))
	$(PROGRESS) "the image localhost/senkei/senkei" env DOCKER_BUILDKIT=0 docker build -q $(if $(CROSS),--build-arg BIN=bin/linux) --target senkei -t localhost/senkei/senkei .

GO_IMAGE ?= golang:$(patsubst go%,%,$(shell go env GOVERSION))
image-go: build ## build the image localhost/senkei/go, which simulates Go stores without privileges (GO_IMAGE=golang:VERSION)
	$(if $(CROSS),$(PROGRESS) bin/linux env GOOS=linux $(BUILD) bin/linux/ ./cmd/senkei ./cmd/senkei-node)
	$(PROGRESS) "the image localhost/senkei/go" env DOCKER_BUILDKIT=0 docker build -q --build-arg ON=$(CROSS) \
		$(if $(CROSS),--build-arg BIN=bin/linux) --build-arg GO_IMAGE=$(GO_IMAGE) --target go -t localhost/senkei/go .

clean: ## remove what was built; recorded runs stay
	rm -rf bin

##@ Learn Raft
.PHONY: play exercises explore

play: ## write bin/senkei-play.html, a page on which you can watch a Raft cluster and break it (BUG=)
	$(PROGRESS) bin/senkei-play.html go run ./internal/course/play/write bin/senkei-play.html $(BUG)
	@echo "Open it in a browser, and press Space."

exercises: build ## the course's three exercises, each with what must be observed
	@for e in docs/exercises/*.yaml; do echo "== $$e"; \
		bin/senkei run --runtime $(RUNTIME) --schedule $$e --time 20s || exit 1; done

DEPTH ?= 10
explore: build ## follow every interleaving of a small Raft cluster (DEPTH=10)
	bin/senkei explore --depth $(DEPTH)

##@ Test Senkei itself
.PHONY: test

PACKAGES  ?= ./...
COUNT     ?= 1
TESTFLAGS ?=
SLOW      ?=

# Property tests draw the same cases in every run. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1

# `make lint` vets, so the tests need not. The compiler, the linker, the linters and the tests are all faster if
# they collect garbage less often. Under a strict umask, Senkei would take every file of a test for a private one.
GOTEST    = umask 022; GOGC=400 go run ./internal/dev/testrun -vet=off -timeout 45m -count=$(COUNT)
# Tests often wait, so more packages run at a time than there are processors.
AT_A_TIME = $(shell expr $$(getconf _NPROCESSORS_ONLN) + 2)

test: ## the quick tests of every package; needs only Go (PACKAGES=./nemesis COUNT=10)
##   SLOW=1 adds the slow ones, as test-all does
	@$(GOTEST) $(if $(SLOW),,-short) -p $(AT_A_TIME) $(TESTFLAGS) $(PACKAGES)

include internal/dev/maintainers.mk
