# SPDX-License-Identifier: Apache-2.0
# Installs missing Debian packages before a target needs them.

.PHONY: deps
deps: ## (develop) install missing Debian packages (as root or with sudo), or print the command that does
	@tools/deps build

# What people type (check, demo, lint, bench, fuzz) first asks tools/deps for missing packages, then runs in a second make
# that finds them.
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
GOALS_WITH_DEPS := $(shell awk -F: '/^[a-z][a-z0-9-]*:/ { goal = $$1 } /^\t.*with_(deps|progress)/ { print goal }' Makefile tools/make/*.mk)
ifneq ($(filter $(GOALS_WITH_DEPS),$(MAKECMDGOALS)),)
.NOTPARALLEL:
endif
