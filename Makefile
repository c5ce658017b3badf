# The demo, the tests and the lints use the quick build. Targets that measure time or install
# packages use the release build. docs/internals/building.md explains both builds.
export REGISTRY_CACHE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/twin-city-registry
export CARGO_TARGET_DIR ?= $(REGISTRY_CACHE)/target
BIN := $(CARGO_TARGET_DIR)/release
CARGO := . $(REGISTRY_CACHE)/build.env && cargo
QUICK_BIN := $(CARGO_TARGET_DIR)/debug
QUICK := . $(REGISTRY_CACHE)/quick.env &&
# Records the sources of a finished build, so that another clone can reuse that build.
SHARE := .ci/share-build $(CARGO_TARGET_DIR)
CONSOLE := client/browser
SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: help setup setup-quick build demo demo-year demo-stop drill test generate coverage test-release test-rules transcript test-proofs test-hardware-keys test-offsite test-console screenshots console-vendor examples test-conformance chaos outside-world soak simulate traces planted planted-controls planted-model planted-nodes upgrade fuzz nightly bench optimized-node bench-parts bench-guard compare alerts dashboards test-dashboards dist test-dist test-desktop test-kubernetes test-install test-installation lint lint-scripts lint-rust lint-api-docs fmt fmt-check deny clean

help: ## Lists the everyday targets (ALL=1 adds the specialized checks)
	@sed -nE 's/^([a-z-]+):.* #[#$(if $(ALL),-)] /\1\t/p' $(MAKEFILE_LIST) | expand -t 23

setup: #- Installs the release build's dependencies (C++ compiler, libclang), and compiles RocksDB
	@.ci/setup

setup-quick: #- Installs the quick build's dependencies (C++ compiler, libclang, prebuilt RocksDB)
	@.ci/setup quick

RELEASE_PROGRAMS := registry-node registryctl conformance-driver link-emulator demo bench simulate nemesis
build: setup ## Builds the programs and the test tools with the release build
	@$(CARGO) build --locked --release --workspace $(RELEASE_PROGRAMS:%=--bin %)
	@$(SHARE)

DEMO_PROGRAMS := --locked --workspace --bin registry-node --bin link-emulator --bin registryctl --bin demo
demo: $(if $(RELEASE),setup,setup-quick) ## Settles the record trading day of 2021-12-16 on six nodes in two cities (ARGS=--keep adds a year of prices and leaves the nodes running; RELEASE=1 uses the release build)
	@$(if $(RELEASE),$(CARGO) build --release,$(QUICK) cargo build) $(DEMO_PROGRAMS)
	@$(if $(AT),.ci/at-time "$(AT)") $(if $(RELEASE),$(BIN),$(QUICK_BIN))/demo $(ARGS)

demo-year: $(if $(RELEASE),setup,setup-quick) ## Runs a compliance year from files for 3,768 firms on six nodes, and times files of 4,000 and 40,000 rows (RELEASE=1 uses the release build)
	@$(if $(RELEASE),$(CARGO) build --release,$(QUICK) cargo build) $(DEMO_PROGRAMS)
	@$(if $(RELEASE),$(BIN),$(QUICK_BIN))/demo year $(ARGS)

demo-stop: ## Stops the cluster that "make demo ARGS=--keep" left running
	@$(firstword $(wildcard $(QUICK_BIN)/demo) $(BIN)/demo) stop

drill: build ## Runs every drill on a six-node cluster and a witnessed cluster, and writes target/drill/report.json (DRILL=leader-kill runs one; TUNNEL=1 hides closed connections between the cities)
	@promtool=$$(.ci/setup-promtool) && $(if $(TUNNEL),LINK_EMULATOR_TUNNEL=true) $(BIN)/registryctl drill $(or $(DRILL),all) --reports target/drill --promtool "$$promtool" $(ARGS)

test: setup-quick ## Runs the Rust tests (ARGS="--test market pledge" selects tests as for "cargo test"; AT="2026-12-31 23:58 +0800" sets the clock; REWRITE=1 rewrites the results in scenarios)
	@$(QUICK) AT="$(AT)" .ci/test $(ARGS)
	@$(SHARE)

