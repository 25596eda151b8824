# SPDX-License-Identifier: Apache-2.0
# Linters, generated documents and demos.

# Bear sees only the compilers that run, so this compiles everything again.
COMPILED ?= all tests benches
compile_commands.json: FORCE ## (develop) write the compilation database for clangd and other tools
	@tools/deps bear
	@bear --output $@ -- $(MAKE) --no-print-directory -B -j$(JOBS) $(COMPILED)

.PHONY: lint
lint: ## (develop) check layering, calls and formatting; run clang-tidy, cppcheck, shellcheck, flake8, ESLint, tsc and actionlint
	$(call with_deps,lint,lint-now)
lint-now: $(PROGRAM_FILES) $(GENERATED) $(call object,$(filter src/neoset/plan/%,$(LIBRARY_SOURCES)))
	@OBJECTS=$(BASE)/obj tools/lint/all
	@NEOSET_BUILD=$(BUILD) tools/reference-pages --check
	@tools/lint/reports
	@tests/tooling/lint/run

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

.PHONY: clean
clean: ## (develop) remove everything that was built
	rm -rf build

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

.PHONY: demo-bridge
demo-bridge: ## (start) open the Bridge web page on a simulated cluster
	$(call with_progress,build,all)
	@NEOSET_BUILD='$(abspath $(BUILD))' tools/demo-bridge
