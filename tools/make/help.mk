# SPDX-License-Identifier: Apache-2.0
# Lists the targets from their comments "## (GROUP) description".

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