# The catalogues of texts are derived from the list of messages, so they need a second build.
generate: console-vendor dashboards ## Rewrites every file that is derived from the code, and adds new texts to the Chinese catalogues
	@WRITE_REFERENCE=1 WRITE_SHOWN=1 WRITE_VECTORS=1 WRITE_PAGES=1 REWRITE=1 $(MAKE) --no-print-directory test ARGS="-E '$(GENERATING_TESTS)'"
	@WRITE_TEXTS=1 $(MAKE) --no-print-directory test ARGS=texts::
GENERATING_TESTS = test(/reference_tests::|::the_reference_|shown_tests::|vectors_tests::|outflow::table_tests::|is_indexed/)

coverage: setup-quick #- Writes the lines of the ledger and the services that real nodes execute to target/coverage.txt (ARGS as for "make test")
	@$(QUICK) .ci/coverage target/coverage.txt .ci/test $(or $(ARGS),--test market --test proofs --test transcripts)

RELEASE_TESTS := --test drill --test processes --test simulation --test model --test transcripts
test-release: build ## Runs the drills, the nemesis, the long random searches and the tests of released data on the release build (ARGS as for "make test")
	@. $(REGISTRY_CACHE)/build.env && AT="$(AT)" .ci/test --release $(or $(ARGS),$(RELEASE_TESTS))
	@$(SHARE)

planted-controls: setup-quick #- Disables each financial control, and shows the property that a coalition then violates
	@$(QUICK) RUSTC_WRAPPER=$(CURDIR)/.ci/rustc-for-tests cargo test --locked -p registry-ledger --features planted --test ledger -- disabled_fixes --nocapture

planted-model: #- Gives the naive model one wrong rule at a time, and checks that the comparison with the ledger notices it
	@$(MAKE) --no-print-directory test-release ARGS="--ignore-default-filter --test model a_model_with_one_wrong_rule"

test-rules: setup-quick ## Runs only the ledger's tests, for a quick result while a rule is being changed (ARGS=surrender)
	@$(QUICK) RUSTC_WRAPPER=$(CURDIR)/.ci/rustc-for-tests cargo test --locked -p registry-ledger --lib --test ledger -- $(ARGS)

