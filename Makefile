# SPDX-License-Identifier: Apache-2.0
# neoset: everything is built out of tree, below build/. `make help` lists the main targets.

ifneq ($(shell uname -s),Linux)
$(error neoset needs Linux, and this is $(shell uname -s); use a Linux virtual machine or container)
endif

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
MAKEFLAGS += --no-builtin-rules
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c

# --- where and how ---------------------------------------------------------------------------------------------
# SAN=address,undefined  build with sanitizers        CC=clang-22  build with another compiler
# VARIANT=crash          with crash points and injected bugs (tests)
# VARIANT=planted        with injected bugs only      VARIANT=nojournal  with a journal that does nothing (benchmarks)
# BRIDGE=0               without GitLabCore, GitLabSecrets and the web page
# WERROR=1               treat warnings as errors, as CI does
BRIDGE ?= 1
ifeq ($(filter 0 1,$(BRIDGE)),)
$(error BRIDGE must be 0 or 1)
endif
# The scripts look for the default build in build/gcc, whichever compiler made it.
ifeq ($(origin CC),default)
CC := $(shell tools/compiler)
COMPILER_NAME := gcc
else
COMPILER_NAME := $(notdir $(CC))
endif
comma := ,
FLAVOUR := $(COMPILER_NAME)$(if $(SAN),-$(subst $(comma),+,$(SAN)))$(if $(VARIANT),-$(VARIANT))
BUILD := build/$(FLAVOUR)
# The same build without VARIANT. A variant reuses its objects and generated headers.
BASE := $(BUILD:%-$(VARIANT)=%)
PREFIX ?= /usr/local
VERSION := $(shell tools/version)
# Where users find the source and report bugs. The programs' version texts and man pages name it.
SOURCE_URL ?=
ifneq ($(word 2,$(SOURCE_URL))$(findstring ",$(SOURCE_URL))$(findstring ',$(SOURCE_URL))$(findstring \,$(SOURCE_URL)),)
$(error SOURCE_URL must be a URL without spaces, quotes or backslashes)
endif

PACKAGES := libuv libcurl sqlite3 libcjson yaml-0.1 libcrypto libmicrohttpd zlib
WARNINGS := -Wall -Wextra -Wshadow -Wconversion -Wformat=2 -Wundef -Wstrict-prototypes -Wmissing-prototypes \
            -Wpointer-arith -Wwrite-strings -Wvla -Wnull-dereference $(if $(filter 1,$(WERROR)),-Werror)
CPPFLAGS += -D_GNU_SOURCE -Isrc -Itools -I$(BASE)/gen
# With sanitizers, -O2 costs more time to compile than it saves in the tests, and their reports need only line numbers.
# _FORTIFY_SOURCE needs optimization, so whoever sets CFLAGS decides on both. Some compilers predefine it.
FORTIFY := -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
CFLAGS ?= $(if $(SAN),-O1 -g1,-O2 -g $(FORTIFY))
ALL_CFLAGS = -std=gnu23 $(WARNINGS) -fno-strict-aliasing -fstack-protector-strong $(CFLAGS) $(SAN_FLAGS) $(PACKAGE_CFLAGS)
PACKAGE_CFLAGS := $(shell pkg-config --cflags $(PACKAGES) 2>/dev/null | sed 's/-I/-isystem /g')
LDLIBS := $(shell pkg-config --libs $(PACKAGES) 2>/dev/null) -lm -lpthread
LDFLAGS += -Wl,--as-needed,-z,relro,-z,now
# gcc's warnings follow paths that sanitizer instrumentation makes up, so only its build without sanitizers fails on them.
SAN_FLAGS := $(if $(SAN),-fsanitize=$(SAN) -fno-omit-frame-pointer -fno-sanitize-recover=all -Wno-null-dereference \
                         $(if $(findstring clang,$(CC)),,-Wno-error))
VARIANT_FLAGS := $(if $(filter crash,$(VARIANT)),-DNEOSET_CRASH_POINTS) $(if $(filter nojournal,$(VARIANT)),-DNEOSET_NO_JOURNAL) \
                 $(if $(filter planted crash,$(VARIANT)),-DPLANTED)

# --- what ------------------------------------------------------------------------------------------------------
# BRIDGE=0 leaves out the folders with these names, and the commands, test helpers, fuzzers and benchmarks named after them.
LEFT_OUT := $(if $(filter 0,$(BRIDGE)),release secrets bridge)
sources = $(filter-out $(foreach part,$(LEFT_OUT),$(addsuffix $(part)%,src/ src/gitlab/ src/ctl/ tests/unit/ tests/lib/ tests/bench/ tests/fuzz/fuzz_)), \
                       $(wildcard $(1)))
PROGRAMS := neoset-controller neoset-audit neosetctl
PROGRAM_SOURCES := $(PROGRAMS:%=src/cmd/%.c)
LIBRARY_SOURCES := $(filter-out $(PROGRAM_SOURCES),$(call sources,src/*/*.c src/*/*/*.c src/*/*/*/*.c))
KUBESIM_SOURCES := $(filter-out tools/kubesim/main.c,$(wildcard tools/kubesim/*.c))
TEST_LIBRARY_SOURCES := $(call sources,tests/lib/*.c) tests/replay/trace.c
TEST_SOURCES := $(call sources,tests/unit/*/test_*.c tests/sim/test_*.c tests/days/test_*.c tests/power/test_*.c tests/hostile/test_*.c)
FUZZ_SOURCES := $(call sources,tests/fuzz/fuzz_*.c)

# A variant compiles only the files that use its macros or get an injected bug. All of src/control does, through gateway/internal.h.
VARIANT_MACROS := $(if $(filter nojournal,$(VARIANT)),NEOSET_NO_JOURNAL,PLANTED|CRASH_POINT)
BUGGY_SOURCES := $(if $(filter planted crash,$(VARIANT)),$(sort $(shell sed -n 's/^file //p' tests/sim/bugs/*)))
VARIANT_SOURCES := $(if $(VARIANT),$(shell grep -rlE --include='*.c' '$(VARIANT_MACROS)' src tests tools)) $(BUGGY_SOURCES) \
                   $(if $(filter crash,$(VARIANT)),src/control/%)
COUNTERS := -O0 -g1 -U_FORTIFY_SOURCE --coverage -fprofile-update=atomic
ifeq ($(VARIANT),coverage)
VARIANT_SOURCES := $(or $(patsubst %,src/%/%,$(FOLDERS)),src/%)
$(BUILD)/obj/src/%.o: VARIANT_FLAGS := $(COUNTERS)
LDFLAGS += --coverage
endif
GUARD_LISTS := $(wildcard tests/guards/lists/*)
listed = $(shell sed -n 's/^$(1) //p' /dev/null $(2))
ifeq ($(VARIANT),guards)
VARIANT_SOURCES := $(call listed,file,$(GUARD_LISTS))
$(VARIANT_SOURCES:%.c=$(BUILD)/obj/%.o): VARIANT_FLAGS := $(COUNTERS) -include tests/guards/macros.h
$(BUILD)/libneoset.a: $(GUARD_LISTS)
LDFLAGS += --coverage
endif
object = $(foreach source,$(1),$(if $(filter $(VARIANT_SOURCES),$(source)),$(BUILD),$(BASE))/obj/$(source:.c=.o))
GENERATED := $(BASE)/gen/journal_sql.h $(BASE)/gen/resize_script.h $(BASE)/gen/version.h
LIBRARY := $(BUILD)/libneoset.a
KUBESIM_LIBRARY := $(BUILD)/libkubesim.a
TEST_LIBRARY := $(BUILD)/libtest.a
PROGRAM_FILES := $(PROGRAMS:%=$(BUILD)/%) $(BUILD)/kubesim
TESTS := $(patsubst %.c,$(BUILD)/%,$(TEST_SOURCES))

.PHONY: all
all: $(PROGRAM_FILES) $(BUILD)/replay $(BUILD)/deciding-fields ## (start) build the programs (default)

.PHONY: tests
tests: $(TESTS) $(BUILD)/fake/kubectl $(BUILD)/sim $(BUILD)/story-sim $(BUILD)/prune-journal ## (develop) build the tests

# Tests include the headers of tests/lib without a folder.
$(BUILD)/obj/tests/%.o $(BASE)/obj/tests/%.o: CPPFLAGS += -Itests/lib
# Optimizing a test takes longer than running it. The simulation, tests/lib and the benchmarks stay optimized.
$(foreach folder,unit days hostile power volume,$(BASE)/obj/tests/$(folder)/%.o): CFLAGS := -O0 $(filter-out -O% $(FORTIFY),$(CFLAGS))

COMMAND_OBJECTS := $(PROGRAM_SOURCES:%.c=$(BUILD)/obj/%.o) $(call object,$(filter src/cmd/% src/ctl/%,$(LIBRARY_SOURCES)) tests/resume/injected_crash.c)
$(COMMAND_OBJECTS): CPPFLAGS += -DNEOSET_BRIDGE=$(BRIDGE)
$(COMMAND_OBJECTS): $(BASE)/gen/left-out

define compile
	@mkdir -p $(@D)
	@echo "  CC    $<$(if $(1)$(SAN), ($(FLAVOUR)))"
	@$(CC) $(CPPFLAGS) $(ALL_CFLAGS) $(1) -MMD -MP -c $< -o $@
endef
# The .d files say which objects use a generated header, so a new version does not recompile everything.
$(BASE)/obj/%.o: %.c | $(GENERATED)
	$(call compile)
ifdef VARIANT
$(BUILD)/obj/%.o: %.c | $(GENERATED)
	$(call compile,$(VARIANT_FLAGS))
$(BUGGY_SOURCES:%.c=$(BUILD)/obj/%.o): $(BUILD)/obj/%.o: $(BUILD)/bugs/%.c | $(GENERATED)
	$(call compile,$(VARIANT_FLAGS) -Itests/lib -Wno-misleading-indentation)
$(BUILD)/bugs/%.c: %.c tests/sim/inject-bugs $(wildcard tests/sim/bugs/*)
	@mkdir -p $(@D)
	@tests/sim/inject-bugs $< > $@
endif

define archive
	@mkdir -p $(@D)
	@rm -f $@
	@$(AR) qcs $@ $(filter %.o,$^)
endef
$(LIBRARY): $(call object,$(LIBRARY_SOURCES))
	$(archive)
$(KUBESIM_LIBRARY): $(call object,$(KUBESIM_SOURCES))
	$(archive)
$(TEST_LIBRARY): $(call object,$(TEST_LIBRARY_SOURCES)) $(BASE)/gen/left-out
	$(archive)

# Other TLS libraries cannot take a kubeconfig's certificates from memory, or report errors differently.
CURL_TLS = $(shell curl-config --ssl-backends 2>/dev/null)
CURL_REFUSAL = libcurl uses $(CURL_TLS), but neoset needs its OpenSSL build; on Debian, run: apt-get install libcurl4-openssl-dev
define link
	$(if $(findstring OpenSSL,$(or $(CURL_TLS),OpenSSL)),,$(error $(CURL_REFUSAL)))
	@mkdir -p $(@D)
	@echo "  LINK  $@"
	@$(CC) $(ALL_CFLAGS) $(LDFLAGS) $(filter %.o,$^) $(filter %.a,$^) $(EXTRA_LIBS) $(LDLIBS) -o $@
endef
$(PROGRAMS:%=$(BUILD)/%): $(BUILD)/%: $(BUILD)/obj/src/cmd/%.o $(LIBRARY)
	$(link)
$(BUILD)/kubesim: $(call object,tools/kubesim/main.c) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)
$(BUILD)/replay: $(call object,tests/replay/replay.c tests/replay/trace.c) $(LIBRARY)
	$(link)
$(BUILD)/deciding-fields: $(call object,tests/e2e/deciding_fields.c) $(LIBRARY)
	$(link)
$(BUILD)/prune-journal: $(call object,tests/e2e/prune_journal.c) $(LIBRARY)
	$(link)
$(BUILD)/quantity: $(call object,tests/volume/quantity.c tests/lib/quantity_table.c) $(LIBRARY)
	$(link)
$(BUILD)/sim: $(call object,$(filter-out tests/sim/test_%.c,$(wildcard tests/sim/*.c))) $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)
$(BUILD)/story-sim: EXTRA_LIBS := -Wl,--wrap=neoset_plan
$(BUILD)/story-sim: $(call object,$(wildcard tests/stories/*.c)) $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)
$(BUILD)/fake/kubectl: $(call object,tests/volume/kubectl.c) $(LIBRARY)
	$(link)
$(BUILD)/fake/neosetctl: $(BUILD)/obj/src/cmd/neosetctl.o $(call object,tests/unit/cmd/skipping_clock.c) $(LIBRARY)
	$(link)
$(filter $(BUILD)/tests/unit/cmd/test_neosetctl%,$(TESTS)): | $(BUILD)/fake/neosetctl
$(BUILD)/fake/neoset-controller: EXTRA_LIBS = $(shell sed -n 's/^WRAP(\(.*\));/-Wl,--wrap=\1/p' tests/resume/injected_crash.c)
$(BUILD)/fake/neoset-controller: $(BUILD)/obj/src/cmd/neoset-controller.o $(call object,tests/resume/injected_crash.c) $(LIBRARY)
	$(link)
$(BUILD)/chart-client: $(call object,tests/release/chart_client.c) $(LIBRARY)
	$(link)
$(BUILD)/chart-server: EXTRA_LIBS := -lssl
$(BUILD)/chart-server: $(call object,tests/release/chart_server.c $(addprefix tests/lib/hostile_,server.c tls.c)) $(LIBRARY)
	$(link)
# mold links a test in a third of the time. The programs that are shipped use the system's default linker.
TEST_LINKER := $(shell $(CC) -fuse-ld=mold -Wl,--version >/dev/null 2>&1 && echo -fuse-ld=mold -Wl,--no-fork,--no-threads)
# For tests/lib/one_case.c.
$(TESTS): EXTRA_LIBS := -Wl,--wrap=_cmocka_run_group_tests -lcmocka -lssl $(TEST_LINKER)
$(TESTS): $(BUILD)/%: $(if $(filter guards,$(VARIANT)),$(BASE),$(BUILD))/obj/%.o $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)

$(BUILD)/tests/days/test_days $(BUILD)/tests/days/test_scripted_days: $(call object,$(filter-out tests/days/test_%.c,$(wildcard tests/days/*.c)))
$(BUILD)/tests/sim/test_plants: $(call object,tests/sim/plants.c)
$(BUILD)/tests/sim/test_look_back $(BUILD)/tests/sim/test_settings: $(call object,$(filter-out tests/sim/test_%.c %/main.c,$(wildcard tests/sim/*.c)))

$(BASE)/gen/journal_sql.h: tools/embed-sql $(wildcard migrations/*.sql schema/*.sql)
	@mkdir -p $(@D)
	@tools/embed-sql migrations > $@.new && mv $@.new $@

$(BASE)/gen/resize_script.h: tools/embed-script src/volume/job/resize.sh src/volume/job/resize.jq
	@mkdir -p $(@D)
	@tools/embed-script --header resize_script src/volume/job/resize.sh > $@.new && mv $@.new $@

# Writes the text to the target only when it differs, so that a second `make` does nothing.
define record
	@mkdir -p $(@D)
	@echo -e '$(1)' | cmp -s $@ - || echo -e '$(1)' > $@
endef
VERSION_LINES := \#define NEOSET_VERSION "$(VERSION)"\n\#define NEOSET_SOURCE_URL "$(SOURCE_URL)"
$(BASE)/gen/version.h: FORCE
	$(call record,$(VERSION_LINES))
$(BASE)/gen/left-out: FORCE
	$(call record,$(LEFT_OUT))
FORCE:

-include $(shell find $(sort $(BASE) $(BUILD)) -name '*.d' -type f 2>/dev/null)

# --- checks ----------------------------------------------------------------------------------------------------
# What people type (check, demo, lint, bench, fuzz) first asks tools/deps for missing packages, then runs in a second make
# that finds them.
.PHONY: deps
deps: ## (develop) install missing Debian packages (as root or with sudo), or print the command that does
	@tools/deps build

define with_deps
	@tools/deps $(1)
	@$(MAKE) --no-print-directory -j$(JOBS) $(2)
endef
# The same with a few lines of progress, so that the build does not bury what follows.
define with_progress
	@tools/deps $(1)
	@tools/build-progress $(MAKE) -s --no-print-directory -j$(JOBS) $(2)
endef
JOBS ?= $(shell nproc)
# A second make must not compile a file that another goal is compiling too. So such goals run in turn, each with all jobs.
GOALS_WITH_DEPS := $(shell awk -F: '/^[a-z][a-z0-9-]*:/ { goal = $$1 } /^\t.*with_(deps|progress)/ { print goal }' Makefile)
ifneq ($(filter $(GOALS_WITH_DEPS),$(MAKECMDGOALS)),)
.NOTPARALLEL:
endif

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
tests_named = $(or $(filter tests/unit/$(1)% tests/$(1)%,$(TEST_SOURCES) tests/stories/run),$(error no test begins with tests/unit/$(1) or tests/$(1)))
COVERED_TESTS := $(if $(filter coverage,$(VARIANT)),$(foreach name,$(or $(TEST),unit),$(call tests_named,$(name))))
coverage-now: all $(BUILD)/fake/kubectl $(patsubst %.c,$(BUILD)/%,$(COVERED_TESTS:tests/stories/run=$(BUILD)/story-sim))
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
	@tests/guards/run --build $(BUILD) --file '$(FILE)' $(or $(CHECKED_LISTS),$(error no file in tests/guards/lists matches $(FILE)))

# Bear sees only the compilers that run, so this compiles everything again.
COMPILED ?= all tests benches
compile_commands.json: FORCE ## (develop) write the compilation database for clangd and other tools
	@tools/deps bear
	@bear --output $@ -- $(MAKE) --no-print-directory -B -j$(JOBS) $(COMPILED)

.PHONY: check-full
check-full: ## (test) run the slow tests that a release must pass (STAGES="a b": those stages or groups; STAGES=--list)
	@tests/tier full $(STAGES)

# The prerequisites hold the objects that a variant reuses: two makes must not compile one file at the same time.
.PHONY: crash-programs crash-build nojournal-build
crash-programs: $(LIBRARY) $(BUILD)/fake/neoset-controller
	@$(MAKE) -s VARIANT=crash $(BASE)-crash/neoset-controller $(BASE)-crash/neosetctl
crash-build: crash-programs $(BUILD)/sim
	@$(MAKE) -s VARIANT=crash $(BASE)-crash/story-sim $(BASE)-crash/sim
nojournal-build: $(LIBRARY)
	@$(MAKE) -s VARIANT=nojournal $(BASE)-nojournal/neoset-controller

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
	@$(BUILD)/replay $(or $(TRACES),tests/replay/traces)

.PHONY: quantity
quantity: $(BUILD)/quantity ## (test) compare our quantity parser with recorded Kubernetes results (TSV=FILE: other results)
	@$(BUILD)/quantity $(or $(TSV),tests/volume/quantity.tsv)

.PHONY: lint
lint: ## (develop) check layering, calls and formatting; run clang-tidy, cppcheck, shellcheck, flake8, ESLint, tsc and actionlint
	$(call with_deps,lint,lint-now)
lint-now: $(PROGRAM_FILES) $(GENERATED) $(call object,$(filter src/neoset/plan/%,$(LIBRARY_SOURCES)))
	@OBJECTS=$(BASE)/obj tools/lint/all
	@NEOSET_BUILD=$(BUILD) tools/reference-pages --check
	@tools/lint/reports
	@tests/lint/run

.PHONY: format
format: ## (develop) format the C sources with clang-format
	@tools/lint/format --fix

.PHONY: reference-pages
reference-pages: ## (develop) write the manual's pages of fields and commands, from the CRDs and --help
	$(call with_deps,build,$(PROGRAM_FILES))
	@NEOSET_BUILD=$(BUILD) tools/reference-pages

.PHONY: chart-manifests
chart-manifests: ## (develop) copy the CRDs, RBAC and alert rules of deploy/ into the chart
	@find deploy/chart/manifests -type f -printf '%P\n' | while read -r file; do cp deploy/$$file deploy/chart/manifests/$$file; done

.PHONY: demo
demo: ## (start) kill and resume an update, a hook, a resize and an orphan delete, on a simulated cluster (or CLUSTER=real)
	$(if $(filter real,$(CLUSTER)),$(call with_progress,build,all crash-programs),$(call with_progress,demo,$(PROGRAM_FILES)))
	@NEOSET_BUILD='$(abspath $(BUILD))' tools/demo $(if $(filter real,$(CLUSTER)),--real)

.PHONY: sandbox
sandbox: ## (start) open a shell with a simulated cluster and a running controller, for your own manifests
	$(call with_progress,programs,$(PROGRAM_FILES))
	@NEOSET_BUILD='$(abspath $(BUILD))' tools/neoset-sandbox

.PHONY: demo-gitlab
demo-gitlab: ## (start) install a small chart as a GitLabCore on a simulated cluster, with a crash, a drift repair and an outage
	$(call with_progress,build,all)
	@tools/demo-gitlab

.PHONY: demo-bridge check-bridge bench-bridge
demo-bridge: ## (start) open the Bridge web page on a simulated cluster
	$(call with_progress,build,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tools/demo-bridge
check-bridge: ## (test) test Bridge in headless Chromium (SCREENSHOTS=DIR: keep a picture of each state)
	$(call with_deps,browser,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/bridge/run
bench-bridge: ## (measure) measure how soon Bridge shows a change, with 5 and with 500 rows
	$(call with_deps,browser,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/bridge/run bench.js

KUBERNETES ?= $(or $(NEOSET_E2E_KUBERNETES),1.37.2)
.PHONY: e2e e2e-node
e2e: ## (real) test on a real control plane, built on first use (KUBERNETES="1.36.3 1.37.2": on both versions)
	$(call with_deps,build,all crash-programs)
	$(if $(LEFT_OUT),,@tests/release/record-renders --check)
	@for version in $(KUBERNETES); do \
	    export NEOSET_E2E_KUBERNETES=$$version; \
	    for part in crd run adopt apply-killed resize resize-killed $(if $(LEFT_OUT),,gitlabsecrets gitlabcore); do tests/e2e/$$part; done; \
	    NEOSET_BUILD='$(abspath $(BUILD))' tests/stories/run --server real $(STORY); \
	done
e2e-node: ## (real) test on a real kubelet and containerd; needs root (STORAGE=none: skip the CSI tests)
	$(call with_deps,build,all)
	@tests/e2e/run-node
	@tests/e2e/resize-node
	$(if $(LEFT_OUT),,@tests/e2e/gitlabcore-node)
	$(if $(filter none,$(STORAGE)),,@tests/e2e/storage-node $(STORAGE) || [ $$? = 77 ])
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/stories/run --server node $(STORY)

.PHONY: stories
stories: ## (test) run the scenarios in virtual time and on kubesim (SERVER=sim|kubesim|real|node, STORY=part of a name)
	$(call with_deps,build,all crash-build $(BUILD)/story-sim)
	@for server in $(or $(SERVER),sim kubesim); do NEOSET_BUILD='$(abspath $(BUILD))' tests/stories/run --server $$server $(STORY); done

.PHONY: crash-matrix
crash-matrix: ## (test) run the scenarios, killing the controller at each crash point of each write (STORY=part of a name)
	$(call with_deps,build,all crash-build)
	@NEOSET_BUILD='$(abspath $(BUILD))' tests/stories/crash-matrix $(STORY)

.PHONY: bench
bench: ## (measure) run the benchmarks and print a table (SMOKE=1: small sizes)
	$(call with_deps,build,all tests benches nojournal-build)
	@SMOKE=$(SMOKE) tests/bench/run --build $(BUILD)
.PHONY: chart-programs e2e-charts bench-charts
chart-programs:
	$(call with_deps,charts,all $(BUILD)/chart-client $(BUILD)/chart-server)
	@tools/helm >/dev/null
e2e-charts: chart-programs ## (real) pull, verify and render charts with real Helm and an HTTPS repository on loopback
	@NEOSET_BUILD=$(BUILD) tests/release/pulls
	@NEOSET_BUILD=$(BUILD) tests/release/versions || [ $$? = 77 ]
bench-charts: chart-programs ## (measure) event-loop stalls and memory while rendering a chart and reading a 4 MB index
	@NEOSET_BUILD=$(BUILD) tests/bench/charts

.PHONY: bench-convert
bench-convert: ## (measure) check that the CPU time of neosetctl convert grows in proportion to its input
	$(call with_deps,build,$(BUILD)/neosetctl)
	@NEOSET_BUILD=$(BUILD) tests/bench/convert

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
bench-real: ## (measure) check the goals for CPU, writes and memory on a real control plane (PART=scaling|sets|fleet|release|instructions|memory|recorder|default)
	$(call with_deps,build,all benches)
	@NEOSET_BUILD=$(BUILD) SMOKE=$(SMOKE) tests/bench/real $(PART)
	$(if $(PART),,@NEOSET_BUILD=$(BUILD) tests/bench/apply)
	$(if $(PART),,@NEOSET_BUILD=$(BUILD) tests/bench/plan)
	$(if $(PART),,@NEOSET_BUILD=$(BUILD) tests/bench/reconstruct)
	$(if $(LEFT_OUT)$(PART),,@$(MAKE) -s bench-gitlab)

BENCH_SOURCES := $(call sources,tests/bench/*.c)
BENCHES := $(patsubst %.c,$(BUILD)/%,$(BENCH_SOURCES))
.PHONY: benches
benches: $(BENCHES)
$(BENCHES): $(BUILD)/%: $(BUILD)/obj/%.o $(TEST_LIBRARY) $(KUBESIM_LIBRARY) $(LIBRARY)
	$(link)

# Fuzzers: one program a layer, the parser chosen by FUZZ_MODE. FUZZ_SECONDS is for each parser.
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

# --- installing ------------------------------------------------------------------------------------------------
# These paths are quoted for the shell.
BIN := '$(DESTDIR)$(PREFIX)/bin'
SHARE := '$(DESTDIR)$(PREFIX)/share'
LIBEXEC := '$(DESTDIR)$(PREFIX)/libexec/neoset'
SCRIPTS := neoset-history neoset-sandbox
# Debian's zsh reads site-functions only below /usr/local.
ZSH_COMPLETIONS := zsh/$(if $(filter /usr,$(PREFIX)),vendor-completions,site-functions)
COMPLETED_PROGRAMS := neosetctl neoset-audit neoset-history
completion_files = bash:bash-completion/completions/$(1) zsh:$(ZSH_COMPLETIONS)/_$(1) fish:fish/vendor_completions.d/$(1).fish
COMPLETIONS := $(foreach program,$(COMPLETED_PROGRAMS),$(addprefix $(program):,$(call completion_files,$(program))))
install_output = install -D -m 0644 /dev/stdin $(SHARE)/$(1)

.PHONY: install uninstall
install: $(PROGRAM_FILES) ## (install) install under PREFIX (default /usr/local); DESTDIR is supported
	@install -D -m 0755 -t $(BIN) $(PROGRAMS:%=$(BUILD)/%) $(SCRIPTS:%=tools/%)
	@install -D -m 0755 -t $(LIBEXEC) $(BUILD)/kubesim
	@for link in kubectl-neoset kubectl_complete-neoset; do ln -sf neosetctl $(BIN)/$$link; done
	@install -D -m 0644 -t $(SHARE)/neoset deploy/*.yaml deploy/*.json
	@rm -rf $(SHARE)/neoset/{chart,kustomize,helm-plugin} $(SHARE)/doc/neoset
	@umask 022; cp -R --remove-destination --no-preserve=mode deploy/{argocd,chart,examples,gitlabcore,kustomize,helm-plugin,presets,recorder,resize} $(SHARE)/neoset
	@tools/package/manual $(SHARE)/doc/neoset
	@for program in $(PROGRAMS); do $(BUILD)/$$program --help-man | $(call install_output,man/man1/$$program.1); done
	@for script in $(SCRIPTS); do tools/package/script-man $$script '$(VERSION)' | $(call install_output,man/man1/$$script.1); done
	@printf '%s\n' $(COMPLETIONS) | while IFS=: read -r program shell file; do \
	    PATH="$(BUILD):tools:$$PATH" $$program completion $$shell | $(call install_output,$$file); done
	@echo "installed below $(DESTDIR)$(PREFIX)"
uninstall: ## (install) remove the installed files
	@for program in $(PROGRAMS) $(SCRIPTS); do rm -f $(BIN)/$$program $(SHARE)/man/man1/$$program.1; done
	@for completion in $(COMPLETIONS); do rm -f $(SHARE)/$${completion##*:}; done
	@rm -rf $(BIN)/{kubectl-neoset,kubectl_complete-neoset} $(LIBEXEC) $(SHARE)/{neoset,doc/neoset}

OUT := build
.PHONY: image image-now image-slim image-slim-now deb portable dist packages publish
image: ## (install) write the controller's image to build/neoset-image.tar (CHARTS=DIR: bundle GitLab charts)
	$(call with_deps,image,image-now)
image-now: $(PROGRAMS:%=$(BUILD)/%)
	@tools/package/image '$(OUT)/neoset-image.tar' '$(VERSION)' $^
image-slim: ## (install) write an image without Helm, which only GitLabCore needs, to build/neoset-image-slim.tar
	$(call with_deps,image,image-slim-now)
image-slim-now: $(PROGRAMS:%=$(BUILD)/%)
	@tools/package/image --slim '$(OUT)/neoset-image-slim.tar' '$(VERSION)' $^
deb: ## (install) write a Debian package to build/
	@rm -rf $(BUILD)/deb
	$(call with_deps,deb,install DESTDIR=$(BUILD)/deb PREFIX=/usr)
	@tools/package/deb $(BUILD)/deb '$(VERSION)' '$(OUT)'
portable: ## (install) write the programs with their libraries, for any Linux, to build/neoset-VERSION-linux-ARCH.tar.gz
	@rm -rf $(BUILD)/portable
	$(call with_deps,programs,install DESTDIR=$(BUILD)/portable PREFIX=)
	@tools/package/portable $(BUILD)/portable '$(VERSION)' '$(OUT)'
dist: ## (install) write a source archive of the last commit to build/
	@tools/package/dist '$(OUT)'
packages: ## (install) write the Debian package and both archives to build/, with their checksums in SHA256SUMS
	@$(MAKE) --no-print-directory deb portable dist
	@cd '$(OUT)' && sha256sum neoset_$(VERSION)*.deb neoset-$(VERSION)*.tar.gz > SHA256SUMS
publish: ## (install) push the images of `make image image-slim`, and the chart, to REGISTRY=HOST/PATH
	@tools/deps publish
	@tools/package/publish '$(OUT)' '$(VERSION)'

# No other target depends on this one, so that a build never contacts the keyserver.
KEYSERVER := https://keys.openpgp.org
GITLAB_KEY_FINGERPRINT := 5E46F79EF5836E986A663B4AE30F9C687683D663
GITLAB_KEY_FILE := deploy/chart/gitlab-key.asc
.PHONY: gitlab-key
gitlab-key: ## (install) fetch the key that signs GitLab's charts, as the default keyring of deploy/chart (KEYSERVER=URL)
	@tools/deps charts
	@tools/fetch-key '$(KEYSERVER)' '$(GITLAB_KEY_FINGERPRINT)' '$(GITLAB_KEY_FILE)'

.PHONY: clean
clean: ## (develop) remove everything that was built
	rm -rf build

# A target's description begins with its group.
HELP_GROUPS := start:Getting_started test:More_tests real:Tests_on_real_Kubernetes measure:Benchmarks develop:Development install:Installation
HELP_COLUMNS = awk -F'\t' '{printf "  %-14s %s\n", $$1, $$2}'
MAIN_TARGETS := all check demo sandbox deps install image-slim deb portable check-one lint clean
.PHONY: help help-all
help: ## (start) list the main targets
	@for target in $(MAIN_TARGETS); do \
	    sed -nE "s/^$$target:.*## \([a-z]+\) /$$target\t/p" $(MAKEFILE_LIST); \
	done | $(HELP_COLUMNS)
	@echo '`make help-all` lists every target, including the slow tests and the benchmarks.'

help-all: ## (start) list every target
	@for group in $(HELP_GROUPS); do \
	    echo "$${group#*:}:" | tr _ ' '; \
	    sed -nE "s/^([a-z][a-zA-Z0-9_.-]*):.*## \($${group%%:*}\) (.*)/\1\t\2/p" $(MAKEFILE_LIST) | \
	        $(HELP_COLUMNS); \
	done
