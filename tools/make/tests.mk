# SPDX-License-Identifier: Apache-2.0
# Builds and runs the tests. tests/README.md describes them.

# --- programs --------------------------------------------------------------------------------------------------
TEST_LIBRARY_SOURCES := $(call sources,tests/lib/*.c) tests/unit/neoset/replay/trace.c
TEST_SOURCES := $(call sources,tests/unit/*/test_*.c tests/unit/*/*/test_*.c tests/sim/test_*.c tests/sim/days/test_*.c)
TEST_LIBRARY := $(BUILD)/libtest.a
TESTS := $(patsubst %.c,$(BUILD)/%,$(TEST_SOURCES))

.PHONY: tests
tests: $(TESTS) $(BUILD)/fake/kubectl $(BUILD)/sim $(BUILD)/story-sim $(BUILD)/prune-journal ## (develop) build the tests

# Tests include the headers of tests/lib without a folder.
$(BUILD)/obj/tests/%.o $(BASE)/obj/tests/%.o: CPPFLAGS += -Itests/lib
# Optimizing a test takes longer than running it. The simulation, tests/lib and the benchmarks stay optimized.
$(foreach folder,unit sim/days,$(BASE)/obj/tests/$(folder)/%.o): CFLAGS := -O0 $(filter-out -O% $(FORTIFY),$(CFLAGS))

$(TEST_LIBRARY): $(call object,$(TEST_LIBRARY_SOURCES)) $(BASE)/gen/left-out
	$(archive)

$(BUILD)/replay: $(call object,tests/unit/neoset/replay/replay.c tests/unit/neoset/replay/trace.c) $(LIBRARY)
	$(link)
$(BUILD)/deciding-fields: $(call object,tests/e2e/deciding_fields.c) $(LIBRARY)
	$(link)
$(BUILD)/prune-journal: $(call object,tests/e2e/prune_journal.c) $(LIBRARY)
	$(link)
$(BUILD)/quantity: $(call object,tests/unit/volume/quantity.c tests/lib/quantity_table.c) $(LIBRARY)
	$(link)
