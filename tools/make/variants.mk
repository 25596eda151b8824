# SPDX-License-Identifier: Apache-2.0
# Variants of the build, each in a folder of its own beside the default build:
#   VARIANT=crash      with crash points and injected bugs
#   VARIANT=planted    with injected bugs only
#   VARIANT=nojournal  with a journal that does nothing, for benchmarks
#   VARIANT=coverage   with counters in src/, or in FOLDERS
#   VARIANT=guards     with counters in the files that guard data

VARIANT_FLAGS := $(if $(filter crash,$(VARIANT)),-DNEOSET_CRASH_POINTS) $(if $(filter nojournal,$(VARIANT)),-DNEOSET_NO_JOURNAL) \
                 $(if $(filter planted crash,$(VARIANT)),-DPLANTED)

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
GUARD_LISTS := $(wildcard tests/tooling/guards/lists/*)
listed = $(shell sed -n 's/^$(1) //p' /dev/null $(2))
ifeq ($(VARIANT),guards)
VARIANT_SOURCES := $(call listed,file,$(GUARD_LISTS))
$(VARIANT_SOURCES:%.c=$(BUILD)/obj/%.o): VARIANT_FLAGS := $(COUNTERS) -include tests/tooling/guards/macros.h
$(BUILD)/libneoset.a: $(GUARD_LISTS)
LDFLAGS += --coverage
endif

ifdef VARIANT
$(BUILD)/obj/%.o: %.c | $(GENERATED)
	$(call compile,$(VARIANT_FLAGS))
$(BUGGY_SOURCES:%.c=$(BUILD)/obj/%.o): $(BUILD)/obj/%.o: $(BUILD)/bugs/%.c | $(GENERATED)
	$(call compile,$(VARIANT_FLAGS) -Itests/lib -Wno-misleading-indentation)
$(BUILD)/bugs/%.c: %.c tests/sim/inject-bugs $(wildcard tests/sim/bugs/*)
	@mkdir -p $(@D)
	@tests/sim/inject-bugs $< > $@
endif
