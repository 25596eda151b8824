# SPDX-License-Identifier: Apache-2.0
# neoset: everything is built out of tree, below build/. `make help` lists the main targets.
# This file builds the programs. The other targets are in tools/make.

ifneq ($(shell uname -s),Linux)
$(error neoset needs Linux, and this is $(shell uname -s); use a Linux virtual machine or container)
endif

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
MAKEFLAGS += --no-builtin-rules
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c

# --- options ---------------------------------------------------------------------------------------------------
# SAN=address,undefined  build with sanitizers        CC=clang-22  build with another compiler
# VARIANT=NAME           build a variant for tests or benchmarks (tools/make/variants.mk)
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

# --- what ------------------------------------------------------------------------------------------------------
# BRIDGE=0 leaves out the folders with these names, and the commands, test helpers, fuzzers and benchmarks named after them.
LEFT_OUT := $(if $(filter 0,$(BRIDGE)),release secrets bridge)
sources = $(filter-out $(foreach part,$(LEFT_OUT),$(addsuffix $(part)%,src/ src/gitlab/ src/ctl/ tests/unit/ tests/lib/ tests/bench/ tests/fuzz/fuzz_)), \
                       $(wildcard $(1)))
PROGRAMS := neoset-controller neoset-audit neosetctl
PROGRAM_SOURCES := $(PROGRAMS:%=src/cmd/%.c)
LIBRARY_SOURCES := $(filter-out $(PROGRAM_SOURCES),$(call sources,src/*/*.c src/*/*/*.c src/*/*/*/*.c))
KUBESIM_SOURCES := $(filter-out tools/kubesim/main.c,$(wildcard tools/kubesim/*.c))
GENERATED := $(BASE)/gen/journal_sql.h $(BASE)/gen/resize_script.h $(BASE)/gen/version.h

# Sets VARIANT_SOURCES, the files that a variant compiles in its own way.
include tools/make/variants.mk
object = $(foreach source,$(1),$(if $(filter $(VARIANT_SOURCES),$(source)),$(BUILD),$(BASE))/obj/$(source:.c=.o))
LIBRARY := $(BUILD)/libneoset.a
KUBESIM_LIBRARY := $(BUILD)/libkubesim.a
PROGRAM_FILES := $(PROGRAMS:%=$(BUILD)/%) $(BUILD)/kubesim

.PHONY: all
all: $(PROGRAM_FILES) $(BUILD)/replay $(BUILD)/deciding-fields ## (start) build the programs (default)

# --- how -------------------------------------------------------------------------------------------------------
COMMAND_OBJECTS := $(PROGRAM_SOURCES:%.c=$(BUILD)/obj/%.o) $(call object,$(filter src/cmd/% src/ctl/%,$(LIBRARY_SOURCES)) tests/e2e/resume/injected_crash.c)
$(COMMAND_OBJECTS): CPPFLAGS += -DNEOSET_BRIDGE=$(BRIDGE)
$(COMMAND_OBJECTS): $(BASE)/gen/left-out

define compile
	@mkdir -p $(@D)
	@echo "  CC    $<$(if $(1)$(SAN), ($(FLAVOUR)))"
	@$(CC) $(CPPFLAGS) $(ALL_CFLAGS) $(1) -MMD -MP -c $< -o $@
endef
# The .d files name each object's headers and embedded files, so a new version.h does not recompile everything.
$(BASE)/obj/%.o: %.c | $(GENERATED)
	$(call compile)

define archive
	@mkdir -p $(@D)
	@rm -f $@
	@$(AR) qcs $@ $(filter %.o,$^)
endef
$(LIBRARY): $(call object,$(LIBRARY_SOURCES))
	$(archive)
$(KUBESIM_LIBRARY): $(call object,$(KUBESIM_SOURCES))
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

# --- generated headers -----------------------------------------------------------------------------------------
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

include $(patsubst %,tools/make/%.mk,deps tests develop benchmarks packaging help)