$(BUILD)/sim: $(call object,$(filter-out tests/sim/test_%.c,$(wildcard tests/sim/*.c))) $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)
$(BUILD)/story-sim: EXTRA_LIBS := -Wl,--wrap=neoset_plan
$(BUILD)/story-sim: $(call object,$(wildcard tests/sim/stories/*.c)) $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)
$(BUILD)/fake/kubectl: $(call object,tests/unit/volume/kubectl.c) $(LIBRARY)
	$(link)
$(BUILD)/fake/neosetctl: $(BUILD)/obj/src/cmd/neosetctl.o $(call object,tests/unit/cmd/skipping_clock.c) $(LIBRARY)
	$(link)
$(filter $(BUILD)/tests/unit/cmd/test_neosetctl%,$(TESTS)): | $(BUILD)/fake/neosetctl
$(BUILD)/fake/neoset-controller: EXTRA_LIBS = $(shell sed -n 's/^WRAP(\(.*\));/-Wl,--wrap=\1/p' tests/e2e/resume/injected_crash.c)
$(BUILD)/fake/neoset-controller: $(BUILD)/obj/src/cmd/neoset-controller.o $(call object,tests/e2e/resume/injected_crash.c) $(LIBRARY)
	$(link)
$(BUILD)/chart-client: $(call object,tests/data/release/chart_client.c) $(LIBRARY)
	$(link)
$(BUILD)/chart-server: EXTRA_LIBS := -lssl
$(BUILD)/chart-server: $(call object,tests/data/release/chart_server.c $(addprefix tests/lib/hostile_,server.c tls.c)) $(LIBRARY)
	$(link)
# mold links a test in a third of the time. The programs that are shipped use the system's default linker.
TEST_LINKER := $(shell $(CC) -fuse-ld=mold -Wl,--version >/dev/null 2>&1 && echo -fuse-ld=mold -Wl,--no-fork,--no-threads)
# For tests/lib/one_case.c.
$(TESTS): EXTRA_LIBS := -Wl,--wrap=_cmocka_run_group_tests -lcmocka -lssl $(TEST_LINKER)
$(TESTS): $(BUILD)/%: $(if $(filter guards,$(VARIANT)),$(BASE),$(BUILD))/obj/%.o $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)

$(BUILD)/tests/sim/days/test_days $(BUILD)/tests/sim/days/test_scripted_days: $(call object,$(filter-out tests/sim/days/test_%.c,$(wildcard tests/sim/days/*.c)))
$(BUILD)/tests/sim/test_plants: $(call object,tests/sim/plants.c)
$(BUILD)/tests/sim/test_look_back $(BUILD)/tests/sim/test_settings: $(call object,$(filter-out tests/sim/test_%.c %/main.c,$(wildcard tests/sim/*.c)))

# The prerequisites hold the objects that a variant reuses: two makes must not compile one file at the same time.
.PHONY: crash-programs crash-build
crash-programs: $(LIBRARY) $(BUILD)/fake/neoset-controller
	@$(MAKE) -s VARIANT=crash $(BASE)-crash/neoset-controller $(BASE)-crash/neosetctl
crash-build: crash-programs $(BUILD)/sim
	@$(MAKE) -s VARIANT=crash $(BASE)-crash/story-sim $(BASE)-crash/sim

# --- without a cluster -----------------------------------------------------------------------------------------
.PHONY: check check-now
check: ## (start) build and run the fast tests; needs no cluster (SAN=address,undefined: with sanitizers)
	$(call with_deps,build,check-now)
check-now: test-programs-now
	@tests/run --build $(BUILD) $(CHECK_ARGS) $(if $(LEFT_OUT),--but $(LEFT_OUT:%=tests/unit/%))

.PHONY: test-programs test-programs-now
test-programs:
	$(call with_deps,build,test-programs-now)
test-programs-now: all tests $(if $(SAN)$(VARIANT),,crash-build)

.PHONY: check-one
check-one: ## (develop) build and run one C test program (TEST=test_lease), or only some of its cases (CASE='*restart*')
	$(if $(filter 1,$(words $(ONE_TEST))),,$(error TEST must name one program, such as test_lease or control/test_lease$(if $(ONE_TEST),; it matches $(ONE_TEST))))
	$(call with_deps,build,$(PROGRAM_FILES) $(ONE_TEST))
	@NEOSET_TEST_CASE='$(CASE)' NEOSET_BUILD='$(abspath $(BUILD))' $(ONE_TEST)
ONE_TEST = $(filter %/$(TEST:.c=),$(TESTS))

# Only FOLDERS get counters, so the library is archived again on each run.
.PHONY: coverage coverage-now
coverage: ## (develop) report the lines of src/ (or FOLDERS="journal control") that the C unit tests (or TEST="control power") run
	@rm -f build/gcc-coverage/libneoset.a
	$(call with_deps,coverage,coverage-now VARIANT=coverage CC=gcc)
tests_named = $(or $(strip $(foreach test,$(TEST_SOURCES) tests/sim/stories/run,$(if $(findstring /$(1),$(test)),$(test)))), \
                   $(error no test has /$(1) in its path))
COVERED_TESTS := $(if $(filter coverage,$(VARIANT)),$(foreach name,$(or $(TEST),unit),$(call tests_named,$(name))))
coverage-now: all $(BUILD)/fake/kubectl $(patsubst %.c,$(BUILD)/%,$(COVERED_TESTS:tests/sim/stories/run=$(BUILD)/story-sim))
	@find $(BUILD) -name '*.gcda' -delete
	@tests/run --build $(BUILD) $(COVERED_TESTS)
	@mkdir -p build/coverage
	@gcovr -j $(JOBS) $(patsubst %,--filter %,$(subst %,,$(VARIANT_SOURCES))) --print-summary --txt build/coverage/files.txt \
	    --csv build/coverage/files.csv --html-details build/coverage/index.html $(BUILD)/obj/src
	@for folder in $(FOLDERS:%=src/%/); do \
	    awk -F, -v folder=$$folder 'index($$1, folder) == 1 { all += $$2; run += $$3 } \
	        END { if (all) printf "%s: %.1f%% (%d out of %d)\n", folder, 100 * run / all, run, all }' build/coverage/files.csv; \
	done
	@echo "wrote build/coverage/index.html, files.txt and files.csv"

.PHONY: check-guards check-guards-now
check-guards: ## (develop) check that the tests take every branch of the files that guard data (or of FILE=act/retention)
	$(call with_deps,guards,check-guards-now VARIANT=guards CC=gcc)
CHECKED_LISTS := $(if $(filter guards,$(VARIANT)),$(shell grep -l '^file .*$(FILE)' $(GUARD_LISTS)))
check-guards-now: $(addprefix $(BUILD)/,$(basename $(call listed,\(test\|needs\),$(CHECKED_LISTS))))
	@tests/tooling/guards/run --build $(BUILD) --file '$(FILE)' $(or $(CHECKED_LISTS),$(error no file in tests/tooling/guards/lists matches $(FILE)))

.PHONY: check-full
check-full: ## (test) run the slow tests that a release must pass (STAGES="a b": those stages or groups; STAGES=--list)
	@tests/tier full $(STAGES)

MINUTES ?= 1
.PHONY: sim soak planted pin-seeds
sim: $(BUILD)/sim ## (test) build the simulation (build/gcc/sim --help)
soak: ## (test) run the simulation (MINUTES=1), then the other seeded tests, on random seeds (CLUSTER=real: the kill tests too)
	$(call with_deps,build,sim)
	@$(BUILD)/sim --minutes $(MINUTES) --jobs $(JOBS) $(SIM_ARGS)
	$(if $(SIM_ARGS)$(SAN)$(LEFT_OUT),,@export SEED=$${SEED:-$$((RANDOM + 2))}; echo "SEED=$$SEED"; tests/tier soak $(STAGES))
planted: ## (test) search for a seed that detects each injected bug (PLANT=NAME: only that bug)
	$(call with_deps,build,crash-build)
	@$(BASE)-crash/sim --planted $(if $(PLANT),--plant $(PLANT))
pin-seeds: ## (develop) find a new seed for each injected bug that its pinned seed no longer detects
	$(call with_deps,build,crash-build)
	@NEOSET_BUILD=$(BASE) tests/sim/injected-bugs --pin

.PHONY: replay
replay: $(BUILD)/replay ## (test) test update detection against recorded kubelet traces (TRACES=DIR: other traces)
	@$(BUILD)/replay $(or $(TRACES),tests/unit/neoset/replay/traces)

.PHONY: quantity
quantity: $(BUILD)/quantity ## (test) compare our quantity parser with recorded Kubernetes results (TSV=FILE: other results)
	@$(BUILD)/quantity $(or $(TSV),tests/unit/volume/quantity.tsv)

.PHONY: check-bridge
check-bridge: ## (test) test Bridge in headless Chromium (SCREENSHOTS=DIR: keep a picture of each state)
	$(call with_deps,browser,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/e2e/bridge/run

.PHONY: stories
stories: ## (test) run the scenarios in virtual time and on kubesim (SERVER=sim|kubesim|real|node, STORY=part of a name)
	$(call with_deps,build,all crash-build $(BUILD)/story-sim)
	@for server in $(or $(SERVER),sim kubesim); do NEOSET_BUILD='$(abspath $(BUILD))' tests/sim/stories/run --server $$server $(STORY); done

.PHONY: crash-matrix
crash-matrix: ## (test) run the scenarios, killing the controller at each crash point of each write (STORY=part of a name)
	$(call with_deps,build,all crash-build)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/sim/stories/crash-matrix $(STORY)

# Fuzzers: one program a layer, the parser chosen by FUZZ_MODE. FUZZ_SECONDS is for each parser.
FUZZ_SOURCES := $(call sources,tests/fuzz/fuzz_*.c)
FUZZ_SECONDS ?= 10
FUZZ_BUILD := CC=clang-22 SAN=fuzzer-no-link,address,undefined
.PHONY: fuzz fuzzers fuzzers-now
fuzzers:
	$(call with_deps,fuzz,fuzzers-now $(FUZZ_BUILD))
fuzzers-now: $(patsubst %.c,$(BUILD)/%,$(FUZZ_SOURCES))
fuzz: ## (test) fuzz each parser (FUZZ_SECONDS=10)
	$(call with_deps,fuzz,fuzz-now $(FUZZ_BUILD))
fuzz-now: fuzzers-now
	@tests/fuzz/run --build $(BUILD) --seconds $(FUZZ_SECONDS) --sources '$(FUZZ_SOURCES)'
$(patsubst %.c,$(BUILD)/%,$(FUZZ_SOURCES)): EXTRA_LIBS := -fsanitize=fuzzer
$(patsubst %.c,$(BUILD)/%,$(FUZZ_SOURCES)): $(BUILD)/%: $(BUILD)/obj/%.o $(LIBRARY)
	$(link)

# --- on real servers -------------------------------------------------------------------------------------------
KUBERNETES ?= $(or $(NEOSET_E2E_KUBERNETES),1.37.2)
.PHONY: e2e e2e-node
e2e: ## (real) test on a real control plane, built on first use (KUBERNETES="1.36.3 1.37.2": on both versions)
	$(call with_deps,build,all crash-programs)
	$(if $(LEFT_OUT),,@tests/data/release/record-renders --check)
	@for version in $(KUBERNETES); do \
	    export NEOSET_E2E_KUBERNETES=$$version; \
	    for part in crd run adopt apply-killed resize resize-killed $(if $(LEFT_OUT),,gitlabsecrets gitlabcore); do tests/e2e/$$part; done; \
	    NEOSET_BUILD='$(abspath $(BUILD))' tests/sim/stories/run --server real $(STORY); \
	done
e2e-node: ## (real) test on a real kubelet and containerd; needs root (STORAGE=none: skip the CSI tests)
	$(call with_deps,build,all)
	@tests/e2e/run-node
	@tests/e2e/resize-node
	$(if $(LEFT_OUT),,@tests/e2e/gitlabcore-node)
	$(if $(filter none,$(STORAGE)),,@tests/e2e/storage-node $(STORAGE) || [ $$? = 77 ])
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/sim/stories/run --server node $(STORY)

.PHONY: chart-programs e2e-charts
chart-programs:
	$(call with_deps,charts,all $(BUILD)/chart-client $(BUILD)/chart-server)
	@tools/helm >/dev/null
e2e-charts: chart-programs ## (real) pull, verify and render charts with real Helm and an HTTPS repository on loopback
	@NEOSET_BUILD=$(BUILD) tests/data/release/pulls
	@NEOSET_BUILD=$(BUILD) tests/data/release/versions || [ $$? = 77 ]
