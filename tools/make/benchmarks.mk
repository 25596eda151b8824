# SPDX-License-Identifier: Apache-2.0
# Builds and runs the benchmarks. tests/bench/README.md describes them.

BENCH_SOURCES := $(call sources,tests/bench/*.c)
BENCHES := $(patsubst %.c,$(BUILD)/%,$(BENCH_SOURCES))
.PHONY: benches
benches: $(BENCHES)
$(BENCHES): $(BUILD)/%: $(BUILD)/obj/%.o $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)

.PHONY: nojournal-build
nojournal-build: $(LIBRARY)
	@$(MAKE) -s VARIANT=nojournal $(BASE)-nojournal/neoset-controller

.PHONY: bench-bridge
bench-bridge: ## (measure) measure how soon Bridge shows a change, with 5 and with 500 rows
	$(call with_deps,browser,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/e2e/bridge/run bench.js

.PHONY: bench
bench: ## (measure) run the benchmarks and print a table (SMOKE=1: small sizes)
	$(call with_deps,build,all tests benches nojournal-build)
	@SMOKE=$(SMOKE) tests/bench/run --build $(BUILD)

.PHONY: bench-charts
bench-charts: chart-programs ## (measure) event-loop stalls and memory while rendering a chart and reading a 4 MB index
	@NEOSET_BUILD=$(BUILD) tests/bench/charts

.PHONY: bench-convert
bench-convert: ## (measure) check that the CPU time of neosetctl convert grows in proportion to its input
	$(call with_deps,build,$(BUILD)/neosetctl)
	@NEOSET_BUILD=$(BUILD) tests/bench/convert

.PHONY: bench-crowded
bench-crowded: ## (measure) the memory and CPU time of the volume commands in a crowded namespace
	$(call with_deps,build,all)
	@NEOSET_BUILD=$(BUILD) tests/bench/crowded

.PHONY: bench-failover
bench-failover: ## (measure) time the standby's first write after SIGTERM, SIGKILL and SIGSTOP (ROUNDS=3)
	$(call with_deps,charts,all)
	@NEOSET_BUILD=$(BUILD) tests/bench/failover

.PHONY: bench-resize
bench-resize: ## (measure) measure the delay, CPU and memory of --resize-statefulsets on a real control plane
	$(call with_deps,charts,all)
	@NEOSET_BUILD=$(BUILD) SMOKE=$(SMOKE) tests/bench/resize

.PHONY: bench-downtime
bench-downtime: ## (measure) measure how long a pod is down for a new image, beside a StatefulSet; needs root (ROUNDS=5)
	$(call with_deps,build,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/bench/downtime

.PHONY: bench-databases
bench-databases: ## (measure) roll Redis and PostgreSQL as NeoSets and as StatefulSets while a client writes; needs root (ROUNDS=3)
	$(call with_deps,databases,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/bench/databases

.PHONY: bench-presets
bench-presets: ## (measure) roll and evict each preset's database and its StatefulSet; needs root (ROUNDS=3, PRESETS=NAMES, CHARTS=DIR)
	$(call with_deps,databases,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/bench/presets $(PRESETS)

.PHONY: bench-gitlab bench-real
bench-gitlab: bench-charts ## (measure) compare an unchanged GitLabCore pass with helm and kubectl (part of bench-real)
	$(call with_deps,build,$(BUILD)/tests/bench/secrets_bench)
	@tests/bench/run --build $(BUILD) --only secrets
	@NEOSET_BUILD=$(BUILD) tests/bench/gitlabcore
bench-real: ## (measure) check the goals for CPU, writes and memory on a real control plane (PART=scaling|sets|fleet|release|instructions|memory|recorder|default|schema)
	$(call with_deps,build,all benches)
	@NEOSET_BUILD=$(BUILD) SMOKE=$(SMOKE) tests/bench/real $(PART)
	$(if $(PART),,@NEOSET_BUILD=$(BUILD) tests/bench/apply)
	$(if $(PART),,@NEOSET_BUILD=$(BUILD) tests/bench/plan)
	$(if $(PART),,@NEOSET_BUILD=$(BUILD) tests/bench/reconstruct)
	$(if $(LEFT_OUT)$(PART),,@$(MAKE) -s bench-gitlab)