transcript: setup #- Records the transcript of a release with that release's programs (BASE=<commit>)
	@.ci/released "$(BASE)" registryctl >/dev/null && node=$$(.ci/released "$(BASE)") && \
		TRANSCRIPT="$(BASE)" RELEASED_PROGRAMS=$${node%/*} $(MAKE) --no-print-directory test ARGS="--test transcripts -- --ignored --exact releases::record"

test-proofs: setup-quick #- Uses Go's transparency log packages to verify the example proof, and to follow and cosign the log of real nodes
	@.ci/setup-go
	@cd chaos-tests/outsider && export GO111MODULE=off GOPATH=/usr/share/gocode CGO_ENABLED=0 GOCACHE=$(REGISTRY_CACHE)/go && \
		! /usr/bin/gofmt -l . | grep . && /usr/bin/go vet && /usr/bin/go test && /usr/bin/go build -buildvcs=false -o $(QUICK_BIN)/outsider
	@OUTSIDER=$(QUICK_BIN)/outsider $(MAKE) --no-print-directory test ARGS="--workspace --test proofs -- --ignored outsider::"

test-hardware-keys: setup-quick #- Signs with keys in SoftHSM on real nodes, also while the module hangs, crashes or is absent
	@library=$$(.ci/setup-softhsm) && SOFTHSM_LIBRARY=$$library $(MAKE) --no-print-directory test ARGS="--workspace --test proofs -- --ignored hardware_keys::"

test-offsite: setup-quick #- Tests encrypted backups of real nodes against SeaweedFS and the age tool
	@.ci/with-object-store $(MAKE) --no-print-directory test ARGS="--workspace --run-ignored only -E '(binary(=recovery) & test(offsite::)) | (package(registry-offsite) & not test(ten_gigabytes))'"

test-console: build ## Tests the console in Chromium and Firefox on real nodes (ALL_BROWSER_TESTS=1 adds the large lists, the walls and more browsers)
	@.ci/setup-console --all-browsers
	@cd $(CONSOLE) && REGISTRY_PROGRAMS=$(BIN) node --test --test-reporter=spec --test-concurrency=1 $(ARGS) tests/*.test.js

screenshots: build #- Rewrites the console's screenshots in docs/guides/console
	@.ci/setup-console
	@cd $(CONSOLE) && REGISTRY_PROGRAMS=$(BIN) node --test --test-reporter=spec tests/screenshots.js

console-vendor: #- Rebuilds the console's libraries and the offline verifier's script
	@.ci/setup-console
	@node $(CONSOLE)/vendor/make.js

examples: build ## Tests the Python and Java libraries, and runs their examples against nodes whose responses are sometimes lost (ARGS="-k bank")
	@client/python/test
	@client/java/test
	@REGISTRY_PROGRAMS=$(BIN) client/examples/tests/run $(ARGS)

test-conformance: build #- Runs the Rust, Python and Java libraries through the same faults on real nodes (ARGS="-k java")
	@REGISTRY_PROGRAMS=$(BIN) client/conformance/run-all $(ARGS)

chaos: build ## Tests simulated and real clusters under faults, and writes target/chaos/report.json (SEEDS=200 MINUTES=5)
	@$(BIN)/simulate --seeds=$(or $(SEEDS),200)
	@$(BIN)/nemesis --minutes=$(or $(MINUTES),5)

outside-world: build #- Settles days with mistakes among banks and an exchange that keep their own books (DAYS=1000 SEED=1)
	@export WORLD_DAYS=$(or $(DAYS),1000) WORLD_SEED=$(or $(SEED),1) && $(CARGO) test --locked --release --workspace --test market -- --nocapture outside_world::the_banks_

soak: build #- Checks that an hour of writes on a noisy disk causes no election (MINUTES=60)
	@export MINUTES=$(or $(MINUTES),60) && $(CARGO) test --locked --release --workspace --test operation -- --ignored --nocapture noisy_disk

simulate: build ## Simulates one cluster per seed (ARGS="--seed N --trace" prints the trace of one seed)
	@$(BIN)/simulate $(ARGS)

traces: setup #- Fails if the simulation's traces differ from those of another commit (BASE=<commit> SEEDS=200)
	@before=$$(.ci/released "$(BASE)" simulate) && $(MAKE) --no-print-directory build && \
		.ci/traces "$$before" $(BIN)/simulate $(or $(SEEDS),200)

planted: setup #- Injects deliberate bugs, one at a time, and checks that the simulation finds each bug
	@$(CARGO) build --locked --release --workspace --features registry-reliability/planted --bin planted
	@$(BIN)/planted $(ARGS)

planted-nodes: setup #- Injects the checkpoint signing bugs into real nodes, and checks that the nemesis finds each bug
	@$(CARGO) build --locked --release --workspace --features registry-reliability/planted --bin planted --bin registry-node
	@mv $(BIN)/registry-node $(BIN)/planted-node
	@$(BIN)/planted --nodes $(BIN)/planted-node $(ARGS)

upgrade: setup #- Upgrades a cluster under load from version 1.0.0 to the current code (BASE=0dcf0ebf MINUTES=1)
	@released=$$(.ci/released "$(BASE)") && $(MAKE) --no-print-directory build && \
		$(BIN)/nemesis --upgrade-from "$$released" --report target/upgrade --minutes=$(or $(MINUTES),1) $(ARGS)

fuzz: setup #- Fuzzes the parsers of untrusted input and the ledger's rules (SECONDS_EACH=30 TARGETS="csv texts")
	@. $(REGISTRY_CACHE)/build.env && SECONDS_EACH="$(SECONDS_EACH)" INPUT="$(INPUT)" chaos-tests/fuzz/run $(TARGETS)

nightly: ## Runs the checks that take hours, continues an earlier run, and writes target/nightly/report.txt (STEPS="fuzz-* soak" MINUTES=120 ANY_COMMIT=1 REPORT=<file>)
	@env -u MAKELEVEL .ci/nightly

bench: build ## Measures settlement speed, and writes report.json and load.svg to target/bench (WHAT=national-day, persons, decade, readers or snapshot runs a large case)
	@$(BIN)/bench $(if $(WHAT),--cases $(WHAT)) $(ARGS)

optimized-node: build #- Builds the node with link-time and profile-guided optimization, and prints its path (needs about an hour)
	@. $(REGISTRY_CACHE)/build.env && .ci/optimized-node

bench-parts: setup #- Runs microbenchmarks of the rules, the records, the chunk decoder and the log (cargo bench)
	@$(CARGO) bench --locked -p registry-ledger -p registry-node --bench ledger --bench node $(ARGS)

bench-guard: setup #- Fails if a trade costs the nodes over 7 % more CPU time than in a released commit (BASE=<commit>)
	@released=$$(.ci/released "$(or $(BASE),0dcf0ebf)") && $(MAKE) --no-print-directory build && \
		$(BIN)/bench --beside "$$released" $(ARGS)

compare: setup ## Settles the same trades in PostgreSQL and etcd if they are installed, in TigerBeetle (TIGERBEETLE=<server program>) and in a release (BASE=<commit>)
	@$(if $(BASE),released=$$(.ci/released "$(BASE)") && $(MAKE) --no-print-directory setup && set -- --released "$$released" &&) \
		$(CARGO) build --locked --release --workspace --bins $(if $(TIGERBEETLE),--features registry-compare/tigerbeetle) && \
		$(BIN)/compare $(if $(TIGERBEETLE),--tigerbeetle-server "$(TIGERBEETLE)") "$$@" $(ARGS)

alerts: #- Tests the alert rules for Prometheus
	@promtool=$$(.ci/setup-promtool) && $$promtool check rules deploy/prometheus/*.rules.yml && \
	  $$promtool test rules deploy/prometheus/*.test.yml

dashboards: #- Generates the Grafana dashboards from deploy/grafana/source
	@deploy/grafana/run generate

test-dashboards: $(if $(PROGRAMS),,build) #- Runs every query of the dashboards on a Prometheus that scrapes six nodes
	@deploy/grafana/run test $(or $(PROGRAMS),$(BIN))

dist: ## Builds a release's packages, archives and checksums in target/dist (PLATFORMS="linux-x86_64 linux-aarch64 windows-x86_64")
	@.ci/dist $(PLATFORMS)

test-desktop: build #- Runs the Windows program under wine and the ARM64 programs under qemu, against real nodes (ARGS="-k Windows"; UNOPTIMIZED=1 builds faster)
	@. $(REGISTRY_CACHE)/build.env && deploy/desktop/run $(BIN) $(ARGS)

test-dist: build #- Installs the packages in a clean Debian system, and runs the image and the compose file (as root)
	@deploy/packages/test $(or $(PROGRAMS),$(BIN))
	@tools=$$(.ci/setup-containers) && deploy/containers/test $(or $(PROGRAMS),$(BIN)) $$tools

test-kubernetes: build #- Follows docs/operation/containers.md on a real Kubernetes control plane (as root)
	@tools=$$(.ci/setup-containers --control-plane) && deploy/containers/test-kubernetes $(or $(PROGRAMS),$(BIN)) $$tools

test-install: setup #- Checks that "cargo install --git" installs the programs without a clone (ARGS=registryctl)
	@. $(REGISTRY_CACHE)/build.env && .ci/test-install $(or $(ARGS),registryctl registry-node)

test-installation: SCENARIOS ?= all
test-installation: BASE ?= 0dcf0ebf
test-installation: setup #- Installs the packages on six hosts and follows the runbooks (as root; SCENARIOS=city-loss BASE=<commit>)
	@$(if $(filter all upgrade upgrade-playbook,$(SCENARIOS)),.ci/released "$(BASE)" registryctl >/dev/null && \
		node=$$(.ci/released "$(BASE)") && set -- --previous "$${node%/*}" --previous-commit "$(BASE)" &&) \
		$(MAKE) --no-print-directory build && deploy/installation/run $(BIN) $(SCENARIOS) "$$@"

lint: lint-scripts lint-rust lint-api-docs ## Runs the linters and builds the API documentation; any warning is an error

lint-scripts: setup-quick
	@.ci/same-features
	@deploy/containers/lint
	@deploy/ansible/lint
	@.ci/setup-console
	@cd $(CONSOLE) && npx eslint . && npx tsc && npx tsc -p tests && node vendor/make.js --check

lint-rust: setup-quick
	@$(QUICK) cargo clippy --locked --workspace --all-targets -- -D warnings
	@$(SHARE)

lint-api-docs: setup-quick
	@$(QUICK) RUSTDOCFLAGS="-D warnings" cargo doc --locked --workspace --no-deps --document-private-items --quiet

fmt: ## Formats the code
	@cargo fmt --all

fmt-check:
	@cargo fmt --all --check

deny: #- Checks licences, sources and bans of all dependencies
	@.ci/setup-deny
	@$(REGISTRY_CACHE)/tools/deny/bin/cargo-deny --all-features check --hide-inclusion-graph bans licenses sources

clean: ## Removes target/demo, target/bench and the drills' cluster, but keeps the drills' reports
	@rm -rf target/demo target/bench target/drill/cluster
